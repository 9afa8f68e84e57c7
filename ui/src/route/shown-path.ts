import type { Rule } from "@pi-controller/schema";
import { computed, signal } from "@preact/signals";
import type { Page } from "../features/define-feature.ts";
import { HOME, hasChosenHome, OVERVIEW, rememberStartPage } from "../start/start-page.ts";
import { path, query } from "./location.ts";
import { startPathOf } from "./route.ts";

export const startPath = signal(OVERVIEW);

/** The path of the page that is shown. The base address stands for the start page, or for Home if it names a view. */
export const shownPath = computed(() => {
  if (path.value !== "/") return path.value;
  return query.value.has("view") || query.value.has("edit") ? HOME : startPath.value;
});

/** Call it when the user, their rights or their choice have changed. */
export function updateStartPath(pages: readonly Page[], rules: readonly Rule[]): void {
  const start = startPathOf(pages, rules, hasChosenHome() ? [HOME, OVERVIEW] : [OVERVIEW, HOME]);
  rememberStartPage(start);
  startPath.value = start;
}
