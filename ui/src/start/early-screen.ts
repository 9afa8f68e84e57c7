import type { SessionStatus } from "@pi-controller/schema";
import { EarlyTaps, type WaitingTaps, warnOfUnsent } from "./early-taps.ts";
import { audienceOf, parsed, resetScreens, type StoredScreen, storedScreen } from "./stored-screens.ts";

/** A hidden tab draws no frames, and a node that is down sends no data. */
const MAX_WAIT_MS = 2000;
/** Without the application, nothing notices that the session has ended or a device has changed. */
const MAX_SHOWN_MS = 30_000;

/** Removes the screen, and passes the taps on to the application. */
type Swap = (screen: HTMLElement, taps: WaitingTaps) => void;

/** Shows the first screen of the last visit, from when the node has confirmed the session until the application has tiles. */
export class EarlyScreen {
  /** Resolves once the screen is drawn, or will not be soon. */
  readonly drawn: Promise<void>;

  readonly #taps = new EarlyTaps();
  #element: HTMLElement | undefined;
  #hasApplication = false;

  /** @param session the body of the session's status; undefined if that request has failed */
  constructor(session: Promise<string | undefined>) {
    const stored = storedScreen();
    this.drawn = new Promise((resolve) => {
      if (stored === undefined) return resolve();
      setTimeout(resolve, MAX_WAIT_MS);
      void this.#show(stored, session).finally(resolve);
    });
  }

  /** Call it when the application starts. That stays hidden until it has tiles, and no finger is down. */
  handOver(loadSwap: () => Promise<Swap>): void {
    this.#hasApplication = true;
    if (this.#element === undefined) return;
    const address = window.location.href;
    const deadline = performance.now() + MAX_WAIT_MS;
    const check = (swap: Swap) => {
      if (this.#element === undefined) return;
      const hasTiles = document.querySelector("#app .device-tile") !== null;
      const isLoading = !hasTiles && window.location.href === address && performance.now() < deadline;
      if (isLoading || this.#taps.isTapping) {
        requestAnimationFrame(() => check(swap));
        return;
      }
      swap(this.#element, this.#taps.waiting);
      this.#element = undefined;
    };
    loadSwap().then(check, () => this.remove());
  }

  /** Removes the screen at once, and drops the taps that wait for the application. */
  remove(): void {
    if (this.#element !== undefined) warnOfUnsent([...this.#taps.waiting.keys()]);
    this.#element?.remove();
    this.#element = undefined;
  }

  async #show({ audience, markup }: StoredScreen, session: Promise<string | undefined>): Promise<void> {
    const element = elementOf(markup);
    const status = parsed(await session) as SessionStatus | undefined;
    if (document.readyState === "loading")
      await new Promise((resolve) => document.addEventListener("readystatechange", resolve));
    if (this.#hasApplication || !status) return;
    if (audienceOf(status) !== audience) return resetScreens(true);
    this.#element = element;
    this.#taps.listen(element);
    document.body.prepend(element);
    setTimeout(() => this.remove(), MAX_SHOWN_MS);
    // The Back button may bring this document back after a logout.
    window.addEventListener("pagehide", () => this.remove());
    await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
  }
}

function elementOf(markup: string): HTMLElement {
  const element = document.createElement("div");
  element.className = "early-screen";
  element.innerHTML = markup;
  // The content security policy blocks `style` attributes in markup.
  for (const styled of element.querySelectorAll<HTMLElement>("[data-style]"))
    styled.style.cssText = styled.dataset["style"] ?? "";
  return element;
}
