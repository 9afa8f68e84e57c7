// What a schedule's overlap policy means for a run that competes with a triggered one. Pure.
import * as z from "zod";
import type { Schedule } from "../contract/spec.ts";
import { jobIdSchema } from "../contract/views.ts";
import { timeMsSchema } from "./definition.ts";
import type { Ending } from "./runs.ts";

/** Bounds the runs that a stuck button can pile up. */
export const MAX_QUEUED_RUNS = 10;

export const OVERLAPPED = { state: "skipped", reason: "the previous run had not finished" } as const;
const QUEUE_FULL = {
  state: "skipped",
  reason: `${MAX_QUEUED_RUNS} runs were already waiting`,
} as const;
export const REPLACED = { state: "cancelled", reason: "replaced by a newer run" } as const;

/** A run of a schedule, or of one of its triggered copies, that is under way or wants to start. */
export const claimSchema = z.object({
  job: jobIdSchema,
  /** Its scheduled time, or when it was triggered. */
  dueMs: timeMsSchema,
  /** Whether it has been allowed to start. */
  isGranted: z.boolean(),
});
export type Claim = z.infer<typeof claimSchema>;

/** The same order on every node. */
export function isEarlier(one: Claim, other: Claim): boolean {
  return one.dueMs === other.dueMs ? one.job < other.job : one.dueMs < other.dueMs;
}

/** @param rivals the claims of the schedule's other jobs. @returns how the run ends if it must not start at all */
export function overlapVerdict(
  overlap: Schedule["overlap"],
  own: Claim,
  rivals: readonly Claim[],
): Ending | "start" | "wait" {
  if (overlap === "allow") return "start";
  if (overlap === "replace" && rivals.some((rival) => isEarlier(own, rival))) return REPLACED;
  const ahead = rivals.filter((rival) => rival.isGranted || isEarlier(rival, own));
  if (ahead.length === 0) return "start";
  if (overlap === "skip" && ahead.some(({ isGranted }) => isGranted)) return OVERLAPPED;
  const waiting = new Set(ahead.filter(({ isGranted }) => !isGranted).map(({ job }) => job));
  return waiting.size >= MAX_QUEUED_RUNS ? QUEUE_FULL : "wait";
}

/** Whether a run gave way to another one, which is no failure. */
export function gaveWay({ reason }: Pick<Ending, "reason">): boolean {
  return [OVERLAPPED, QUEUE_FULL, REPLACED].some((ending) => ending.reason === reason);
}
