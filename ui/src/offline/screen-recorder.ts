// Stores the page's first screen as the application has drawn it, for `start/early-screen.ts` to show on the next visit.
import { computed, effect } from "@preact/signals";
import { DEVICES_PATH } from "../devices/paths.ts";
import type { Identity } from "../identity/identity.ts";
import { query } from "../route/location.ts";
import { shownPath } from "../route/shown-path.ts";
import { HOME } from "../start/start-page.ts";
import { audienceOf, storeScreen } from "../start/stored-screens.ts";
import { subscribeTo } from "../subscribe-to.ts";
import { deviceSource } from "./state.ts";

/** Lets a page that has just opened load the rest of its parts. */
const SETTLE_MS = 500;
/** A tile that ends the screen may change its width, so that one has to be out of sight. */
const BELOW_SCREEN_PX = 100;
const NOTICE_ID = "early-notice";

/** Call it once. It runs for as long as the page does. */
export function recordScreens(identity: Identity): void {
  const showsCurrentTiles = computed(() => {
    const source = deviceSource.value;
    // The previous user's devices stay on the page until it has been rendered again.
    if (source?.user !== identity.key.value || !source.store.isCurrent || source.session.lost.value)
      return false;
    return [HOME, `/${DEVICES_PATH}`].includes(shownPath.value) && !query.value.has("edit");
  });
  const record = () => {
    const status = identity.status.peek();
    const root = document.getElementById("app");
    if (!showsCurrentTiles.peek() || status === null || root === null) return;
    const markup = firstScreenOf(root);
    if (markup !== undefined) storeScreen(audienceOf(status), markup);
  };
  effect(() => {
    subscribeTo(query);
    const timer = showsCurrentTiles.value ? setTimeout(record, SETTLE_MS) : undefined;
    return () => clearTimeout(timer);
  });
  // In the capturing phase, before the store closes its stream or a link leaves the page.
  window.addEventListener("visibilitychange", record, true);
  window.addEventListener(
    "click",
    ({ target }) => target instanceof Element && target.closest("a") && record(),
    true,
  );
}

/** @returns undefined if the page has no tiles, or is in a state in which it does not open */
function firstScreenOf(root: HTMLElement): string | undefined {
  const isSearching = (root.querySelector<HTMLInputElement>("input[type=search]")?.value ?? "") !== "";
  if (isSearching || root.querySelector("dialog, .top [aria-expanded=true]") !== null) return undefined;
  const lastTile = root.querySelectorAll(".device-tile")[tilesOnFirstScreen(root) - 1];
  if (lastTile === undefined) return undefined;
  const shown = new Range();
  shown.setStart(root, 0);
  shown.setEndAfter(lastTile);
  const copy = document.createElement("div");
  copy.append(shown.cloneContents());
  removeNotices(copy, root);
  markAsOld(copy);
  // Markup has only the default of a slider.
  for (const input of copy.querySelectorAll("input")) input.defaultValue = input.value;
  // The content security policy blocks `style` attributes in markup.
  for (const styled of copy.querySelectorAll<HTMLElement>("[style]")) {
    styled.dataset["style"] = styled.style.cssText;
    styled.removeAttribute("style");
  }
  return copy.innerHTML;
}

/** A chart ends the screen too, because its styles and its height come later. */
function tilesOnFirstScreen(root: HTMLElement): number {
  const bottom = Math.max(screen.height, window.innerHeight) + BELOW_SCREEN_PX - window.scrollY;
  const parts = [...root.querySelectorAll(".device-tile, .view-charts")];
  const end = parts.findIndex(
    (part) => part.matches(".view-charts") || part.getBoundingClientRect().top > bottom,
  );
  return end === -1 ? parts.length : end;
}

/** The application's first frame has no notices either, only the room that `ReservedHeight` keeps for them. */
function removeNotices(copy: HTMLElement, root: HTMLElement): void {
  const originals = root.querySelectorAll("[data-reserved]");
  for (const [index, box] of copy.querySelectorAll<HTMLElement>("[data-reserved]").entries()) {
    const height = originals[index]?.firstElementChild?.getBoundingClientRect().height ?? 0;
    if (height > 0) box.style.cssText = `min-height: ${height}px`;
    box.replaceChildren(height > 0 ? "Checking what needs attention…" : "");
  }
  for (const notice of copy.querySelectorAll(".banners > *, .problem, [aria-live], [data-loading]"))
    notice.remove();
}

function markAsOld(copy: HTMLElement): void {
  const notice = Object.assign(document.createElement("p"), { id: NOTICE_ID, className: NOTICE_ID });
  notice.textContent = "Values from your last visit. Updating…";
  notice.setAttribute("role", "status");
  copy.querySelector("main")?.prepend(notice);
  copy.querySelector(".peer")?.classList.remove("peer-connected");
  for (const tile of copy.querySelectorAll(".device-tile")) {
    tile.removeAttribute("aria-busy");
    tile.removeAttribute("data-moved");
    tile.querySelector(".device-toggle")?.setAttribute("aria-describedby", NOTICE_ID);
  }
  // A step or a drag would start from an old value.
  for (const control of copy.querySelectorAll(".device-controls button, input"))
    control.setAttribute("disabled", "");
}
