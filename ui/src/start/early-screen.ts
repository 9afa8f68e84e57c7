import type { SessionStatus } from "@pi-controller/schema";
import { audienceOf, parsed, resetScreens, type StoredScreen, storedScreen } from "./stored-screens.ts";

/** A hidden tab draws no frames, and a node that is down sends no data. */
const MAX_WAIT_MS = 2000;
/** Without the application, nothing notices that the session has ended or a device has changed. */
const MAX_SHOWN_MS = 30_000;
const NOTICE_MS = 10_000;

/** Removes the screen, and lets the application take its place. */
type Swap = (screen: HTMLElement) => void;

/** Shows the first screen of the last visit, from when the node has confirmed the session until the application has tiles. */
export class EarlyScreen {
  /** Resolves once the screen is drawn, or will not be soon. */
  readonly drawn: Promise<void>;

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

  /** Call it when the application starts. That stays hidden until it has tiles. */
  handOver(loadSwap: () => Promise<Swap>): void {
    this.#hasApplication = true;
    if (this.#element === undefined) return;
    const address = window.location.href;
    const deadline = performance.now() + MAX_WAIT_MS;
    const check = (swap: Swap) => {
      if (this.#element === undefined) return;
      const hasTiles = document.querySelector("#app .device-tile") !== null;
      const isLoading = !hasTiles && window.location.href === address && performance.now() < deadline;
      if (isLoading) {
        requestAnimationFrame(() => check(swap));
        return;
      }
      swap(this.#element);
      this.#element = undefined;
    };
    loadSwap().then(check, () => this.remove());
  }

  remove(): void {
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
    element.addEventListener("click", declineTap);
    document.body.prepend(element);
    setTimeout(() => this.remove(), MAX_SHOWN_MS);
    // The Back button may bring this document back after a logout.
    window.addEventListener("pagehide", () => this.remove());
    await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
  }
}

/**
 * The screen's values are old, so its buttons do nothing, and a notice says so. The warning for the emergency stop has no time
 * limit: only a tap on the application's stop button removes it.
 */
function declineTap({ target }: Event): void {
  const button = target instanceof Element ? target.closest("button") : null;
  if (button === null) return;
  button.closest(".device-tile")?.setAttribute("aria-busy", "true");
  if (document.querySelector(".not-stopped") !== null) return;
  const isStop = button.matches(".stop-button");
  const label = button.getAttribute("aria-label") ?? button.textContent.trim();
  const notice = Object.assign(document.createElement("p"), {
    className: `early-notice${isStop ? " not-stopped" : ""}`,
    textContent: `${isStop ? "Outputs are NOT stopped. Tap Stop outputs" : `Your tap on ${label} was not sent. Tap`} again once the page has loaded.`,
  });
  notice.setAttribute("role", "alert");
  document.querySelector("body > .early-notice")?.remove();
  document.body.append(notice);
  document.getElementById("app")?.addEventListener("click", (next) => {
    if (!isStop || (next.target as Element).closest(".stop-button") !== null) notice.remove();
  });
  if (!isStop) setTimeout(() => notice.remove(), NOTICE_MS);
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
