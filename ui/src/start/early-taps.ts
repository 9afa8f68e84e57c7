/** Nobody expects an older tap to switch anything. */
const MAX_DELAY_MS = 5000;
/** On a touch screen, the click comes in a later task than `pointerup`. */
const CLICK_MS = 100;
const WARNING_MS = 10_000;

/** The buttons that were tapped, with the time by the wall clock, which goes on while the phone sleeps. */
export type WaitingTaps = ReadonlyMap<HTMLButtonElement, number>;

/** Keeps the taps on the early screen, and says that they wait. They are repeated on the application's own buttons. */
export class EarlyTaps {
  readonly #waiting = new Map<HTMLButtonElement, number>();
  #heldUntil = 0;

  /** Whether a tap has begun, and its click has yet to come. */
  get isTapping(): boolean {
    return performance.now() < this.#heldUntil;
  }

  get waiting(): WaitingTaps {
    return this.#waiting;
  }

  listen(screen: HTMLElement): void {
    let notice = screen.querySelector(".early-notice");
    screen.addEventListener("pointerdown", () => (this.#heldUntil = Number.POSITIVE_INFINITY));
    for (const type of ["pointerup", "pointercancel", "contextmenu"])
      window.addEventListener(type, () => (this.#heldUntil = performance.now() + CLICK_MS));
    screen.addEventListener("click", ({ target }) => {
      const button = target instanceof Element ? target.closest("button") : null;
      if (button === null) return;
      if (button.matches(".stop-button")) {
        // No earlier tap may start something after this one.
        this.#waiting.clear();
        notice?.replaceChildren("Not stopped yet. Loading…");
        // Nothing may replace this warning.
        notice = null;
      }
      button.closest(".device-tile")?.setAttribute("aria-busy", "true");
      notice?.replaceChildren(`Your tap on ${labelOf(button)} waits for the page to load…`);
      this.#waiting.set(button, Date.now());
    });
  }
}

/** Whether a tap may still switch something. */
export function isRecent(tappedAt: number): boolean {
  return Date.now() - tappedAt < MAX_DELAY_MS;
}

/** Tells the user that these taps did nothing. */
export function warnOfUnsent(buttons: readonly Element[]): void {
  if (buttons.length === 0) return;
  const textContent = `Your tap on ${buttons.map(labelOf).join(", ")} was not sent. Check the current state.`;
  const notice = Object.assign(document.createElement("p"), { className: "early-notice", textContent });
  notice.setAttribute("role", "alert");
  document.body.append(notice);
  setTimeout(() => notice.remove(), WARNING_MS);
}

function labelOf(button: Element): string {
  return button.getAttribute("aria-label") ?? button.textContent.trim();
}
