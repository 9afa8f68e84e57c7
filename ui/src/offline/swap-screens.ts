import { HARMLESS_PX, SETTLE_MS } from "../devices/tiles/move-guard.ts";
import { isRecent, type WaitingTaps, warnOfUnsent } from "../start/early-taps.ts";

const CONTROLS = "a, button, input";

/** Finds the application's control that does the same as one of the early screen. */
type FindTwin = (control: Element) => HTMLElement | undefined;

/** Replaces the early screen with the application, and carries the focus and the waiting taps over. */
export function swapScreens(early: HTMLElement, taps: WaitingTaps): void {
  const controls = [...document.querySelectorAll<HTMLElement>(`#app :is(${CONTROLS})`)];
  const twinOf: FindTwin = (control) => controls.find((each) => purposeOf(each) === purposeOf(control));
  const changed = changedTiles(early);
  const focused = early.querySelector<HTMLElement>(":focus");
  early.remove();
  for (const tile of changed) {
    tile.toggleAttribute("data-moved", true);
    setTimeout(() => tile.removeAttribute("data-moved"), SETTLE_MS);
  }
  if (focused !== null) {
    const { device } = focused.dataset;
    const sameSwitch = controls.find(({ dataset }) => device !== undefined && dataset["device"] === device);
    (twinOf(focused) ?? sameSwitch)?.focus({ preventScroll: true });
  }
  replay(taps, twinOf);
}

/** A switch has no twin if its device has been changed or removed, or has reached the wanted state. */
function replay(taps: WaitingTaps, twinOf: FindTwin): void {
  const unsent: Element[] = [];
  for (const [button, tappedAt] of taps) {
    const twin = twinOf(button);
    const isSwitch = button.dataset["device"] !== undefined;
    if (twin === undefined || (isSwitch && !isRecent(tappedAt))) unsent.push(button);
    else twin.click();
  }
  warnOfUnsent(unsent);
}

/** A switch's `value` is the command that it sends, so the purpose changes with the device's state. */
function purposeOf(control: Element): string {
  const attributes = ["data-identity", "value", "role", "href"].map((name) => control.getAttribute(name));
  return JSON.stringify([
    control.tagName,
    control.getAttribute("aria-label") ?? control.textContent,
    attributes,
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
