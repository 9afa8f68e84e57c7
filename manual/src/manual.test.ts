// Checks the real pages in docs/.
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { createSearch } from "./browser/search-index.ts";
import { entriesOf, partOf, readContents } from "./contents.ts";
import { renderPage } from "./markdown.ts";
import { HOME, OUTSIDE_PAGES, urlOf } from "./pages.ts";
import { searchEntries } from "./search-entries.ts";

const root = join(import.meta.dirname, "../..");
const read = (file: string) => readFileSync(join(root, file), "utf8");
const files = [...globSync("docs/**/*.md", { cwd: root }), ...OUTSIDE_PAGES];
const parts = readContents(read(HOME));

describe("the manual", () => {
  it("has every page in its navigation", () => {
    expect(files.filter((file) => file !== HOME && partOf(parts, file) === undefined)).toEqual([]);
  });

  it("lists only pages in its navigation", () => {
    expect(parts.flatMap(entriesOf).filter(({ file }) => !files.includes(file))).toEqual([]);
  });

  it("has a target on the site for every link", () => {
    const site = new URL("https://site.invalid/manual/");
    const pages = files.map((file) => ({
      url: new URL(urlOf(file) ?? "", site),
      html: renderPage(file, read(file)),
    }));
    const targets = new Set([
      ...globSync("{monitoring,pictures,schemas}/*", { cwd: join(root, "docs") }).map(
        (path) => site.href + path,
      ),
      ...globSync("examples/*", { cwd: root }).map((path) => site.href + path),
      ...pages.map(({ url }) => url.href),
      ...pages.flatMap(({ html, url }) => valuesOf("id", html).map((id) => new URL(`#${id}`, url).href)),
    ]);
    const broken = pages.flatMap(({ html, url }) =>
      valuesOf("href|src", html)
        .map((link) => new URL(link, url))
        .filter(({ host, href }) => host === site.host && !targets.has(href))
        .map(({ href }) => `${url.pathname}: ${href}`),
    );
    expect(broken).toEqual([]);
  });
});

describe("searching the manual", () => {
  const search = createSearch(files.flatMap((file) => searchEntries(file, read(file), parts)));

  it.each([
    ["add a relay", "recipes/relay.html"],
    ["how do I get an alert when the door opens", "recipes/door-alert.html"],
    ["dead card", "recipes/replace-a-card.html"],
    ["sd card died", "recipes/replace-a-card.html"],
    ["thermostst", "recipes/thermostat.html"],
    ["telegr", "guides/alerts.html"],
    ["forgot password", "troubleshooting.html"],
  ])("for %j shows %s among the first three", async (query, page) => {
    const first = (await search)(query).slice(0, 3);
    expect(first.map(({ id }) => id.split("#")[0])).toContain(page);
  });

  it("shows at most two sections of one page", async () => {
    const results = (await search)("add a relay");
    expect(results.filter(({ id }) => id.startsWith("recipes/relay.html"))).toHaveLength(2);
  });

  it("marks the words that matched in the excerpt", async () => {
    const text = `${"Filler. ".repeat(20)}Two relays never switch together.`;
    const entry = { id: "a.html", part: "", page: "A", heading: "A", text, weight: 1 };
    const [result] = (await createSearch([entry]))("relay");
    expect(result?.excerpt).toEqual([`…${"Filler. ".repeat(5)}Two `, "relays", " never switch together."]);
  });
});

/** @param attribute a regular expression */
function valuesOf(attribute: string, html: string): string[] {
  return html.match(new RegExp(`(?<=<\\w+ (?:${attribute})=")[^"]+`, "g")) ?? [];
}
