// The mesh's knowledge of a job when this node asked at startup, and the consequences for its runs. Pure.
import type { JobDefinition } from "./definition.ts";
import { CLOCK_SKEW_MS } from "./due-work.ts";
import type { RunKey } from "./progress.ts";
import type { Ending } from "./runs.ts";

export interface Findings {
  /** The newest revision of the job. */
  readonly revision: number;
  /** Runs that other nodes have seen this node start, and of which it has no record: its card is an old copy. */
  readonly forgotten: readonly RunKey[];
}

export const NO_FINDINGS: Findings = { revision: 0, forgotten: [] };

export const RESTORED: Ending = {
  state: "lost",
  reason: "its node's SD card was restored from a copy, so it may already have run",
};

export const VOTERS_RESET: Ending = {
  state: "lost",
  reason: "it was due before the lock voters were reset, so it may already have run",
};

/**
 * @param job the revision for which the run was created
 * @returns how a waiting run ends if it must not start
 */
export function objectionTo(
  job: Pick<JobDefinition, "revision">,
  run: RunKey,
  { forgotten, revision }: Findings,
  nowMs: number,
): Ending | undefined {
  const isCovered = ({ attempt, slot }: RunKey): boolean =>
    slot > run.slot || (slot === run.slot && attempt >= run.attempt);
  if (credible(forgotten, nowMs).some(isCovered)) return RESTORED;
  if (revision > job.revision)
    return { state: "cancelled", reason: "the job was changed or cancelled while its node was down" };
  return undefined;
}

/**
 * Like `objectionTo`, for a node that knows only that its card is a copy. A service may start any number of times.
 *
 * @param run.isInherited whether an earlier process created the run
 * @param run.isAlone whether the mesh has no other node, so that the notes of locks are as old as the card
 * @param forgottenUntilMs 0 unless the card is a copy
 */
export function objectionAfterCopy(
  { spec, submittedAtMs, targets }: Pick<JobDefinition, "spec" | "submittedAtMs" | "targets">,
  { isAlone, isInherited }: { readonly isAlone: boolean; readonly isInherited: boolean },
  forgottenUntilMs: number,
): Ending | undefined {
  if (forgottenUntilMs === 0 || spec.service) return undefined;
  const isOnlyWitness = targets.length > 0 || (isAlone && spec.schedule === undefined);
  return isInherited || (isOnlyWitness && submittedAtMs <= forgottenUntilMs) ? RESTORED : undefined;
}

/** For a job that runs anywhere, whose start only the lost voters may have known. With retries, its owner accepts a repetition. */
export function objectionAfterReset(
  { spec, submittedAtMs }: Pick<JobDefinition, "spec" | "submittedAtMs">,
  { slot }: RunKey,
  resetAtMs: number,
  nowMs: number,
): Ending | undefined {
  if (spec.service || (spec.retries > 0 && spec.reschedule)) return undefined;
  // A reset in the future comes from a wrong clock, and would hold back every run.
  return Math.max(slot, submittedAtMs) < resetAtMs && resetAtMs <= nowMs ? VOTERS_RESET : undefined;
}

/** The latest scheduled time that this node has run and forgotten; 0 if there is none. */
export function forgottenCursorMs({ forgotten }: Findings, nowMs: number): number {
  return Math.max(0, ...credible(forgotten, nowMs).map(({ slot }) => slot));
}

/** A time in the future counts only once it has come, so that a wrong clock or a false claim cannot suspend a schedule. */
function credible(runs: readonly RunKey[], nowMs: number): RunKey[] {
  return runs.filter(({ slot }) => slot <= nowMs + CLOCK_SKEW_MS);
}
