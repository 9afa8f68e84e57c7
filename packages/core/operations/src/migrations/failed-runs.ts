import { hasSucceeded } from "../coordinator/decisions.ts";
import type { StoredOperation } from "../operation-store.ts";
import type { OperationRun, StepOutcome } from "../records.ts";

/** Release e8588053 recorded the whole operation as failed when a step had failed on a skipped node. */
export function correctedRun(
  { steps, tolerance }: Pick<StoredOperation["plan"], "steps" | "tolerance">,
  outcomes: ReadonlyMap<string, StepOutcome>,
  run: OperationRun,
): OperationRun {
  const { end, leftOut } = run;
  if (tolerance !== undefined || end?.state !== "failed" || !hasSucceeded(steps, outcomes, new Set(leftOut)))
    return run;
  return { ...run, problem: null, end: { ...end, state: "done" } };
}
