import type { Device } from "@pi-controller/devices/contract";
import type { Problem } from "@pi-controller/schema";
import { identityOf } from "./device-identity.ts";
import type { EarlyRequests } from "./early-requests.ts";
import { pageFetch } from "./page-key.ts";
import type { Prefetched } from "./prefetch.ts";
import { parsed } from "./stored-screens.ts";

/** Nobody expects an older tap to switch anything. */
const MAX_DELAY_MS = 3000;
/** On a touch screen, the click comes in a later task than `pointerup`. */
const CLICK_MS = 100;
const NO_ANSWER = "The node did not answer";
const NOT_STOPPED = "Not stopped yet. Loading…";

/** The buttons whose tap has not been sent, with its time by the wall clock, which goes on while the phone sleeps. */
export type WaitingTaps = ReadonlyMap<HTMLButtonElement, number>;

/**
 * Handles taps on the early screen. A plain switch is sent at once. Any other tap, such as one that needs a confirmation, is
 * repeated on the application's own button.
 */
export class EarlyTaps {
  readonly #requests: EarlyRequests;
  readonly #devices: Prefetched["devices"];
  readonly #outcomes = new Map<string, Promise<string | null>>();
  /** The switches whose command has been sent. */
  readonly #sent = new Set<HTMLButtonElement>();
  readonly #waiting = new Map<HTMLButtonElement, number>();
  #notice: Element | null = null;
  #maySend = true;
  #heldUntil = 0;

  constructor(requests: EarlyRequests, devices: Prefetched["devices"]) {
    this.#requests = requests;
    this.#devices = devices;
  }

  /** Whether a tap has begun, and its click has yet to come. */
  get isTapping(): boolean {
    return performance.now() < this.#heldUntil;
  }

  get waiting(): WaitingTaps {
    return this.#waiting;
  }

  listen(screen: HTMLElement): void {
    this.#notice = screen.querySelector(".early-notice");
    screen.addEventListener("pointerdown", () => (this.#heldUntil = Number.POSITIVE_INFINITY));
    for (const type of ["pointerup", "pointercancel", "contextmenu"])
      window.addEventListener(type, () => (this.#heldUntil = performance.now() + CLICK_MS));
    screen.addEventListener("click", ({ target }) => {
      const button = target instanceof Element ? target.closest("button") : null;
      if (button === null) return;
      if (button.matches(".stop-button")) {
        // No earlier tap may start something after this one.
        this.#waiting.clear();
        this.#notice?.replaceChildren(NOT_STOPPED);
        // Nothing may replace this warning.
        this.#notice = null;
      }
      void this.#tap(button);
    });
  }

  /** Leaves all further taps to the application. */
  stopSending(): void {
    this.#maySend = false;
  }

  /** Hands over, once, what became of the command sent to a device: why it failed, or null. */
  takeOutcome(name: string): Promise<string | null> | undefined {
    const outcome = this.#outcomes.get(name);
    this.#outcomes.delete(name);
    return outcome;
  }

  async #tap(button: HTMLButtonElement): Promise<void> {
    const { device: name, identity } = button.dataset;
    // The tile still shows the old state, so a second tap means the same as the first.
    if (this.#sent.has(button)) return;
    button.closest(".device-tile")?.setAttribute("aria-busy", "true");
    this.#waiting.set(button, Date.now());
    if (name === undefined || !(await this.#isPlainSwitch(identity))) return;
    if (!this.#maySend || !isRecent(this.#waiting.get(button) ?? 0)) return;
    this.#waiting.delete(button);
    this.#sent.add(button);
    this.#requests.discard();
    const outcome = send(name, button.value);
    this.#outcomes.set(name, outcome);
    const title = tileNameOf(button);
    // The node starts a refusal with the device's name, which a family member has never seen.
    const refusal = (await outcome)?.replace(`${name} `, () => `${title} `);
    this.#notice?.replaceChildren(refusal ?? `Told ${title} to turn ${button.value}. Updating…`);
  }

  /** By the node's current list, because the device may have been changed since the last visit. */
  async #isPlainSwitch(identity: string | undefined): Promise<boolean> {
    const list = parsed(await this.#devices) as { readonly items?: readonly Device[] } | undefined;
    const device = list?.items?.find((each) => identityOf(each) === identity);
    if (device === undefined || device.confirm === true || device.momentary === true) return false;
    return device.kind === "switch" || device.kind === "dimmer";
  }
}

/** Whether a tap may still switch something. */
export function isRecent(tappedAt: number): boolean {
  return Date.now() - tappedAt < MAX_DELAY_MS;
}

/** The name on a switch's tile. */
export function tileNameOf(button: Element): string {
  return button.closest(".device-tile")?.querySelector(".device-name")?.textContent ?? "";
}

/** @returns why the command failed, or null */
async function send(name: string, value: string): Promise<string | null> {
  const url = new URL(`api/v2/devices/${encodeURIComponent(name)}/state`, document.baseURI);
  const headers = { "content-type": "application/json" };
  return pageFetch(url, { method: "POST", headers, body: JSON.stringify({ value }) })
    .then(async (response) => (response.ok ? null : ((await response.json()) as Problem).detail))
    .catch(() => NO_ANSWER);
}
