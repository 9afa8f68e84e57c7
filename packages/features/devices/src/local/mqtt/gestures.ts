import type { Press } from "@pi-controller/device-model";
import { type Clock, SingleTimer } from "@pi-controller/runtime";
import { yesOrNo } from "@pi-controller/schema";
import type { MqttAddress } from "../../contract/index.ts";
import { readPress } from "../../mqtt/words.ts";

/** Some remotes repeat `hold` about once a second for as long as the button is down, and one repeat may get lost. */
const HOLD_REPEATS_WITHIN_MS = 2_500;
/** Remotes by Philips and IKEA send this as the button goes down, whatever the gesture turns out to be. */
const BUTTON_DOWN = /(?<!short|single)_press$/;
const HOLD_BEGINS_WITHIN_MS = 1_200;

interface Components {
  readonly clock: Clock;
  readonly onPress: (press: Press) => void;
}

/** Turns a button's actions into presses: one for each gesture, however many actions that causes. */
export class Gestures {
  readonly #components: Components;
  readonly #address: MqttAddress;
  readonly #downTimer: SingleTimer;
  /** Whether the button has gone down, and its gesture is not known yet. */
  #isUndecided = false;
  #heldAtMs = -Infinity;
  /** The level of a plain input. Undefined until its first release, because some senders never report one. */
  #isClosed: boolean | undefined;

  constructor(components: Components, address: MqttAddress) {
    this.#components = components;
    this.#address = address;
    this.#downTimer = new SingleTimer(components.clock, () => this.#decide("short"));
  }

  take(action: string): void {
    const press = readPress(action, this.#address);
    if (this.#continuesHold(press) || this.#repeatsLevel(action, press)) return;
    if (press === "long" || press === "double") return this.#decide(press);
    if (this.#isUndecided) this.#decide(/(hold|long)_release$/.test(action) ? "long" : "short");
    if (press === undefined) return;
    const { short, zigbee2mqtt } = this.#address;
    this.#isUndecided = zigbee2mqtt !== undefined && short === undefined && BUTTON_DOWN.test(action);
    if (this.#isUndecided) this.#downTimer.set(HOLD_BEGINS_WITHIN_MS);
    else this.#decide(press);
  }

  stop(): void {
    this.#isUndecided = false;
    this.#downTimer.cancel();
  }

  #decide(press: Press): void {
    this.stop();
    this.#components.onPress(press);
  }

  #continuesHold(press: Press | undefined): boolean {
    const nowMs = this.#components.clock.monotonic();
    const wasHeld = nowMs - this.#heldAtMs < HOLD_REPEATS_WITHIN_MS;
    this.#heldAtMs = press === "long" ? nowMs : -Infinity;
    return press === "long" && wasHeld;
  }

  /** A plain input sends its level again at intervals, and when it reconnects. */
  #repeatsLevel(action: string, press: Press | undefined): boolean {
    if (this.#address.zigbee2mqtt !== undefined || yesOrNo(action) === undefined) return false;
    const wasClosed = this.#isClosed;
    if (press === undefined || wasClosed !== undefined) this.#isClosed = press !== undefined;
    return press !== undefined && wasClosed === true;
  }
}
