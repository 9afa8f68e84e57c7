// Renders the manual's Markdown. The peer's content security policy forbids inline styles and scripts.
import MarkdownIt, { type Token } from "markdown-it";
import Prism from "prismjs";
import loadLanguages from "prismjs/components/index.js";
import { relativeUrl, targetOf, urlOf } from "./pages.ts";
import { sectionsOf } from "./sections.ts";

loadLanguages(["bash", "ini", "json", "nginx", "python", "typescript", "yaml"]);

/** Parses and renders without regard to the page's place in the site. */
export const markdown = new MarkdownIt({ html: true, highlight });

/** @param file relative to the repository */
export function renderPage(file: string, source: string): string {
  const tokens = markdown.parse(source, {});
  for (const { heading, id } of sectionsOf(tokens)) heading.attrSet("id", id);
  for (const token of tokens) resolveLinks(file, token.children ?? []);
  return (
    markdown.renderer
      .render(tokens, markdown.options, {})
      .replaceAll(/<!--.*?-->\n?/gs, "")
      // Whatever scrolls must be reachable with the keyboard.
      .replaceAll("<pre>", '<pre tabindex="0">')
      .replaceAll("<table>", '<div class="table" tabindex="0"><table>')
      .replaceAll("</table>", "</table></div>")
      // Markdown requires a header row, but screen readers should not announce an empty one.
      .replaceAll(/<thead>\s*<tr>(\s*<th><\/th>)+\s*<\/tr>\s*<\/thead>/g, "")
      .replaceAll("<th></th>", "<td></td>")
  );
}

function highlight(code: string, language: string): string {
  const grammar = Prism.languages[language];
  return grammar === undefined ? "" : Prism.highlight(code, grammar, language);
}

/** Points links at the site's pages. A link to source code becomes text, since the site has none. */
function resolveLinks(file: string, inline: readonly Token[]): void {
  for (const [index, token] of inline.entries()) {
    if (token.type !== "link_open" && token.type !== "image") continue;
    const attribute = token.type === "image" ? "src" : "href";
    const target = targetOf(file, String(token.attrGet(attribute)));
    if (target === undefined) continue;
    const url = urlOf(target.file);
    if (url !== undefined) {
      token.attrSet(attribute, relativeUrl(urlOf(file) ?? "", url) + target.fragment);
      continue;
    }
    const close = inline.slice(index).find(({ type }) => type === "link_close");
    if (token.type === "image" || close === undefined)
      throw new Error(`${file}: ${target.file} is not in docs/`);
    token.tag = close.tag = "span";
    token.attrs = [["title", `In the repository: ${target.file}`]];
  }
}
