import type { OutputTerms } from "@pi-controller/hardware";
import { SingleTimer } from "@pi-controller/runtime";
import type { ConnectionComponents } from "./connection.ts";
import type { Endpoint } from "./endpoint.ts";
import type { ReportedState } from "./reported-state.ts";

/** Outlasts a restart of the broker, or a gap in the Wi-Fi. */
const SHORTEST_MS = 60_000;
/** Zigbee counts tenths of a second in 16 bits. */
const LONGEST_ZIGBEE_MS = 6_500_000;
/** The controller goes first, since it has to tell a time limit from a person. */
export const MARGIN_MS = 2_000;
/** No report confirms that a timer is cancelled, so that is repeated until the timer would have ended. */
const CANCEL_EVERY_MS = 5_000;

export interface TimerTerms extends Pick<OutputTerms, "unattendedMs" | "untilMs"> {
  /** The device's own longest time on, or Infinity. `untilMs` already respects it. */
  readonly ownLimitMs: number;
}

/** Keeps a device's own timer wound while it is on. It stands in for the output guard, which cannot reach the device. */
export class DeviceTimer {
  readonly #components: ConnectionComponents;
  readonly #device: Pick<ReportedState, "traits">;
  readonly #endpoint: Endpoint;
  readonly #longestMs: number;
  readonly #renewal: SingleTimer;
  /** When the last timer that was set ends, by the machine's uptime. */
  #endsMs = Infinity;

  /** @param onDue should call `wind` if the device is known to be on */
  constructor(components: ConnectionComponents, device: ReportedState, onDue: () => void) {
    this.#components = components;
    this.#device = device;
    this.#endpoint = device.endpoint;
    this.#longestMs = device.endpoint.dialect.bridge === undefined ? Infinity : LONGEST_ZIGBEE_MS;
    this.#renewal = new SingleTimer(components.clock, onDue);
  }

  get isSet(): boolean {
    return this.#endsMs !== Infinity;
  }

  get hasRunOut(): boolean {
    return this.#components.machineTime.uptimeMs() >= this.#endsMs - MARGIN_MS / 2;
  }

  /** This also switches the device on, and restarts its own limit. So the timer never ends later than that limit would have. */
  wind({ ownLimitMs, unattendedMs, untilMs }: TimerTerms): void {
    const nowMs = this.#components.machineTime.uptimeMs();
    const leftMs = Math.max(0, untilMs - nowMs) + (ownLimitMs === Infinity ? MARGIN_MS : 0);
    const wantedMs = Math.min(leftMs, Math.max(unattendedMs, SHORTEST_MS));
    if (!this.isSet && wantedMs >= ownLimitMs - MARGIN_MS) return;
    // Zigbee cannot cancel a timer, but only renew it.
    const forMs = Math.min(wantedMs, this.#longestMs);
    if (forMs === Infinity) return this.#cancel(nowMs);
    if (forMs < 1_000) return;
    this.#send(Math.round(forMs / 1_000));
    this.#endsMs = nowMs + forMs;
    if (forMs < leftMs) this.#renewal.set(forMs / 4);
    else this.#renewal.cancel();
  }

  /** Call it between two runs. Tasmota's timer outlasts an "off", and would end the next run. */
  clear(): void {
    if (this.isSet) this.#endpoint.send(this.#endpoint.dialect.clearTimer ?? []);
    this.letRunOut();
    if (this.hasRunOut || this.#endpoint.dialect.clearTimer === undefined) this.#endsMs = Infinity;
  }

  letRunOut(): void {
    this.#renewal.cancel();
  }

  #cancel(nowMs: number): void {
    if (nowMs > this.#endsMs) {
      this.#endsMs = Infinity;
      return;
    }
    this.#send(Infinity);
    this.#renewal.set(Math.max(CANCEL_EVERY_MS, (this.#endsMs - nowMs) / 4));
  }

  #send(seconds: number): void {
    this.#endpoint.send(this.#endpoint.dialect.setTimer?.(seconds, this.#device.traits) ?? []);
  }
}
