import type { Documents } from "@pi-controller/document";
import { type NodeUseCases, nodesCollection } from "@pi-controller/roster";
import { backgroundService, type Logger, type Service } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { Trust } from "@pi-controller/trust";

export interface ForgetRevokedComponents {
  readonly documents: Pick<Documents, "mesh">;
  readonly trust: Pick<Trust, "view" | "observe">;
  readonly nodes: Pick<NodeUseCases, "forget">;
  readonly logger: Logger;
}

/** Removes nodes that were revoked or have left from the roster. Every member does this, because any one may fail. */
export function forgetRevoked(
  { documents, logger, nodes, trust }: ForgetRevokedComponents,
  self: NodeId,
): Service {
  const entries = documents.mesh.collection(nodesCollection);
  const forget = () => {
    const { members, revocations } = trust.view;
    for (const { id, kind } of entries.all()) {
      // A node never removes itself, because it would register again while it runs. The others remove it.
      if (kind !== "peer" || id === self || members.has(id) || !revocations.has(id)) continue;
      nodes.forget(id, { correlationId: `revoked-${id.slice(-16)}` }).catch((error: unknown) => {
        logger.warn({ node: id, error }, "Could not remove a revoked node from the list of nodes");
      });
    }
  };
  return backgroundService("forget revoked", (subscriptions) => {
    // A node that has yet to hear of the revocation writes the entry back.
    subscriptions.add(trust.observe(forget), entries.observe(forget));
    forget();
  });
}
