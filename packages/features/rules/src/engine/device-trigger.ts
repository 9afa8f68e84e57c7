import { type Actor, type Channel, meansOn, type Onset } from "@pi-controller/device-model";
import type { Formulas } from "@pi-controller/device-model/formula-input";
import { type Clock, SingleTimer } from "@pi-controller/runtime";
import type { TriggerOf } from "../contract/index.ts";
import type { Duration, TriggerSnapshot } from "./snapshot.ts";

type When = TriggerOf<"change" | "reading">;

interface Components {
  readonly clock: Clock;
  /** The channel whose words the trigger may use. */
  readonly channel: () => Channel | undefined;
  /** For a trigger with formulas. They all have values whenever `update` is called. */
  readonly formulas?: () => Pick<Formulas, "numberOf" | "secondsOf"> | undefined;
  readonly firstOnset: Onset;
  /** @param isFromRestart the rule found the condition met when it started again */
  readonly fire: (changedBy: Actor | undefined, onset: Onset, isFromRestart: boolean) => void;
  /** The condition has held since before a restart that reset the outputs. */
  readonly restore: () => void;
  /** The condition became true because its device was edited, which must not fire the rule. */
  readonly onCorrected: () => void;
}

/** Turns the values of an input into firings: one each time that the condition begins to hold. */
export class DeviceTrigger {
  readonly #components: Components;
  readonly #when: When;
  readonly #wait: SingleTimer;
  #last: number | undefined;
  #changedBy: Actor | undefined;
  #wasReset = false;
  /** Whether it has yet to see its condition false, or to fire, since a restart. */
  #isFromRestart: boolean;
  #mustRestore = false;
  /** The current wait, or the previous peer's until the first value. */
  #duration: Duration | undefined;
  /** How a change that the next value shows will have come about, and how the current one did. */
  #nextOnset: Onset;
  #onset: Onset = "live";
  #phase: "idle" | "waiting" | "held" | "fired" = "idle";

  constructor(components: Components, when: When) {
    this.#components = components;
    this.#when = when;
    this.#nextOnset = components.firstOnset;
    this.#isFromRestart = components.firstOnset === "resumed";
    this.#wait = new SingleTimer(components.clock, () => this.#fire());
  }

  get isWaiting(): boolean {
    return this.#phase === "waiting";
  }

  /** Whether it has fired, and has held ever since. Any change is an event, and never holds. */
  get isHolding(): boolean {
    return this.#phase === "fired" && (this.#when.type === "reading" || this.#when.to !== undefined);
  }

