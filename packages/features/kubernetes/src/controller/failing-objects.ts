import { nodeProblemKey } from "@pi-controller/feature/problems";
import type { Failure } from "@pi-controller/kube/failures";
import type { ClusterNode } from "../ports.ts";
import type { TrackedClaim } from "./tracked-claim.ts";

const NO_RESPONSE =
  "The device did not respond. Check its wiring and address, then change the spec (renewTime) to probe it again";

/** The objects whose status says that they do not work. @param nodes the cluster's nodes, including offline ones */
export function failingObjects(entries: readonly TrackedClaim[], nodes: readonly ClusterNode[]): Failure[] {
  return entries.flatMap((entry) => {
    const reason = failureReason(entry);
    if (reason === undefined) return [];
    const { name, namespace } = entry.claim.object.metadata;
    // An object without a node may be waiting for the one that it selects.
    const wanted = entry.node ?? entry.claim.spec.nodeSelector?.["kubernetes.io/hostname"];
    const causes = nodes
      .filter(({ kubeName }) => kubeName === wanted)
      .map(({ node }) => nodeProblemKey(node));
    return [{ kind: entry.claim.kind, namespace, name, reason, causes }];
  });
}

function failureReason(entry: TrackedClaim): string | undefined {
  const ready = entry.condition("Ready");
  // A pin that was released is requested again within a minute.
  if (entry.deletedAtMs !== undefined || ready === undefined || ready.reason === "Released") return undefined;
  if (ready.status !== "True") return ready.message;
  return entry.claim.object.status?.connected === false ? NO_RESPONSE : undefined;
}
