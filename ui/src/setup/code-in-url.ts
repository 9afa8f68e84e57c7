import { signal } from "@preact/signals";
import { forgetFragment } from "../route/location.ts";
import { codeOfFragment } from "./setup-code.ts";

/** The set-up code from the page's URL, or "". */
export const codeInUrl = signal("");

/**
 * Moves a set-up code from the URL to `codeInUrl`, now and on every later change. The link on a flashed card's label
 * contains one.
 */
export function watchUrlForCode(): void {
  take();
  window.addEventListener("hashchange", take);
}

function take(): void {
  const code = codeOfFragment(window.location.hash);
  if (code === null) return;
  codeInUrl.value = code;
  forgetFragment();
}
