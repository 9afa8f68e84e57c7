import type { Actor } from "@pi-controller/device-model";
import { Subscriptions } from "@pi-controller/runtime";
import { followsSun, isOff, type RuleSpec, type TriggerOf, triggersOf } from "../contract/index.ts";
import type { StoredRule } from "../node/rule-file.ts";
import { shutterMovesOf } from "./missed-moves.ts";
import type { Firing } from "./occasion.ts";
import type { RuleComponents } from "./running-rule.ts";
import { stateActionsOf } from "./sequence.ts";

export interface TimeWatchComponents
  extends Pick<RuleComponents, "devices" | "location" | "now" | "times" | "timeZone"> {
  readonly actor: Actor;
  readonly fire: (firing: Firing) => void;
  /** One of the rule's times has passed without its actions. @param atMs in ms since 1970 */
  readonly onSkipped: (atMs: number) => void;
}

/** A busy node's timers run late too, but not by this much. */
const LATE_AFTER_MS = 10_000;
/** Shorter intervals would wear out the card if each firing were written to it. */
const RECORDED_FROM_SECONDS = 3_600;

/** Connects the time triggers of a rule to its node's timer. */
export class TimeWatch {
  readonly #components: TimeWatchComponents;
  readonly #record: StoredRule;
  readonly #share: RuleSpec;
  readonly #triggers: readonly TriggerOf<"time">[];
  readonly #subscriptions = new Subscriptions();
  #lastDue: { readonly dueMs: number; readonly when: TriggerOf<"time"> } | undefined;

  /** @param share this node's share of the rule */
  constructor(components: TimeWatchComponents, record: StoredRule, share: RuleSpec) {
    this.#components = components;
    this.#record = record;
    this.#share = share;
    this.#triggers = triggersOf(record.spec).filter((when) => when.type === "time");
  }

  /** Why its times cannot fire right now. */
  get problem(): string | undefined {
    if (this.#triggers.length === 0) return undefined;
    const { location, times } = this.#components;
    const lacksLocation = this.#triggers.some(({ at }) => followsSun(at)) && location() === undefined;
    return times.problem ?? (lacksLocation ? "The mesh has no location" : undefined);
  }

  start(): void {
    for (const when of this.#triggers) this.#watch(when);
  }

  stop(): void {
    this.#subscriptions.end();
  }

  #watch(when: TriggerOf<"time">): void {
    const { actor, devices, fire, now, onSkipped, times, timeZone } = this.#components;
    const startedMs = now();
    const record = this.#record;
    const mustRecord = (when.everySeconds ?? Infinity) >= RECORDED_FROM_SECONDS;
    // Nobody knows whether an `if` held at a time that was missed.
    const stateActions = record.spec.if === undefined ? stateActionsOf(this.#share.actions ?? []) : [];
    this.#subscriptions.add(
      times.add({
        name: record.spec.name,
        // A change of the mesh's zone then works like a jump of the clock.
        get when() {
          return { ...when, timeZone: timeZone() ?? when.timeZone };
        },
        doneUntilMs: () => {
          // Without a record, a time from before the start may have fired already.
          const lastMs = Math.max(
            record.lastFiredAtMs ?? 0,
            record.lastSkippedAtMs ?? 0,
            mustRecord ? 0 : startedMs,
          );
          const saved = Date.parse(record.updatedAt);
          return record.spec.orWhen === undefined
            ? { saved, triggered: lastMs }
            : { saved, byAnyTrigger: lastMs };
        },
        fire: (dueMs) => {
          // Two of its times may coincide.
          if (dueMs === this.#lastDue?.dueMs && when !== this.#lastDue.when) return;
          this.#lastDue = { dueMs, when };
          // The clock may have been behind at the start, and have jumped past the time since.
          const isLate = dueMs < startedMs || now() - dueMs > LATE_AFTER_MS;
          fire({ isChained: false, mustRecord, isLate, onset: isLate ? "late" : "live" });
        },
        states: stateActions.map(({ device, value }) => [device, isOff(value) ? "off" : "on"]),
        moves: () => shutterMovesOf(devices, this.#share),
        catchUpOnMoves: (only, dueMs) => {
          // Recorded at the missed time and not now, because a sun time does not repeat within 12 hours of the record.
          onSkipped(dueMs);
          if (only.length > 0) fire({ isChained: false, only });
        },
        catchUpOnOff: (device, dueMs) => devices.catchUpOnOff(device, dueMs, actor),
      }),
    );
  }
}
