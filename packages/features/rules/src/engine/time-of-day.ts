import { SingleTimer } from "@pi-controller/runtime";
import { Cron } from "croner";
import { type TriggerOf, weekdays } from "../contract/index.ts";
import type { RulesContext } from "../ports.ts";

/** Timers follow the monotonic clock, so the wall clock is looked at again this often. */
const CHECK_EVERY_MS = 30_000;
/** A time that was missed by less than this, in a restart or a jump of the clock, still fires. */
const CATCH_UP_MS = 5 * 60_000;
/** As in cron: a clock that goes back by more than this was wrong, and what it fired is forgotten. */
const CORRECTION_MS = 3 * 3_600_000;

interface TimeOfDayComponents extends Pick<RulesContext, "clock" | "now" | "trust"> {
  /** When the rule was saved, and when it last fired. Nothing up to those times is due. */
  readonly doneUntilMs: () => readonly number[];
  readonly fire: () => void;
}

/** Fires at a local time. When daylight saving skips that time it fires at the end of the gap, and when it repeats, once. */
export class TimeOfDay {
  readonly #components: TimeOfDayComponents;
  readonly #cron: Cron;
  readonly #timer: SingleTimer;

  constructor(components: TimeOfDayComponents, { at, days = [...weekdays], timeZone }: TriggerOf<"time">) {
    this.#components = components;
    const [hour, minute] = at.split(":").map(Number);
    const pattern = `${minute} ${hour} * * ${days.map((day) => (weekdays.indexOf(day) + 1) % 7).join()}`;
    this.#cron = new Cron(pattern, { timezone: timeZone, fixedTimeRule: "no-wildcard" });
    this.#timer = new SingleTimer(components.clock, () => this.#check());
  }

  get problem(): string | undefined {
    const isSet = this.#components.trust.clock.status().basis !== "unknown";
    return isSet ? undefined : "The node does not know the time. The rule waits until its clock is set";
  }

  start(): void {
    this.#timer.set(0);
  }

  stop(): void {
    this.#timer.cancel();
  }

  #check(): void {
    const waitMs = this.problem === undefined ? this.#untilDueMs() : CHECK_EVERY_MS;
    this.#timer.set(waitMs > 0 ? Math.min(waitMs, CHECK_EVERY_MS) : CHECK_EVERY_MS);
    if (waitMs <= 0) this.#components.fire();
  }

  #untilDueMs(): number {
    const nowMs = this.#components.now();
    const done = this.#components.doneUntilMs().filter((timeMs) => timeMs < nowMs + CORRECTION_MS);
    const due = this.#cron.nextRun(new Date(Math.max(nowMs - CATCH_UP_MS, ...done)));
    return due === null ? CHECK_EVERY_MS : due.getTime() - nowMs;
  }
}
