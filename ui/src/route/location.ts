import { computed, signal } from "@preact/signals";
import { isPage } from "./route.ts";

const href = signal(window.location.href);
const url = computed(() => new URL(href.value));

/** Where the UI begins, with a `/` at its end; behind a proxy there may be a path in it. */
const home = new URL(document.baseURI);

/** The API's address, with no `/` at its end. */
export const ownUrl = home.href.replace(/\/$/, "");

/** The path in the address bar, from where the UI begins. */
export const path = computed(() => pathOf(url.value));

function pathOf({ pathname }: { readonly pathname: string }): string {
  return pathname.slice(home.pathname.length - 1);
}

/** Where this page would be without the path that a proxy may have put before it: as other peers serve it. */
export const pageWithoutPrefix = computed(() => {
  const page = new URL(url.value);
  page.pathname = path.value;
  return page;
});

export const query = computed(() => url.value.searchParams);

/** Goes to a page of the UI, with an entry in the browser's history, and to its top. */
export function navigate(path: string): void {
  window.history.pushState(null, "", path);
  href.value = window.location.href;
  window.scrollTo(0, 0);
}

/** Changes the query in place, without an entry in the history; null removes a parameter. */
export function replaceQuery(changes: Readonly<Record<string, string | null>>): void {
  const next = new URL(window.location.href);
  for (const [name, value] of Object.entries(changes)) {
    if (value === null || value === "") next.searchParams.delete(name);
    else next.searchParams.set(name, value);
  }
  window.history.repositionState(null, "", next);
  href.value = window.location.href;
}

/** Removes the fragment from the address bar and from this entry of the history. */
export function forgetFragment(): void {
  const { pathname, search } = window.location;
  window.history.repositionState(null, "", pathname + search);
  href.value = window.location.href;
}

/**
 * Follows the address bar, and turns plain clicks on links to the UI's own pages into navigation. A click
 * that asks for a new tab or a download, and a link to anywhere else, stay the browser's.
 */
export function followLocation(): void {
  window.addEventListener("popstate", () => {
    href.value = window.location.href;
  });
  document.addEventListener("click", (event) => {
    if (event.defaultPrevented || event.button !== 0) return;
    if (event.metaKey || event.ctrlKey || event.shiftKey || event.altKey) return;
    const link = event.target instanceof Element ? event.target.closest("a") : null;
    if (link === null || !link.href.startsWith(home.href) || link.target !== "") return;
    if (link.hash !== "" || !isPage(pathOf(link)) || link.hasAttribute("download")) return;
    event.preventDefault();
    navigate(link.pathname + link.search);
  });
}
