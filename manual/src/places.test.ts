// Checks the links from the product into the manual: see `ManualPlace`.
import { existsSync, globSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { describe, expect, it } from "vitest";
import { markdown } from "./markdown.ts";
import { sectionsOf } from "./sections.ts";

const ROOT = join(import.meta.dirname, "../..");
const read = (file: string) => readFileSync(join(ROOT, file), "utf8");

/** A string that starts with a folder of the manual, or any string that is given as `manual`. */
const PLACE = /(?:\bmanual(?:: |=)"|"(?=(?:concepts|guides|recipes|reference)\/))([^"]+)"/g;
/** A path in the repository, on a line that is not a comment. */
const DOCS_PATH = /^(?!\s*(?:\/\/|\/?\*)).*\b(docs\/[\w/-]+\.md)/gm;

const sources = globSync("{packages,peer/src,ui/src}/**/*.{ts,tsx}", {
  cwd: ROOT,
  exclude: (path) => basename(path) === "node_modules",
})
  .filter((file) => !/\.test\.tsx?$/.test(file))
  .map((file) => ({ file, source: read(file) }));

function findAll(pattern: RegExp): { file: string; text: string }[] {
  return sources.flatMap(({ file, source }) =>
    [...source.matchAll(pattern)].map(([, text = ""]) => ({ file, text })),
  );
}

function exists(place: string): boolean {
  const [page, heading] = place.split("#");
  const file = `docs/${page}.md`;
  if (!existsSync(join(ROOT, file))) return false;
  return heading === undefined || sectionsOf(markdown.parse(read(file), {})).some(({ id }) => id === heading);
}

describe("the product's source", () => {
  it("links only to pages and headings that the manual has", () => {
    const places = findAll(PLACE);
    expect(places.length).toBeGreaterThan(100);
    expect(places.filter(({ text }) => !exists(text)).map(({ file, text }) => `${text} in ${file}`)).toEqual(
      [],
    );
  });

  it("sends nobody to a file in docs/, since users have no checkout", () => {
    expect(findAll(DOCS_PATH)).toEqual([]);
  });
});
