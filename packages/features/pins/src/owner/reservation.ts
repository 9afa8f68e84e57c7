import type { GrantedSignal, PwmSetting } from "@pi-controller/hardware";
import {
  type GpioValue,
  isDriven,
  type Level,
  type Observed,
  type ReservationRecord,
} from "@pi-controller/hardware/schemas";
import type { Claim, EndReason, Entry } from "../ledger/ledger.ts";
import { gpioOf } from "../resources/resource-text.ts";

/**
 * `waiting` stands in line; `setting-up` is granted, with hardware that does not do what it should yet; `held` may be
 * written; `ended` goes to its safe state or did, and nobody may write it any more.
 */
export type Phase = "waiting" | "setting-up" | "held" | "ended";

/** One reservation in memory: the record as it is on the disk, and what changes too often to be written down. */
export class Reservation implements Entry {
  record: ReservationRecord;
  readonly claims: readonly Claim[];
  /** BCM number; null for a device on a bus. */
  readonly line: number | null;
  /** Whether it makes its pin drive something, so that it needs a safe state. */
  readonly isDriven: boolean;
  readonly pin = new PinState();
  /** False for one of another board, or of a pin that is somebody else's by now: what it names is left alone. */
  ownsHardware = true;
  phase: Phase;
  /** Of a PWM that was on the disk at the start. */
  granted: GrantedSignal | undefined;
  endsAtMs: number | null = null;
  /** The term as renewed last. */
  ttlMs: number | null;
  lastWriteMs = 0;
  /** Wall clock, in ms, of the last value for its pin: when it was written, or signed for an owner that was away. */
  valueOfMs = 0;
  /** What was last driven for a holder who wants it kept; on its way to the disk, if it is not there. */
  kept: GpioValue | null;
  /** How many values are on their way to the disk. */
  keeping = 0;
  /** Set once it has ended. */
  end: { readonly reason: EndReason; readonly by: string } | null = null;

  constructor(record: ReservationRecord, claims: readonly Claim[], phase: Phase) {
    this.record = record;
    this.claims = claims;
    this.phase = phase;
    this.ttlMs = record.ttlMs;
    this.kept = record.desired;
    this.line = gpioOf(record.resource);
    this.isDriven = isDriven(record.mode);
  }

  get id(): string {
    return this.record.id;
  }
}

/** What a pin was last told to be. `none`: this process has not taken it, or has let go of it. */
export type LineUse = "none" | "input" | "output" | "pwm";

export interface Shown {
  readonly level?: Level;
  readonly pwm?: PwmSetting;
}

/**
 * What is known of the hardware behind one reservation. Calls of a driver take effect in the order in which they are
 * made, but their answers may come in another one, and after the lease is over: so each call has a number.
 */
export class PinState {
  use: LineUse = "none";
  /** As it was asked for: what a write leaves out stays so. */
  asked: PwmSetting | null = null;
  level: Level | null = null;
  dutyCycle: number | null = null;
  frequencyHz: number | null = null;
  /** An emergency stop made it safe, and nobody has written since. */
  isStopped = false;
  /** Why the hardware does not do what it should, for people. */
  fault: string | null = null;
  #last = 0;
  #shown = 0;

  /** @returns the number of a call that is made now */
  call(): number {
    return ++this.#last;
  }

  isLast(call: number): boolean {
    return call === this.#last;
  }

  /** @returns whether it shows: false when the answer to a later call was there before */
  show(call: number, { level, pwm }: Shown): boolean {
    if (call < this.#shown) return false;
    this.#shown = call;
    this.level = level ?? null;
    this.dutyCycle = pwm?.dutyCycle ?? null;
    this.frequencyHz = pwm?.frequencyHz ?? null;
    this.fault = null;
    return true;
  }

  observed(): Observed {
    const { level, dutyCycle, frequencyHz, isStopped, fault } = this;
    return { level, dutyCycle, frequencyHz, stopped: isStopped, fault };
  }
}
