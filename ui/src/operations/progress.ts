import type { OperationStepView, OperationView } from "@pi-controller/operations/contract";

export const stateTexts: Readonly<Record<OperationView["state"], string>> = {
  planned: "Planned",
  running: "In progress",
  undoing: "Rolling back",
  done: "Done",
  failed: "Failed",
  cancelled: "Cancelled",
};

/** One node's progress in an operation. */
export interface NodeProgress {
  readonly node: string;
  readonly name: string;
  readonly done: number;
  readonly total: number;
  /** The step that failed, is running, or comes next; null once all are done. */
  readonly current: OperationStepView | null;
  /** Whether any of its steps was rolled back, and none says that its work stays. */
  readonly isUndone: boolean;
}

/** Groups an operation's steps by node, ordered by each node's first step. */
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
    isUndone:
      own.some(({ state }) => state === "undone") &&
      !own.some(({ message, state }) => state === "done" && message !== null),
  }));
}

/** How long an ended operation stays visible. Failures stay longer than successes. */
const DONE_MS = 60_000;
const FAILED_MS = 3_600_000;

/**
 * Whether an operation is running or recent enough to show.
 *
 * @param endedAgoMs null while it is running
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
