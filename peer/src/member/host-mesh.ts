import type { HostMesh } from "@pi-controller/mesh";
import { announcementsCollection } from "@pi-controller/nodes";
import type { NodeId } from "@pi-controller/schema";
import type { MemberCore } from "./core.ts";

/** What this member knows of the others that could answer for the mesh's host name. */
export function hostMeshOf(
  { documents, membership }: Pick<MemberCore, "documents" | "membership">,
  self: NodeId,
): HostMesh {
  const stateOf = (node: NodeId) => membership.member(node)?.state ?? "unknown";
  const announcements = documents.mesh.collection(announcementsCollection);
  return {
    alive: () =>
      [...membership.members().keys()]
        // One that is suspected is still there as a rule, and goes on answering.
        .filter((node) => node !== self && ["alive", "suspect"].includes(stateOf(node)))
        .map((id) => ({ id, urls: announcements.get(id)?.apiUrls ?? [] })),
    knows: (node) => stateOf(node) !== "unknown",
    observe: (listener) => membership.observe(listener),
  };
}
