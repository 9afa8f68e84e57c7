import { SingleTimer, type Unsubscribe, utcOffsetMs } from "@pi-controller/runtime";
import { DAY_MS, MINUTE_MS } from "@pi-controller/schema";
import { type ActionOf, DAY_SECONDS, followsSun, parseDayTime, type TriggerOf } from "../contract/index.ts";
import type { RulesComponents } from "../ports.ts";
import { lastDueTime, nextDueTime } from "./due-times.ts";
import { movesToCatchUp, type ShutterMove } from "./missed-moves.ts";

/** Timers follow the monotonic clock, so the wall clock is looked at again this often. */
const CHECK_EVERY_MS = 30_000;
/** A time that was missed by less than this, in a restart or a jump of the clock, still fires. */
const CATCH_UP_MS = 5 * 60_000;
/** As in cron: a clock that goes back by more than this was wrong, and its firings are forgotten. */
const CORRECTION_MS = 3 * 3_600_000;
const DAY_MINUTES = 24 * 60;
/** A time that was missed longer ago is forgotten. This covers a weekly rule. */
const LOOK_BACK_DAYS = 8;
/** A corrected location moves today's sunset, which must not make it due a second time. */
const SUN_REPEATS_AFTER_MS = 12 * 3_600_000;

type Components = Pick<RulesComponents, "clock" | "devices" | "location" | "now" | "onTimeCheck" | "trust">;
/** Called with every look at the wall clock. @returns when it has to be called next, in ms since 1970 */
type Follower = () => number;

export interface TimedRule {
  readonly name: string;
  readonly when: TriggerOf<"time">;
  /** When the rule was saved, and when it was last triggered: by this time, or by any of several triggers. Nothing up to those times is due. */
  doneUntilMs(): { readonly saved: number; readonly triggered?: number; readonly byAnyTrigger?: number };
  /** @param dueMs in ms since 1970 */
  fire(dueMs: number): void;
  /** The states that it leaves its outputs in. */
  readonly states: readonly (readonly [output: string, state: "on" | "off"])[];
  /** Makes up for switching an output off at a time that is too long ago to fire. @param dueMs in ms since 1970 */
  catchUpOnOff(output: string, dueMs: number): void;
  moves(): readonly ShutterMove[];
  /** Runs these actions of a time that is too long ago to fire. Even without any, that time is done, also after a restart. */
  catchUpOnMoves(actions: readonly ActionOf<"set">[], dueMs: number): void;
}

/** The local times at which one rule is due. */
class Timetable<Rule extends Pick<TimedRule, "doneUntilMs" | "when"> = TimedRule> {
  readonly rule: Rule;
  readonly #location: Components["location"];
  /** The latest time that was fired or missed in this run. */
  #handledMs = 0;
  /** Time zones are slow to compute, and the question is usually the same as last time. */
  #known: { readonly key: string; readonly nextMs: number } | undefined;

  constructor(rule: Rule, location: Components["location"]) {
    this.rule = rule;
    this.#location = location;
  }

