import type { Documents } from "@pi-controller/document";
import type { OwnedObject } from "@pi-controller/feature";
import type { MeshNodes, Procedures } from "@pi-controller/procedures";
import { reservationsIn } from "./collections.ts";
import { pinOwner } from "./mesh/owner-procedures.ts";

interface Components {
  readonly calls: Pick<Procedures, "call">;
  readonly documents: Pick<Documents, "node">;
  readonly nodes: Pick<MeshNodes, "all" | "nameOf">;
}

/** A user's granted reservations. Those of jobs are left out, because they end with their runs. */
export function reservationsOwnedBy({ calls, documents, nodes }: Components, userId: string): OwnedObject[] {
  return nodes.all().flatMap((node) =>
    reservationsIn(documents.node(node), node)
      .filter(({ holder, onlyInBoot }) => holder.userId === userId && onlyInBoot === undefined)
      .flatMap(({ credentialId, id, namespace, resource, token, ttlMs }): OwnedObject[] => {
        if (token === null) return [];
        return [
          {
            kind: "reservation",
            description: `Reservation of ${resource} on ${nodes.nameOf(node)}`,
            rights: [{ verb: "update", resource: "gpio", namespace, name: id }],
            credentialId,
            // A transfer would start the lease again.
            obstacle: ttlMs === null ? null : "it ends with its lease",
            async takeOver(call) {
              const transfer = { token, to: call.requester.userName, force: true };
              await calls.call(pinOwner.transfer, { node, id, transfer }, call);
            },
          },
        ];
      }),
  );
}
