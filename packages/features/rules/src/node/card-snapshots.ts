// The part of a rule's snapshot that is saved in case of a power cut. Each change costs a write, so readings are left out.
import { MINUTE_MS } from "@pi-controller/schema";
import type { Action } from "../contract/index.ts";
import { endOf } from "../engine/effects.ts";
import { LONG_DURATION_MS, MIN_RESUMED_DURATION_MS } from "../engine/past.ts";
import { pausedBy } from "../engine/pauses.ts";
import { type Devices, firstStepsOf, switchedOffBy } from "../engine/sequence.ts";
import { type Duration, listOrNone, type RuleSnapshot } from "../engine/snapshot.ts";

/** The state needed after a boot. A time that has run out is left out, so that its end need not be written. */
export function withTimers(snapshot: RuleSnapshot, nowMs: number): RuleSnapshot {
  const { held, offDelay, pendingOff, progress, run, wasFalse } = snapshot;
  const isUnderWay = (progress?.next ?? progress?.paused) !== undefined || endOf(progress?.effects) > nowMs;
  return {
    ...conditionsOf(snapshot, (duration) => savedFromMs(duration) <= nowMs),
    held,
    offDelay: (offDelay?.due?.atMs ?? Infinity) > nowMs ? offDelay : undefined,
    pendingOff,
    progress: isUnderWay ? progress : undefined,
    run,
    wasFalse,
  };
}

/** The part of `withTimers` that a busy rule still saves. It resumes only pauses and long durations. */
export function withoutTimers(snapshot: RuleSnapshot): RuleSnapshot {
  const { progress, run } = snapshot;
  return {
    ...snapshot,
    ...conditionsOf(snapshot, ({ forMs }) => forMs >= LONG_DURATION_MS),
    offDelay: undefined,
    progress: progress?.paused && { ...progress, effects: undefined },
    run: run && { ...run, stage: 0, dueMs: undefined },
  };
}

/** A snapshot that is safe wherever the rule is. */
export function worstCaseOf(devices: Devices, actions: readonly Action[]): RuleSnapshot {
  const paused = listOrNone(pausedBy(devices, actions, "unknown").map(({ device }) => device));
  return {
    pendingOff: listOrNone(switchedOffBy(devices, actions.slice(firstStepsOf(actions).length))),
    progress: paused && { startedAtMs: Number.MAX_SAFE_INTEGER, paused },
  };
}

/** When `withTimers` next gains a duration, on the monotonic clock; or Infinity. */
export function nextDurationMs({ parts = [], triggers = [] }: RuleSnapshot, nowMs: number): number {
  const times = [...parts, ...triggers].flatMap(({ duration }) => (duration ? savedFromMs(duration) : []));
  return Math.min(...times.filter((atMs) => atMs > nowMs));
}

/** A state that ends within a sixth of its duration costs no write. */
function savedFromMs({ forMs, sinceMs }: Duration): number {
  return forMs < MIN_RESUMED_DURATION_MS ? Infinity : sinceMs + Math.min(forMs / 6, 10 * MINUTE_MS);
}

function conditionsOf(snapshot: RuleSnapshot, isSaved: (duration: Duration) => boolean): RuleSnapshot {
  const saved = (duration: Duration | undefined) => (duration && isSaved(duration) ? duration : undefined);
  const parts = snapshot.parts?.map(({ duration, hasHeld }) => ({ hasHeld, duration: saved(duration) }));
  const triggers = snapshot.triggers?.map(({ duration, settled }) => ({
    settled,
    duration: saved(duration),
  }));
  return {
    parts: parts?.some(({ duration, hasHeld }) => hasHeld === true || duration) ? parts : undefined,
    triggers: triggers?.some(({ duration, settled }) => settled ?? duration) ? triggers : undefined,
  };
}