  /** @returns the latest time that has passed since the last call, if any, and the next one */
  advance(nowMs: number): { readonly dueMs: number | undefined; readonly nextMs: number } {
    const { byAnyTrigger = 0, saved, triggered = 0 } = this.rule.doneUntilMs();
    const isCredible = (timeMs: number) => timeMs < nowMs + CORRECTION_MS;
    const pauseMs = followsSun(this.rule.when.at) ? SUN_REPEATS_AFTER_MS : 0;
    const done = [
      ...[saved, byAnyTrigger].filter(isCredible),
      ...[this.#handledMs, triggered].filter(isCredible).map((timeMs) => timeMs + pauseMs),
    ];
    const earliestMs = (Math.floor(nowMs / DAY_MS) - LOOK_BACK_DAYS) * DAY_MS;
    const nextMs = this.#after(Math.max(earliestMs, ...done));
    if (nextMs > nowMs) return { dueMs: undefined, nextMs };
    this.#handledMs = lastDueTime(this.rule.when, nowMs, this.#location()) ?? nextMs;
    return { dueMs: this.#handledMs, nextMs: this.#after(this.#handledMs) };
  }

  /** Its latest time since it was saved, whether that was fired or not; or 0. */
  latestMs(nowMs: number): number {
    const { saved } = this.rule.doneUntilMs();
    const unfired = { when: this.rule.when, doneUntilMs: () => ({ saved }) };
    return new Timetable(unfired, this.#location).advance(nowMs).dueMs ?? 0;
  }

  /** How much later than the rule's own time `dueMs` is on the local clock. Only a gap of daylight saving delays it. */
  delayMinutes(dueMs: number): number {
    const { at, everySeconds = DAY_SECONDS } = this.rule.when;
    if (followsSun(at) || everySeconds % DAY_SECONDS !== 0) return 0;
    return (this.#localMinutes(dueMs) - parseDayTime(at).minutes + DAY_MINUTES) % DAY_MINUTES;
  }

  #after(fromMs: number): number {
    const location = this.#location();
    const key = `${fromMs} ${this.rule.when.timeZone} ${location?.latitude} ${location?.longitude}`;
    if (this.#known?.key !== key)
      this.#known = { key, nextMs: nextDueTime(this.rule.when, fromMs, location) };
    return this.#known.nextMs;
  }

  #localMinutes(timeMs: number): number {
    const { timeZone } = this.rule.when;
    return Math.floor((timeMs + utcOffsetMs(timeMs, timeZone)) / MINUTE_MS) % DAY_MINUTES;
  }
}

/**
 * Fires a node's rules at their local times. A time that daylight saving skips is due at the end of the gap, and a repeated one
 * once. Rules that are due together fire in one turn of the event loop, in the order of their times and then of their names.
 */
export class TimeTriggers {
  readonly #components: Components;
  readonly #followers = new Set<Follower>();
  readonly #timetables = new Set<Timetable>();
  readonly #timer: SingleTimer;
  #unobserve: Unsubscribe | undefined;

  constructor(components: Components) {
    this.#components = components;
    this.#timer = new SingleTimer(components.clock, () => this.check());
  }

  get problem(): string | undefined {
    const isSet = this.#components.trust.clock.isKnown();
    return isSet ? undefined : "The node's clock is not set. The rule waits until it is";
  }

  add(rule: TimedRule): Unsubscribe {
    return this.#join(this.#timetables, new Timetable(rule, this.#components.location));
  }

  /** Wakes a rule at the edges of its time windows, and after a jump of the clock. */
  follow(follower: Follower): Unsubscribe {
    return this.#join(this.#followers, follower);
  }

  get #isIdle(): boolean {
    return this.#timetables.size + this.#followers.size === 0;
  }

  #join<Member>(members: Set<Member>, member: Member): Unsubscribe {
    members.add(member);
    this.#unobserve ??= this.#components.trust.clock.observe(() => this.check());
    this.#timer.set(0);
    return () => {
      members.delete(member);
      if (!this.#isIdle) return;
      this.#timer.cancel();
      this.#unobserve?.();
      this.#unobserve = undefined;
    };
  }

  /** Handles whatever is due now. */
  check(): void {
    if (this.#isIdle) return;
    this.#components.onTimeCheck?.();
    // Windows go first, so that a trigger at the edge of one finds it up to date.
    const edges = Array.from(this.#followers, (follower) => follower());
    const nowMs = this.#components.now();
    const timetables = this.problem === undefined ? [...this.#timetables] : [];
    const times = timetables.map((timetable) => ({ timetable, ...timetable.advance(nowMs) }));
    const nextMs = Math.min(...edges, ...times.map((each) => each.nextMs));
    this.#timer.set(Math.max(0, Math.min(CHECK_EVERY_MS, nextMs - nowMs)));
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
    const isMissed = ({ dueMs }: { readonly dueMs: number }) => nowMs - dueMs >= CATCH_UP_MS;
    // A valve that missed its time to close would otherwise stay open for a day. The last state of each output counts.
    const missed = due
      .filter(isMissed)
      .flatMap(({ dueMs, rule }) =>
        rule.states.map(([output, state]) => [output, { dueMs, rule, state }] as const),
      );
    for (const [output, { dueMs, rule, state }] of new Map(missed))
      if (state === "off") rule.catchUpOnOff(output, dueMs);
    this.#catchUpOnMoves(due.filter(isMissed), nowMs);
    for (const each of due) if (!isMissed(each)) each.rule.fire(each.dueMs);
  }

  #catchUpOnMoves(
    missed: readonly { readonly dueMs: number; readonly rule: TimedRule }[],
    nowMs: number,
  ): void {
    const late = missed.filter(({ rule }) => rule.moves().length > 0);
    if (late.length === 0) return;
    const all = [...this.#timetables]
      .filter(({ rule }) => rule.moves().length > 0)
      .map((each) => ({ dueMs: each.latestMs(nowMs), moves: each.rule.moves() }));
    // All are decided first, because each move counts as a later command.
    const plans = late.map(({ dueMs, rule }) => ({
      dueMs,
      rule,
      actions: movesToCatchUp(this.#components, { dueMs, moves: rule.moves() }, all),
    }));
    for (const { actions, dueMs, rule } of plans) rule.catchUpOnMoves(actions, dueMs);
  }
}
