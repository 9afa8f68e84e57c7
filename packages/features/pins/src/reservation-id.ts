import { createHash } from "node:crypto";
import type { ReservationId } from "@pi-controller/hardware/schemas";
import type { NodeId } from "@pi-controller/schema";

const PREFIX_LENGTH = 8;
/** The cache of prefixes is cleared at this size. */
const MOST_REMEMBERED = 4_096;
/** A cache, because every request for another node's pin searches the prefixes of all nodes. */
const prefixes = new Map<NodeId, string>();

/** The prefix of a node's reservation ids: the first 8 hex digits of the SHA-256 of its id. */
export function ownerPrefix(nodeId: NodeId): string {
  const known = prefixes.get(nodeId);
  if (known !== undefined) return known;
  if (prefixes.size >= MOST_REMEMBERED) prefixes.clear();
  const prefix = createHash("sha256").update(nodeId).digest("hex").slice(0, PREFIX_LENGTH);
  prefixes.set(nodeId, prefix);
  return prefix;
}

/** @param ulid must be higher than those of this node's earlier reservations, because it orders the queue */
export function reservationIdOf(nodeId: NodeId, ulid: string): ReservationId {
  return `${ownerPrefix(nodeId)}-${ulid}`;
}

/** Whether a reservation id has a node's prefix. */
export function isIdOf(nodeId: NodeId, id: ReservationId): boolean {
  return id.startsWith(ownerPrefix(nodeId));
}

/** The nodes whose prefix matches a reservation id. Two nodes share a prefix in one of about 8,600 meshes of 1,000 nodes. */
export function ownersAmong(id: ReservationId, nodeIds: Iterable<NodeId>): readonly NodeId[] {
  const prefix = id.slice(0, PREFIX_LENGTH);
  return [...nodeIds].filter((nodeId) => ownerPrefix(nodeId) === prefix);
}
