// A job's progress. A node keeps this for each job that it runs. For an "anywhere" job it is also the note on the job's
// lock, which is how the next holder knows what has run.
import { nodeIdSchema, parseJson } from "@pi-controller/schema";
import * as z from "zod";
import { runStateSchema } from "../contract/views.ts";
import { timeMsSchema } from "./definition.ts";

/** A slot is one piece of work: 0 for a one-off job, a scheduled time, or a service's revision. */
export const attemptShape = {
  slot: timeMsSchema,
  attempt: z.int().positive(),
  /** Failed attempts before this one, which count against the retries and lengthen the delay. */
  failures: z.int().nonnegative(),
};

/** Identifies a run among those of one job on one node. */
export const runKeySchema = z.object({ slot: attemptShape.slot, attempt: attemptShape.attempt });
export type RunKey = z.infer<typeof runKeySchema>;

const PHASES = ["pending", "started", "stopped", "done"] as const;

const latestSchema = z.object({
  ...attemptShape,
  node: nodeIdSchema,
  /** `stopped`: a service's run was ended on purpose, and another may follow. `done`: the slot needs no further attempt. */
  phase: z.enum(PHASES),
  outcome: z
    .object({ state: runStateSchema.exclude(["waiting", "running"]), exitCode: z.int().nullable() })
    .optional(),
});
export type LatestAttempt = z.infer<typeof latestSchema>;
export type Attempt = Pick<LatestAttempt, keyof typeof attemptShape>;

export const progressSchema = z.object({
  /** The highest revision of the job that has been acted on. */
  revision: timeMsSchema,
  /** Every scheduled time up to this one has been started or recorded as skipped. */
  cursorMs: timeMsSchema,
  latest: latestSchema.optional(),
});
export type Progress = z.infer<typeof progressSchema>;

export const NO_PROGRESS: Progress = { revision: 0, cursorMs: 0 };

/** Merges two progress records. Commutative and idempotent, so messages may be reordered or repeated. */
export function mergeProgress(one: Progress, other: Progress): Progress {
  const latest = isLater(other.latest, one.latest) ? other.latest : one.latest;
  return {
    revision: Math.max(one.revision, other.revision),
    cursorMs: Math.max(one.cursorMs, other.cursorMs),
    ...(latest && { latest }),
  };
}

/** The attempt that is under way, or that its node has left unfinished. */
export function unfinishedAttempt({ latest }: Progress): LatestAttempt | undefined {
  return latest !== undefined && isUnfinished(latest) ? latest : undefined;
}

export function isUnfinished({ phase }: LatestAttempt): boolean {
  return phase === "pending" || phase === "started";
}

/** Closes an unfinished attempt for good. Its real result still outranks this, should it turn up. */
export function givenUp(attempt: LatestAttempt): LatestAttempt {
  return { ...attempt, phase: "done", outcome: { state: "lost", exitCode: null } };
}

/** Whether another node has moved on from an attempt, so that its result no longer counts. */
export function isOvertaken(own: LatestAttempt, { latest }: Progress): boolean {
  if (latest === undefined || latest.slot < own.slot) return false;
  return latest.slot > own.slot || (latest.node !== own.node && latest.attempt >= own.attempt);
}

export function parseNote(note: string | null | undefined): Progress {
  return progressSchema.safeParse(parseJson(note ?? "")).data ?? NO_PROGRESS;
}

function isLater(one: LatestAttempt | undefined, other: LatestAttempt | undefined): boolean {
  if (one === undefined || other === undefined) return other === undefined;
  const others = rankOf(other);
  const differences = rankOf(one).map((value, index) => value - (others[index] ?? 0));
  return (differences.find((difference) => difference !== 0) ?? 0) > 0;
}

/** A result outranks any attempt at the same slot, and a real one outranks giving up. */
function rankOf({ attempt, outcome, phase, slot }: LatestAttempt): number[] {
  const finality = phase !== "done" ? 0 : outcome?.state === "lost" ? 1 : 2;
  return [slot, finality, attempt, PHASES.indexOf(phase)];
}
