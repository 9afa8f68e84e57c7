import { type Clock, SingleTimer } from "@pi-controller/runtime";
import type { ReportedState } from "./reported-state.ts";

export const CONFIRM_WITHIN_MS = 4_000;
/** The pauses between attempts. The first three add up to `CONFIRM_WITHIN_MS`. */
const PAUSES_MS = [1_000, 1_500, 1_500];
export const LONGEST_PAUSE_MS = 10_000;

interface Components {
  readonly clock: Clock;
  readonly reported: ReportedState;
  /** Whether a second "on" does no harm. It would give another pulse, or restart the device's own limit. */
  readonly mayRepeatOn: () => boolean;
  readonly onSent: (value: number) => void;
  readonly onOverdue: () => void;
}

/** The state that a switch or dimmer should have. It is sent until the device confirms it, and a loss of contact never changes it. */
export class WantedState {
  /** 0 or 1, or a level in %. Undefined while the device is left as it is. */
  value: number | undefined;
  progress: "confirmed" | "sent" | "overdue" = "confirmed";
  /** `found`: the device had it at its first report. `operated`: somebody has switched the device itself. */
  source: "commanded" | "found" | "operated" = "found";
  /** When it was last commanded, by the monotonic clock. */
  commandedAtMs = -Infinity;
  /** Whether an "on" was sent since the device last confirmed "off". */
  mayHaveSwitchedOn = false;
  readonly #components: Components;
  readonly #retry: SingleTimer;
  #attempts = 0;
  #hasBeenSent = false;

  constructor(components: Components) {
    this.#components = components;
    this.#retry = new SingleTimer(components.clock, () => this.#onRetry());
  }

  get isOn(): boolean {
    return (this.value ?? 0) > 0;
  }

  get isConfirmed(): boolean {
    return this.progress === "confirmed";
  }

  command(value: number): void {
    this.value = value;
    this.source = "commanded";
    this.progress = "sent";
    this.commandedAtMs = this.#components.clock.monotonic();
    this.#attempts = 0;
    this.#hasBeenSent = false;
    this.#retry.set(PAUSES_MS[0] ?? 0);
    this.send();
  }

  /** Wants what the device already has, so nothing is sent. */
  accept(value: number, source: WantedState["source"]): void {
    this.value = value;
    this.source = source;
    this.confirm();
  }

  confirm(): void {
    this.progress = "confirmed";
    this.#retry.cancel();
  }

  /** An "off" also goes to a device that is said to be offline, since the broker may be wrong about that. */
  send(): void {
    const { mayRepeatOn, onSent, reported } = this.#components;
    const { endpoint, traits } = reported;
    if (this.value === undefined) return;
    if (this.isOn && (endpoint.outage !== undefined || (this.#hasBeenSent && !mayRepeatOn()))) return;
    this.#hasBeenSent = true;
    this.mayHaveSwitchedOn ||= this.isOn;
    endpoint.send(endpoint.dialect.set(this.value, traits));
    onSent(this.value);
  }

  close(): void {
    this.#retry.cancel();
  }

  #onRetry(): void {
    const { onOverdue, reported } = this.#components;
    this.#retry.set(PAUSES_MS[++this.#attempts] ?? LONGEST_PAUSE_MS);
    if (this.#attempts !== PAUSES_MS.length) {
      this.send();
      reported.ask();
      return;
    }
    // A dimmer may have a lowest level of its own. Its state shows the difference.
    const isAtOtherLevel = this.isOn && (reported.value ?? 0) > 0 && !reported.has(this.value ?? 0);
    if (isAtOtherLevel) this.confirm();
    else this.progress = "overdue";
    onOverdue();
  }
}
