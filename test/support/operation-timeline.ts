import type { OperationView } from "@pi-controller/operations";

/**
 * Says when each step of an operation ran.
 *
 * @param zeroMs the time from which the seconds are counted; by default the start of the first step
 */
export function timeline({ steps }: OperationView, zeroMs = Date.parse(steps[0]?.startedAt ?? "")): string {
  const at = (time: string | null) => ((Date.parse(time ?? "") - zeroMs) / 1_000).toFixed(1);
  return steps.map(({ id, startedAt, endedAt }) => `${id} ${at(startedAt)}-${at(endedAt)}`).join(", ");
}
