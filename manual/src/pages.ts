// Which Markdown files are pages of the site, and where they are in it. Files are named relative to the repository.
import { posix } from "node:path";

/** The manual's first page. Its headings and links are the navigation. */
export const HOME = "docs/README.md";

/** Pages that have a customary place in the repository, outside of `docs/`. */
export const OUTSIDE_PAGES: readonly string[] = [
  "ARCHITECTURE.md",
  "CHANGELOG.md",
  "CONTRIBUTING.md",
  "SECURITY.md",
  "firmware-notes/README.md",
  "firmware-notes/pins.md",
];

/** @returns the file's URL relative to the site, or undefined if it is not part of the site, like source code */
export function urlOf(file: string): string | undefined {
  if (file.startsWith("examples/")) return file;
  const isOutside = OUTSIDE_PAGES.includes(file);
  if (!isOutside && !file.startsWith("docs/")) return undefined;
  const path = file.replace(/README\.md$/, "index.md").replace(/\.md$/, ".html");
  return isOutside ? `project/${path.toLowerCase()}` : path.slice("docs/".length);
}

/** Links are relative, because a proxy may serve the site under any path. Both URLs are relative to the site. */
export function relativeUrl(from: string, to: string): string {
  return posix.relative(posix.dirname(`/${from}`), `/${to}`);
}

/** @returns the file that a relative link points to, and its fragment with the `#`; undefined for other links */
export function targetOf(file: string, href: string): { file: string; fragment: string } | undefined {
  if (/^([a-z]+:|#)/.test(href)) return undefined;
  const [path = "", fragment] = href.split("#");
  return {
    file: posix.join(posix.dirname(file), path),
    fragment: fragment === undefined ? "" : `#${fragment}`,
  };
}
