import type { OperationStepView, OperationView } from "@pi-controller/operations/contract";

/** How far one node has come in an operation. */
export interface NodeProgress {
  readonly node: string;
  readonly name: string;
  readonly done: number;
  readonly total: number;
  /** What stands for the node now: the step that failed, runs, or comes next; null when all are done. */
  readonly current: OperationStepView | null;
  /** Whether any of its steps was rolled back. */
  readonly isUndone: boolean;
}

/** The steps of an operation by node, in the order in which the nodes first have something to do. */
export function progressOfNodes({ steps }: Pick<OperationView, "steps">): readonly NodeProgress[] {
  const byNode = Map.groupBy(steps, ({ node }) => node);
  return [...byNode.entries()].map(([node, own]) => ({
    node,
    name: own[0]?.nodeName ?? node,
    done: own.filter(({ state }) => state === "done" || state === "undone").length,
    total: own.length,
    current:
      own.find(({ state }) => state === "failed") ??
      own.find(({ state }) => state === "running" || state === "undoing") ??
      own.find(({ state }) => state === "waiting") ??
      null,
    isUndone: own.some(({ state }) => state === "undone"),
  }));
}

/** For so long after its end an operation is still shown: what went wrong longer than that it worked. */
const DONE_MS = 60_000;
const FAILED_MS = 3_600_000;

/**
 * Whether people still want to see an operation.
 *
 * @param endedAgoMs null while it runs
 * @param isUnhealthy whether its subject is unhealthy now, in which case an earlier success would mislead
 */
export function isWorthShowing(
  { state }: Pick<OperationView, "state">,
  endedAgoMs: number | null,
  isUnhealthy = false,
): boolean {
  if (state === "done" && isUnhealthy) return false;
  if (endedAgoMs === null) return true;
  return endedAgoMs < (state === "done" ? DONE_MS : FAILED_MS);
}
