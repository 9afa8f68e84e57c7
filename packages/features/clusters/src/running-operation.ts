import type { Operations, OperationView } from "@pi-controller/operations";

/** The operation that is changing a cluster or undoing its changes, if any. */
export function runningOperation(
  operations: Pick<Operations, "list">,
  cluster: string,
): OperationView | undefined {
  return (["running", "undoing"] as const)
    .flatMap((state) => operations.list({ subject: cluster, state, limit: 10 }).items)
    .find(({ subject }) => subject.type === "cluster");
}
