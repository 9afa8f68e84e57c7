// What follows from the checks that nodes have reported: whose turn it is, and what users should know.
import { rendezvousOrder } from "@pi-controller/runtime";
import { DAY_MS, HOUR_MS, type NodeId, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

const OVERDUE_AFTER_DAYS = 7;
const OLD_AFTER_DAYS = 180;

/** A node's latest check. */
export const checkSchema = z.object({
  /** The version of the setting. Checks under another one do not count. */
  setting: z.int(),
  /** How many key lists the node knew. */
  keyListCount: z.int(),
  triedAt: timestampSchema,
  succeededAt: timestampSchema.nullable(),
  failure: z
    .object({
      message: z.string().max(1_000),
      /** A description arrived, but was not accepted. */
      isRefusal: z.boolean(),
      /** An event has told of the failures since the last success. */
      isReported: z.boolean(),
    })
    .nullable(),
});
export type Check = z.infer<typeof checkSchema> & { readonly node: NodeId };
export type Failure = NonNullable<Check["failure"]> & { readonly node: NodeId };

export interface CheckHistory {
  readonly success: { readonly node: NodeId; readonly at: string } | undefined;
  /** Since that success: refusals first, and then the latest. */
  readonly failures: readonly Failure[];
}

/** Ignores times in the future, or a clock that was once wrong would put off all checks. */
export function historyOf(checks: readonly Check[], nowMs: number): CheckHistory {
  const isPast = (at: string) => Date.parse(at) <= nowMs + HOUR_MS;
  const [success] = checks
    .flatMap(({ node, succeededAt: at }) => (at !== null && isPast(at) ? [{ node, at }] : []))
    .toSorted((a, b) => Date.parse(b.at) - Date.parse(a.at));
  const sinceMs = success === undefined ? 0 : Date.parse(success.at);
  const failures = checks
    .filter(({ triedAt }) => isPast(triedAt) && Date.parse(triedAt) >= sinceMs)
    .toSorted((a, b) => Date.parse(b.triedAt) - Date.parse(a.triedAt))
    .flatMap(({ failure, node }) => (failure === null ? [] : [{ ...failure, node }]))
    .toSorted((a, b) => Number(b.isRefusal) - Number(a.isRefusal));
  return { success, failures };
}

export function isCheckDue({ success }: CheckHistory, nowMs: number): boolean {
  return success === undefined || nowMs - Date.parse(success.at) >= DAY_MS;
}

/** The order in which nodes try: first the one that last reached the address. */
export function turnOrder({ success }: CheckHistory, alive: readonly NodeId[]): readonly NodeId[] {
  const isProven = (node: NodeId) => Number(node === success?.node);
  return rendezvousOrder("updates ", alive).toSorted((a, b) => isProven(b) - isProven(a));
}

/** @returns a warning if checks have failed for so long that a release may have been missed */
export function overdueWarning(
  { success }: CheckHistory,
  enabledAt: string,
  nowMs: number,
): string | undefined {
  const days = daysSince(success?.at ?? enabledAt, nowMs);
  return days < OVERDUE_AFTER_DAYS ? undefined : `No check for updates has succeeded for ${days} days`;
}

/** A signature does not show that a release is still the latest. @returns a warning if it is suspiciously old */
export function ageWarning(publishedAt: string, nowMs: number): string | undefined {
  const days = daysSince(publishedAt, nowMs);
  if (days < OLD_AFTER_DAYS) return undefined;
  return `The latest release at this address is ${days} days old. Check that the address is still in use`;
}

function daysSince(at: string, nowMs: number): number {
  return Math.floor((nowMs - Date.parse(at)) / DAY_MS);
}
