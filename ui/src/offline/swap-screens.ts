import { HARMLESS_PX, SETTLE_MS } from "../devices/tiles/move-guard.ts";

/** Replaces the early screen with the application, and carries the focus over. */
export function swapScreens(early: HTMLElement): void {
  const changed = changedTiles(early);
  const focused = early.querySelector<HTMLElement>(":focus");
  early.remove();
  for (const tile of changed) {
    tile.toggleAttribute("data-moved", true);
    setTimeout(() => tile.removeAttribute("data-moved"), SETTLE_MS);
  }
  if (focused === null) return;
  [...document.querySelectorAll<HTMLElement>(`#app ${focused.tagName}`)]
    .find((control) => labelOf(control) === labelOf(focused))
    ?.focus({ preventScroll: true });
}

function labelOf(control: Element): string {
  return control.getAttribute("aria-label") ?? control.textContent;
}

/** What a tap on the control does. For a switch, that depends on its state. */
function purposeOf(control: Element): string {
  return JSON.stringify([
    labelOf(control),
    control.getAttribute("aria-checked"),
    control.getAttribute("href"),
  ]);
}

/** The application's tiles on which a finger that is already on its way would hit something else than it aims at. */
function changedTiles(early: HTMLElement): Element[] {
  const before = early.querySelectorAll(".device-tile");
  const purposes = (tile: Element) =>
    [...tile.querySelectorAll(":scope > :is(a, button)")].map(purposeOf).join();
  return [...document.querySelectorAll("#app .device-tile")].slice(0, before.length).filter((tile, index) => {
    const old = before.item(index);
    const [from, to] = [old.getBoundingClientRect(), tile.getBoundingClientRect()];
    return purposes(old) !== purposes(tile) || Math.hypot(to.x - from.x, to.y - from.y) > HARMLESS_PX;
  });
}
