import type { ProblemView } from "@pi-controller/problems/contract";

/** More entries would push the devices off the screen. */
const MAX_SHOWN = 5;

/** The start of a list that is sorted by urgency. It includes every critical problem. */
export function mostUrgent<Entry extends Pick<ProblemView, "severity">>(entries: readonly Entry[]): Entry[] {
  return entries.filter(({ severity }, index) => index < MAX_SHOWN || severity === "critical");
}
