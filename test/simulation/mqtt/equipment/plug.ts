import { SingleTimer } from "@pi-controller/runtime";
import type { Message } from "./broker.ts";
import type { Part, Surroundings } from "./part.ts";

/** `timer` was set by a command, while `limit` is a setting of the device. */
export type Cause = "command" | "timer" | "limit" | "button" | "power";

export interface RelayOptions {
  readonly name: string;
  readonly isOn: boolean;
  readonly afterPowerCut: "on" | "off" | "previous";
  /** It goes off this long after the last "on". */
  readonly limitSeconds?: number;
}

export interface Plug extends Part {
  readonly relay: Relay;
  /** Its `mqtt` setting. */
  readonly address: { readonly tasmota: string } | { readonly zigbee2mqtt: string };
  /** Whether messages can pass between it and the broker. */
  readonly isReachable: boolean;
  /** This plug's state according to a message, if any. */
  reportIn(message: Message): "on" | "off" | "started" | undefined;
  /** A message's command for this plug, if any. */
  commandIn(message: Message): "on" | "off" | undefined;
}

/** The part of a plug that needs no network: its power, timers and button. */
export class Relay {
  readonly options: RelayOptions;
  /** Called after each change. */
  readonly watchers = new Set<(cause: Cause) => void>();
  /** A power cut clears both timers. */
  readonly timer: SingleTimer;
  readonly limit: SingleTimer;
  isOn = false;
  hasPower = false;
  afterPowerCut: RelayOptions["afterPowerCut"];
  limitSeconds: number | undefined;
  /** When `limit` runs out, on the world's monotonic clock. */
  limitEndsMs = 0;
  readonly #surroundings: Surroundings;
  #startsOn: boolean;

  constructor(surroundings: Surroundings, options: RelayOptions) {
    this.options = options;
    this.afterPowerCut = options.afterPowerCut;
    this.limitSeconds = options.limitSeconds;
    this.#surroundings = surroundings;
    this.#startsOn = options.isOn;
    this.timer = new SingleTimer(surroundings.clock, () => this.set(false, "timer"));
    this.limit = new SingleTimer(surroundings.clock, () => this.set(false, "limit"));
  }

  get word(): "ON" | "OFF" {
    return this.isOn ? "ON" : "OFF";
  }

  powerOn(): void {
    this.hasPower = true;
    this.set(this.#startsOn, "power");
  }

  powerOff(): void {
    const { afterPowerCut } = this;
    this.#startsOn = afterPowerCut === "previous" ? this.isOn : afterPowerCut === "on";
    this.hasPower = false;
    this.timer.cancel();
    this.set(false, "power");
  }

  press(): void {
    if (this.hasPower) this.set(!this.isOn, "button");
  }

  set(isOn: boolean, cause: Cause): void {
    const { limitSeconds } = this;
    const { name } = this.options;
    this.limit.cancel();
    if (isOn && limitSeconds !== undefined) {
      this.limit.set(limitSeconds * 1_000);
      this.limitEndsMs = this.#surroundings.clock.monotonic() + limitSeconds * 1_000;
    }
    if (isOn === this.isOn) return;
    this.isOn = isOn;
    this.#surroundings.log(`${name} goes ${this.word} by ${cause}`);
    for (const watcher of this.watchers) watcher(cause);
  }
}

/** Cuts a plug's power for an instant, unless it has none anyway. */
export function flicker(plug: Plug): void {
  if (!plug.relay.hasPower) return;
  plug.end("power-off");
  plug.start();
}
