import type { RunStep } from "./next-step.ts";
import type { Health } from "./unit-status.ts";

/** A revision whose image is still being imported can be `Degraded` for a moment. */
const DEGRADED_GRACE_MS = 15_000;
/** The pin of a pod that has gone is free only once its claim is deallocated, and the scheduler then backs off before it retries. */
const UNSCHEDULABLE_GRACE_MS = 60_000;

/** The leader's observations of a revision that has not passed yet, in monotonic ms. A new leader starts over. */
export interface Trial {
  readonly revisionId: string;
  readonly startedAtMs: number;
  /** The time since which it has been continuously available. */
  readonly availableSinceMs: number | undefined;
  /** When it was first degraded. A crash loop is not degraded all the time, so recovering does not reset this. */
  readonly degradedAtMs: number | undefined;
}

export type Verdict =
  | { readonly kind: "passed" }
  | { readonly kind: "failed"; readonly message: string }
  /** `againInMs` is undefined if only a change of health can bring a verdict. */
  | { readonly kind: "open"; readonly againInMs: number | undefined };

/** Adds an observation to a trial, or starts one. */
export function recordHealth(
  before: Trial | undefined,
  revisionId: string,
  { state }: Health,
  nowMs: number,
): Trial {
  const trial = before?.revisionId === revisionId ? before : undefined;
  return {
    revisionId,
    startedAtMs: trial?.startedAtMs ?? nowMs,
    availableSinceMs: state === "Available" ? (trial?.availableSinceMs ?? nowMs) : undefined,
    degradedAtMs: trial?.degradedAtMs ?? (state === "Degraded" ? nowMs : undefined),
  };
}

/** A revision that is not on trial passes as soon as it is available, and never fails. */
export function judge(
  trial: Trial,
  { isOnTrial, revision }: Pick<RunStep, "isOnTrial" | "revision">,
  health: Health,
  nowMs: number,
): Verdict {
  const { autoRollback, stableSeconds, timeoutSeconds } = revision.request.rollout;
  if (trial.availableSinceMs !== undefined) {
    const leftMs = trial.availableSinceMs + (isOnTrial ? stableSeconds * 1_000 : 0) - nowMs;
    return leftMs <= 0 ? { kind: "passed" } : { kind: "open", againInMs: leftMs };
  }
  if (!isOnTrial || !autoRollback) return { kind: "open", againInMs: undefined };
  const cause = health.message || health.reason || health.state;
  const graceMs = health.reason === "Unschedulable" ? UNSCHEDULABLE_GRACE_MS : DEGRADED_GRACE_MS;
  const graceLeftMs =
    health.state === "Degraded" ? (trial.degradedAtMs ?? nowMs) + graceMs - nowMs : Number.POSITIVE_INFINITY;
  if (graceLeftMs <= 0) return { kind: "failed", message: cause };
  const timeLeftMs = trial.startedAtMs + timeoutSeconds * 1_000 - nowMs;
  if (timeLeftMs <= 0)
    return { kind: "failed", message: `not available after ${timeoutSeconds} s (${cause})` };
  return { kind: "open", againInMs: Math.min(graceLeftMs, timeLeftMs) };
}
