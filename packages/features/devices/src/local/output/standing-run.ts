import { isDeepStrictEqual } from "node:util";
import { resume } from "@pi-controller/device-model/snapshot";
import { SingleTimer, type Unsubscribe } from "@pi-controller/runtime";
import * as z from "zod";
import type { DeviceRecord } from "../../records.ts";
import type { DriverComponents } from "../driver.ts";
import type { DeviceProtection } from "../protection/device-protection.ts";
import { isOn } from "../signals.ts";
import { AT_TIME_LIMIT } from "./decision.ts";
import { type Intent, REPEAT_WITHIN_MS } from "./intent.ts";
import type { OutputPin } from "./output-pin.ts";

interface Components extends Pick<DriverComponents, "clock" | "saved" | "snapshots"> {
  readonly record: () => DeviceRecord;
  readonly intent: Intent;
  readonly pin: OutputPin;
  readonly protection: Pick<DeviceProtection, "isTripped" | "onTimeLimit">;
  readonly requestPass: () => void;
}

const noteSchema = z.object({
  /** The rules that keep the output on, and the most that it has used of its limit until the next note. */
  run: z.object({ rules: z.array(z.string()), usedMs: z.number() }).optional(),
  /** The rules that have run into the limit. */
  expired: z.array(z.string()),
});
type Note = z.infer<typeof noteSchema>;

const NOTHING: Note = { expired: [] };
/** A run is noted after each such part of its limit, so a short one costs no write. */
const STEPS = 6;
/** A boot takes about as long as a shorter limit. */
const MIN_COUNTED_LIMIT_MS = 60_000;

/**
 * A note on the card of how much of `maxOn` standing rules have used, so that an outage does not renew the limit. The outage itself does
 * not count, or a heater that was off for most of its limit would trip.
 */
export class StandingRun {
  readonly #components: Components;
  readonly #timer: SingleTimer;
  /** The part of the previous peer's note whose rules have yet to repeat their demands. */
  #inherited = NOTHING;
  #inheritedUntilMs = 0;
  #unobserve: Unsubscribe | undefined;

  constructor(components: Components) {
    this.#components = components;
    this.#timer = new SingleTimer(components.clock, components.requestPass);
  }

  /** Call it before the first pass of an output that the guard has not kept. */
  begin(): void {
    const { clock, pin, requestPass, snapshots } = this.#components;
    const stored = this.#stored;
    if (stored === undefined) return;
    this.#inherited = noteSchema.safeParse(stored.data).data ?? NOTHING;
    this.#inheritedUntilMs = clock.monotonic() + REPEAT_WITHIN_MS;
    if (this.#inherited.run === undefined) return;
    const snapshot = snapshots.open(stored);
    const endAfterLongOutage = (): void => {
      const { lengthMs } = snapshot.outage();
      if (lengthMs === undefined) return;
      this.#stopObserving();
      // The run may have gone on for one step after the note.
      const outage = {
        cause: "power-cut",
        lengthMs: lengthMs - this.#limitMs / STEPS,
        wasStopped: false,
      } as const;
      if (lengthMs === Infinity || resume(outage, "hazardous") === "continue") return;
      this.#inherited = { expired: this.#inherited.expired };
      pin.usedMs = 0;
      requestPass();
    };
    this.#unobserve = snapshot.observe(endAfterLongOutage);
    endAfterLongOutage();
  }

  /** Applies the previous peer's note to the demands that have come back. */
  beforePass(nowMs: number): void {
    if (this.#inherited === NOTHING) return;
    const { intent, pin, protection } = this.#components;
    const { expired, run } = nowMs < this.#inheritedUntilMs ? this.#inherited : NOTHING;
    const rules = this.#demands.map(({ rule }) => rule);
    intent.expireStanding(AT_TIME_LIMIT, expired);
    // A command has its own record of the limit.
    const isOver = isOn(pin.position) || intent.commands.current !== undefined;
    const goesOn = !isOver && run?.rules.some((rule) => rules.includes(rule)) === true;
    if (goesOn && run.usedMs < this.#limitMs) pin.usedMs = run.usedMs;
    else if (goesOn) {
      protection.onTimeLimit();
      if (!protection.isTripped) intent.expireStanding(AT_TIME_LIMIT);
    }
    const rest = {
      expired: expired.filter((rule) => !rules.includes(rule)),
      ...(run && !isOver && !goesOn && { run }),
    };
    this.#inherited = isDeepStrictEqual(rest, NOTHING) ? NOTHING : rest;
  }

  /** Call it after each pass, unless the output is stopped. */
  afterPass(nowMs: number): void {
    const { record, saved, snapshots } = this.#components;
    const stored = this.#stored;
    if (stored === undefined && this.#limitMs === Infinity) return;
    const { nextMs, run } = this.#runAt(nowMs);
    const dueMs = Math.min(nextMs, this.#inherited === NOTHING ? Infinity : this.#inheritedUntilMs);
    if (dueMs === Infinity) this.#timer.cancel();
    else this.#timer.set(Math.max(0, Math.ceil(dueMs - nowMs)));
    const expired = this.#demands.filter(({ isExpired }) => isExpired).map(({ rule }) => rule);
    const note = {
      ...this.#inherited,
      ...(run && { run }),
      expired: [...this.#inherited.expired, ...expired],
    };
    const wanted = this.#limitMs === Infinity ? NOTHING : note;
    if (isDeepStrictEqual(wanted, stored?.data ?? NOTHING)) return;
    const { id } = record();
    const { standingRun: _standingRun, ...others } = saved.get(id);
    saved.set(
      id,
      isDeepStrictEqual(wanted, NOTHING) ? others : { ...others, standingRun: snapshots.stamp(wanted) },
    );
    // A failed write is logged and retried.
    saved.flushSoon().catch(() => undefined);
  }

  stop(): void {
    this.#timer.cancel();
    this.#stopObserving();
  }

  /** @returns also when the note changes next */
  #runAt(nowMs: number): { readonly run?: Note["run"]; readonly nextMs: number } {
    const { position, usedMs: earlierMs } = this.#components.pin;
    const rules = this.#demands.filter(({ isExpired }) => !isExpired).map(({ rule }) => rule);
    const stepMs = this.#limitMs / STEPS;
    if (rules.length === 0 || stepMs === Infinity || this.#limitMs < MIN_COUNTED_LIMIT_MS)
      return { nextMs: Infinity };
    const usedMs = earlierMs + (isOn(position) ? nowMs - position.onSinceMs : 0);
    const steps = Math.ceil(usedMs / stepMs);
    const nextMs = isOn(position) ? nowMs + Math.max(steps, 1) * stepMs - usedMs + 1 : Infinity;
    return steps > 1 ? { run: { rules, usedMs: (this.#limitMs * steps) / STEPS }, nextMs } : { nextMs };
  }

  /** Infinite for a light, which a rule may switch all day, and which is not worth the writes. */
  get #limitMs(): number {
    const { class: use, maxOnSeconds = Infinity } = this.#components.record().settings;
    return use === "light" ? Infinity : maxOnSeconds * 1_000;
  }

  get #demands() {
    return this.#components.intent.snapshot().standing.filter(isOn);
  }

  get #stored() {
    const { record, saved } = this.#components;
    return saved.get(record().id).standingRun;
  }

  #stopObserving(): void {
    this.#unobserve?.();
    this.#unobserve = undefined;
  }
}
