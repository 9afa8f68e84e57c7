// The HTML around each page. All of it works without the script, except for search.
import { type Entry, entriesOf, type Group, type Part, partOf } from "./contents.ts";
import { markdown } from "./markdown.ts";
import { HOME, relativeUrl, urlOf } from "./pages.ts";
import { type Section, sectionsOf } from "./sections.ts";

export interface Page {
  /** Relative to the repository. */
  readonly file: string;
  readonly source: string;
  /** The rendered source. */
  readonly content: string;
}

/** A page with fewer sections needs no outline. */
const MIN_OUTLINE_SECTIONS = 3;

const { escapeHtml } = markdown.utils;

export function layout({ content, file, source }: Page, parts: readonly Part[]): string {
  const sections = sectionsOf(markdown.parse(source, {}));
  const title = file === HOME ? "" : `${escapeHtml(sections[0]?.title ?? "")} · `;
  const url = (to: string) => relativeUrl(urlOf(file) ?? "", to);
  const current = partOf(parts, file);
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${title}Pi-Controller manual</title>
<link rel="icon" href="${url("icon.svg")}">
<link rel="stylesheet" href="${url("manual.css")}">
<script type="module" src="${url("main.js")}"></script>
</head>
<body>
<header>
<a class="skip" href="#main">Skip to content</a>
<a class="brand" href="${url("index.html")}"><img src="${url("icon.svg")}" alt=""><span><span class="product">Pi-Controller</span> Manual</span></a>
<div class="search" role="search" hidden>
<input type="search" aria-label="Search the manual" placeholder="Search" autocomplete="off" enterkeyhint="search">
<div class="results" hidden><p role="status"></p><ol></ol></div>
</div>
<a class="to-contents" href="#contents">Contents</a>
</header>
<div class="page">
${outline(sections)}
<main id="main">
${current === undefined ? "" : `<p class="part">${escapeHtml(current.title)}</p>`}
${content}
${current === undefined ? "" : pager(file, entriesOf(current))}
</main>
<nav id="contents" aria-label="Contents">
${parts.map((part) => navigationPart(file, part, part === current)).join("\n")}
</nav>
</div>
</body>
</html>
`;
}

function outline(sections: readonly Section[]): string {
  const items = sections
    .filter(({ level }) => level === 2)
    .map(({ id, title }) => `<li><a href="#${id}">${escapeHtml(title)}</a></li>`);
  if (items.length < MIN_OUTLINE_SECTIONS) return "";
  const list = `<details><summary>On this page</summary><ul>${items.join("")}</ul></details>`;
  return `<nav class="outline" aria-label="On this page">${list}</nav>`;
}

function navigationPart(file: string, { groups, title }: Part, isOpen: boolean): string {
  const lists = groups.map((group) => navigationGroup(file, group)).join("");
  return `<details${isOpen ? " open" : ""}><summary>${escapeHtml(title)}</summary>${lists}</details>`;
}

function navigationGroup(file: string, { entries, title }: Group): string {
  const items = entries.map(
    (entry) => `<li>${link(file, entry, entry.file === file ? ' aria-current="page"' : "")}</li>`,
  );
  return `${title === "" ? "" : `<p>${escapeHtml(title)}</p>`}<ul>${items.join("")}</ul>`;
}

function pager(file: string, entries: readonly Entry[]): string {
  const index = entries.findIndex((entry) => entry.file === file);
  if (index < 0 || entries.length < 2) return "";
  const neighbour = (entry: Entry | undefined, relation: string) =>
    entry === undefined ? "" : link(file, entry, ` rel="${relation}"`);
  const links = neighbour(entries[index - 1], "prev") + neighbour(entries[index + 1], "next");
  return `<nav class="pager" aria-label="Previous and next page">${links}</nav>`;
}

function link(from: string, { file, title }: Entry, attributes: string): string {
  return `<a href="${relativeUrl(urlOf(from) ?? "", urlOf(file) ?? "")}"${attributes}>${escapeHtml(title)}</a>`;
}