  snapshot(): TriggerSnapshot {
    const last = this.#when.type === "change" ? this.#last : undefined;
    const phase = this.#phase === "waiting" ? "idle" : this.#phase;
    const current = { phase, last, ...(this.#mustRestore && { mustRestore: true }) };
    return { current, settled: this.#settled(), duration: this.#duration };
  }

  #settled(): TriggerSnapshot["settled"] {
    // A condition that may be older than the rule's start must not count as new after the next one.
    if ((this.isWaiting ? this.#onset : this.#nextOnset) === "resumed") return undefined;
    const when = this.#when;
    const phase = this.#phase === "waiting" ? "idle" : this.#phase;
    if (when.type === "reading" || when.forSeconds !== undefined) return { phase };
    if (this.#last === undefined) return undefined;
    const isOnOrOff = when.to !== undefined || this.#components.channel()?.words !== undefined;
    return { phase, last: isOnOrOff ? Number(this.#last !== 0) : this.#last };
  }

  /**
   * Compares the first value with the last one before the restart, so that only a change in between fires it.
   *
   * @param options.isKept whether the rule's outputs are as it left them
   */
  resume({ current, duration, settled }: TriggerSnapshot, { isKept }: { readonly isKept: boolean }): void {
    const before: TriggerSnapshot["current"] = current ?? settled;
    if (before === undefined) return;
    const { last, mustRestore = false, phase } = before;
    const describesState = this.#when.type === "reading" || this.#when.forSeconds !== undefined;
    this.#last = last;
    this.#duration = duration;
    this.#phase = phase;
    this.#mustRestore = mustRestore || (describesState && phase === "fired" && !isKept);
    // A condition that was known not to hold is new.
    if (settled !== undefined) this.#nextOnset = "late";
  }

  /** The current wait began before an outage. @param sinceMs on the monotonic clock */
  backdate(sinceMs: number): void {
    const duration = this.#duration;
    if (duration !== undefined && sinceMs < duration.sinceMs) this.#count({ ...duration, sinceMs });
  }

  /** The next value is a newly reported alarm. If no earlier value is known, it counts as a change from `normal`. */
  assumePrevious(normal: number): void {
    if (this.#last !== undefined) return;
    this.#last = normal;
    this.#isFromRestart = false;
    // The report is new, but the state may be older, so it must not move a door.
    this.#nextOnset = "late";
  }

  /** The next value is an alarm that was reported again after a gap, in which the one before may have ended. */
  assumeEnded(): void {
    if (!this.#last || this.isWaiting) return;
    this.#last = undefined;
    this.#phase = "idle";
    this.assumePrevious(0);
  }

  update(value: number, changedBy: Actor | undefined): void {
    const when = this.#when;
    const last = this.#last;
    this.#last = value;
    this.#changedBy = changedBy;
    if (this.#phase !== "waiting") this.#onset = this.#nextOnset;
    this.#nextOnset = "live";
    if (when.type === "change" && when.to === undefined) {
      if (last !== undefined && differ(value, last, this.#components.channel())) this.#fire();
    } else if (!this.#holds(value)) {
      this.#endWait();
      this.#phase = "idle";
    } else if (this.#phase === "idle") {
      this.#begin(last === undefined);
    } else if (this.#mustRestore) {
      this.#components.restore();
    }
    this.#mustRestore = false;
    this.#isFromRestart &&= this.isWaiting;
  }

  /** The next value counts like the first after a start. */
  reset(): void {
    this.#wasReset ||= this.#last !== undefined;
    this.#last = undefined;
    this.#nextOnset = "resumed";
  }

  /** The input is lost. A wait starts again from zero once it is back. */
  interrupt(): void {
    this.#endWait();
    if (this.#phase === "waiting") {
      this.#phase = "idle";
      // A condition that may predate the restart may still do so after the gap, so it must not count as new.
      if (this.#onset === "resumed") this.#nextOnset = "resumed";
    }
    if (this.#nextOnset === "live") this.#nextOnset = "late";
  }

  #begin(isFirstValue: boolean): void {
    const { forSeconds, type } = this.#when;
    if (forSeconds !== undefined) {
      this.#phase = "waiting";
      const forMs = this.#resolve(forSeconds, "secondsOf") * 1_000;
      this.#count(this.#duration ?? { sinceMs: this.#components.clock.monotonic(), forMs });
    } else if (isFirstValue && type === "change") {
      // The state that a device already has is not a change.
      this.#phase = "held";
      if (this.#wasReset) this.#components.onCorrected();
    } else {
      this.#fire();
    }
  }

  #count(duration: Duration): void {
    const leftMs = duration.sinceMs + duration.forMs - this.#components.clock.monotonic();
    this.#duration = duration;
    if (leftMs <= 0) this.#fire();
    else this.#wait.set(Math.round(leftMs));
  }

  /** After a firing, a reading has to go back past the threshold by the hysteresis. */
  #holds(value: number): boolean {
    const when = this.#when;
    if (when.type === "change") return (value !== 0) === meansOn(when.to ?? "", this.#components.channel());
    const margin = this.#phase === "fired" ? Math.max(0, this.#resolve(when.hysteresis, "numberOf")) : 0;
    const threshold = this.#resolve(when.above ?? when.below ?? 0, "numberOf");
    return when.above === undefined ? value < threshold + margin : value > threshold - margin;
  }

  #resolve(amount: number | string, how: "numberOf" | "secondsOf"): number {
    return typeof amount === "number" ? amount : (this.#components.formulas?.()?.[how](amount) ?? 0);
  }

  #endWait(): void {
    this.#wait.cancel();
    this.#duration = undefined;
  }

  #fire(): void {
    this.#endWait();
    this.#phase = "fired";
    this.#components.fire(this.#changedBy, this.#onset, this.#isFromRestart);
  }
}

/** A cover changes when it opens or closes, and not with each position on its way. */
function differ(one: number, other: number, channel: Channel | undefined): boolean {
  return channel?.words === undefined ? one !== other : (one === 0) !== (other === 0);
}
