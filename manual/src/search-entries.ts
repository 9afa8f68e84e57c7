import type { SearchEntry } from "./browser/search-index.ts";
import { type Part, partOf } from "./contents.ts";
import { markdown } from "./markdown.ts";
import { HOME, urlOf } from "./pages.ts";
import { sectionsOf, textOf } from "./sections.ts";

/** Most people who search want to get something done, so those parts rank first. Other parts have the weight 1. */
const WEIGHTS: Readonly<Record<string, number>> = {
  Start: 1.5,
  Recipes: 2,
  Guides: 1.5,
  Troubleshooting: 1.5,
  Reference: 0.7,
  Internals: 0.4,
};

/** Its thousands of fields would double the index, and bury the guides. Only its introduction is searched. */
const API_SCHEMAS = "docs/reference/api-schemas.md";

/** One entry for each section of a page. The first page has none, because it only repeats the titles of others. */
export function searchEntries(file: string, source: string, parts: readonly Part[]): SearchEntry[] {
  if (file === HOME) return [];
  const sections = sectionsOf(markdown.parse(source, {})).slice(0, file === API_SCHEMAS ? 1 : undefined);
  const part = partOf(parts, file)?.title ?? "";
  return sections.map(({ body, id, level, title }) => ({
    id: `${urlOf(file)}${level === 1 ? "" : `#${id}`}`,
    part,
    page: sections[0]?.title ?? "",
    heading: title,
    text: body.map(textOf).join(" ").replaceAll(/\s+/g, " "),
    weight: WEIGHTS[part] ?? 1,
  }));
}
