import type { Documents } from "@pi-controller/document";
import { announcedCapabilities, type NodeId, ownCapabilities } from "@pi-controller/schema";
import { announcementsCollection } from "./collections.ts";

/**
 * Looks up nodes' capabilities in their announcements. Nothing is cached, because a node that goes back to an earlier release
 * replaces its announcement. This node's own may still be that of the release that ran before.
 */
export function capabilityLookup(
  documents: Pick<Documents, "mesh">,
  self: NodeId,
): (node: NodeId) => readonly string[] | undefined {
  return (node) => {
    if (node === self) return ownCapabilities;
    const announcement = documents.mesh.collection(announcementsCollection).get(node);
    return announcement && announcedCapabilities(announcement);
  };
}
