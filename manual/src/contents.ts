import type { Token } from "markdown-it";
import { markdown } from "./markdown.ts";
import { HOME, targetOf } from "./pages.ts";
import { sectionsOf, textOf } from "./sections.ts";

/** One of the manual's main divisions, such as Recipes. */
export interface Part {
  readonly title: string;
  readonly groups: Group[];
}

export interface Group {
  /** Empty for the pages directly below the part's heading. */
  readonly title: string;
  readonly entries: readonly Entry[];
}

export interface Entry {
  readonly title: string;
  /** Relative to the repository. */
  readonly file: string;
}

/**
 * Reads the navigation from the first page, so that the repository and the site have the same contents. Each `##` is a
 * part, each `###` a group, and each list item or table cell that starts with a link to a whole page is an entry.
 */
export function readContents(home: string): readonly Part[] {
  const parts: Part[] = [];
  for (const { body, level, title } of sectionsOf(markdown.parse(home, {}))) {
    if (level === 2) parts.push({ title, groups: [] });
    const entries = body.flatMap(entryOf);
    if (entries.length > 0) parts.at(-1)?.groups.push({ title: level === 2 ? "" : title, entries });
  }
  return parts;
}

export function entriesOf({ groups }: Part): readonly Entry[] {
  return groups.flatMap(({ entries }) => entries);
}

/** A page that is not listed belongs to the part that lists the README of its folder. */
export function partOf(parts: readonly Part[], file: string): Part | undefined {
  const listing = (wanted: string) =>
    parts.find((part) => entriesOf(part).some((entry) => entry.file === wanted));
  return listing(file) ?? listing(file.replace(/[^/]+$/, "README.md"));
}

function entryOf({ children }: Token): Entry[] {
  const [link, ...rest] = children ?? [];
  if (link?.type !== "link_open") return [];
  const target = targetOf(HOME, String(link.attrGet("href")));
  if (target === undefined || target.fragment !== "") return [];
  const label = rest.slice(
    0,
    rest.findIndex(({ type }) => type === "link_close"),
  );
  return [{ title: label.map(textOf).join(""), file: target.file }];
}
