import { type Rule, rulesAllow } from "@pi-controller/schema";
import type { Page, Route } from "../features/define-feature.ts";

export interface RouteMatch {
  readonly page: Page;
  readonly route: Route;
  /** The decoded `:id` segment, or "" if the route has none. */
  readonly id: string;
}

/** Finds the route for a path, ignoring empty segments. Returns null if no page has one. */
export function matchRoute(pages: readonly Page[], path: string): RouteMatch | null {
  for (const page of pages) {
    for (const route of page.routes) {
      const id = matchSegments(segmentsOf(route.path), segmentsOf(path));
      if (id !== null) return { page, route, id };
    }
  }
  return null;
}

function segmentsOf(path: string): readonly string[] {
  return path.split("/").filter(Boolean);
}

/** Returns the value of `:id`, "" for a match without one, or null for no match. */
function matchSegments(pattern: readonly string[], segments: readonly string[]): string | null {
  if (pattern.length !== segments.length) return null;
  if (!pattern.every((part, index) => part === ":id" || part === segments[index])) return null;
  return decode(segments[pattern.indexOf(":id")] ?? "");
}

function decode(segment: string): string | null {
  try {
    return decodeURIComponent(segment);
  } catch (error) {
    // A path typed by hand may contain a lone `%`.
    if (error instanceof URIError) return null;
    throw error;
  }
}

/** Whether a user with these rules may open the page. */
export function mayOpen(rules: readonly Rule[], { needs }: Page): boolean {
  return needs === undefined || [needs].flat().some((access) => rulesAllow(rules, access));
}

/** The link to a page's first route. Links have no leading `/`, because a proxy may serve the UI under a path. */
export function pageLink({ routes: [{ path }] }: Page): string {
  return path;
}

/** Whether a path has a page that a user with these rules may open. */
export function mayOpenPath(pages: readonly Page[], rules: readonly Rule[], path: string): boolean {
  const match = matchRoute(pages, path);
  return match !== null && mayOpen(rules, match.page);
}

/** The first of the preferred paths that the user may open, or else one of their pages, the administrative ones last. */
export function startPathOf(
  pages: readonly Page[],
  rules: readonly Rule[],
  preferred: readonly [string, ...string[]],
): string {
  const others = pages.toSorted(administrationLast).map((page) => `/${pageLink(page)}`);
  return [...preferred, ...others].find((path) => mayOpenPath(pages, rules, path)) ?? preferred[0];
}

export function administrationLast(one: Page, other: Page): number {
  return Number(one.isAdministration === true) - Number(other.isAdministration === true);
}

/** Whether a path belongs to the UI, and not to a file, the API or the manual. */
export function isPage(path: string): boolean {
  return !/^\/(api|manual)\//.test(path) && !/\.[a-z0-9]+$/i.test(path);
}
