import GithubSlugger from "github-slugger";
import type { Token } from "markdown-it";

/** A heading, and everything up to the next one. */
export interface Section {
  /** 1 for the page's title. */
  readonly level: number;
  /** The same as on GitHub, so that a link works both there and on the site. */
  readonly id: string;
  readonly title: string;
  /** The token that opens the heading. */
  readonly heading: Token;
  /** The inline tokens and code blocks below the heading. */
  readonly body: Token[];
}

/** Splits a parsed page at its headings. Anything before the first heading is left out. */
export function sectionsOf(tokens: readonly Token[]): readonly Section[] {
  const slugger = new GithubSlugger();
  const sections: Section[] = [];
  for (const [index, token] of tokens.entries()) {
    const previous = tokens[index - 1];
    if (previous?.type === "heading_open") {
      const title = textOf(token);
      const level = Number(previous.tag.slice(1));
      sections.push({ level, id: slugger.slug(title), title, heading: previous, body: [] });
    } else if (token.type === "inline" || token.type === "fence") {
      sections.at(-1)?.body.push(token);
    }
  }
  return sections;
}

/** A token's visible text, without markup. */
export function textOf({ children, content, type }: Token): string {
  if (type === "image" || type === "html_inline") return "";
  if (type === "softbreak") return " ";
  return children === null ? content : children.map(textOf).join("");
}
