import { SingleTimer, type Unsubscribe } from "@pi-controller/runtime";
import { Cron } from "croner";
import { type TriggerOf, weekdays } from "../contract/index.ts";
import type { RulesContext } from "../ports.ts";

/** Timers follow the monotonic clock, so the wall clock is looked at again this often. */
const CHECK_EVERY_MS = 30_000;
/** A time that was missed by less than this, in a restart or a jump of the clock, still fires. */
const CATCH_UP_MS = 5 * 60_000;
/** As in cron: a clock that goes back by more than this was wrong, and what it fired is forgotten. */
const CORRECTION_MS = 3 * 3_600_000;
const DAY_MINUTES = 24 * 60;
const DAY_MS = DAY_MINUTES * 60_000;
/** Every rule is due at least once in this time. */
const LOOK_BACK_DAYS = 8;

export interface TimedRule {
  readonly name: string;
  readonly when: TriggerOf<"time">;
  /** When the rule was saved, and when it last fired. Nothing up to those times is due. */
  doneUntilMs(): readonly number[];
  fire(): void;
  /** Its latest time has passed too long ago to fire. @param dueMs in ms since 1970 */
  miss(dueMs: number): void;
}

/** The local times at which one rule is due. */
class Timetable {
  readonly rule: TimedRule;
  readonly #cron: Cron;
  /** The latest time that was fired or missed in this run. */
  #handledMs = 0;
  /** Time zones are slow to compute, and the question is usually the same as last time. */
  #known: { readonly fromMs: number; readonly nextMs: number } | undefined;

  constructor(rule: TimedRule) {
    const { at, days = [...weekdays], timeZone } = rule.when;
    const [hour, minute] = at.split(":").map(Number);
    const pattern = `${minute} ${hour} * * ${days.map((day) => (weekdays.indexOf(day) + 1) % 7).join()}`;
    this.rule = rule;
    this.#cron = new Cron(pattern, { timezone: timeZone, fixedTimeRule: "no-wildcard" });
  }

  /** @returns the latest time that has passed since the last call, if any, and the next one */
  advance(nowMs: number): { readonly dueMs: number | undefined; readonly nextMs: number } {
    const done = [this.#handledMs, ...this.rule.doneUntilMs()].filter(
      (timeMs) => timeMs < nowMs + CORRECTION_MS,
    );
    const earliestMs = (Math.floor(nowMs / DAY_MS) - LOOK_BACK_DAYS) * DAY_MS;
    let dueMs: number | undefined;
    let nextMs = this.#after(Math.max(earliestMs, ...done));
    for (; nextMs <= nowMs; nextMs = this.#after(nextMs)) dueMs = nextMs;
    if (dueMs !== undefined) this.#handledMs = dueMs;
    return { dueMs, nextMs };
  }

  /** How much later than the rule's own time `dueMs` is on the local clock. Only a gap of daylight saving delays it. */
  delayMinutes(dueMs: number): number {
    const { at, timeZone } = this.rule.when;
    const local = new Date(dueMs).toLocaleTimeString("en-GB", { timeZone, timeStyle: "short" });
    return (minutesOf(local) - minutesOf(at) + DAY_MINUTES) % DAY_MINUTES;
  }

  #after(fromMs: number): number {
    if (this.#known?.fromMs !== fromMs)
      this.#known = { fromMs, nextMs: this.#cron.nextRun(new Date(fromMs))?.getTime() ?? Infinity };
    return this.#known.nextMs;
  }
}

/**
 * Fires a node's rules at their local times. A time that daylight saving skips is due at the end of the gap, and a repeated one
 * once. Rules that are due together fire in one turn of the event loop, in the order of their times and then of their names.
 */
export class TimeTriggers {
  readonly #components: Pick<RulesContext, "clock" | "now" | "trust">;
  readonly #timetables = new Set<Timetable>();
  readonly #timer: SingleTimer;

  constructor(components: Pick<RulesContext, "clock" | "now" | "trust">) {
    this.#components = components;
    this.#timer = new SingleTimer(components.clock, () => this.check());
  }

  get problem(): string | undefined {
    const isSet = this.#components.trust.clock.status().basis !== "unknown";
    return isSet ? undefined : "The node does not know the time. The rule waits until its clock is set";
  }

  add(rule: TimedRule): Unsubscribe {
    const timetable = new Timetable(rule);
    this.#timetables.add(timetable);
    this.#timer.set(0);
    return () => {
      this.#timetables.delete(timetable);
      if (this.#timetables.size === 0) this.#timer.cancel();
    };
  }

  /** Handles whatever is due now. */
  check(): void {
    if (this.#timetables.size === 0) return;
    const nowMs = this.#components.now();
    const timetables = this.problem === undefined ? [...this.#timetables] : [];
    const times = timetables.map((timetable) => ({ timetable, ...timetable.advance(nowMs) }));
    this.#timer.set(Math.min(CHECK_EVERY_MS, ...times.map(({ nextMs }) => nextMs - nowMs)));
    const due = times
      .flatMap(({ dueMs, timetable }) =>
        dueMs === undefined ? [] : { dueMs, delay: timetable.delayMinutes(dueMs), rule: timetable.rule },
      )
      .sort(
        (one, other) =>
          one.dueMs - other.dueMs ||
          other.delay - one.delay ||
          one.rule.name.localeCompare(other.rule.name, "en"),
      );
    for (const { dueMs, rule } of due) {
      if (nowMs - dueMs < CATCH_UP_MS) rule.fire();
      else rule.miss(dueMs);
    }
  }
}

/** @param time such as 07:30 */
function minutesOf(time: string): number {
  const [hour = 0, minute = 0] = time.split(":").map(Number);
  return hour * 60 + minute;
}
