import type { NodeId } from "@pi-controller/schema";

/** Up to this many members each peer is connected to all others. */
export const FULL_MESH_SIZE = 32;

/**
 * The members that a peer keeps connections to. In a large mesh these are the ones at distances 1, 2, 4, 8, ...
 * both ways around a ring of all ids: some 2 log2(n) connections a peer, and log2(n) hops at most between any
 * two. Ids are hashes of keys, so their order says nothing about where peers are.
 *
 * @param members with or without `self`; equal sets give relations that are symmetric, whatever their order
 */
export function neighbours(self: NodeId, members: readonly NodeId[]): ReadonlySet<NodeId> {
  const ring = ringOf(self, members);
  if (ring.length <= FULL_MESH_SIZE) return new Set(ring.filter((member) => member !== self));
  const position = ring.indexOf(self);
  const found = new Set<NodeId>();
  for (let distance = 1; distance <= ring.length / 2; distance *= 2) {
    found.add(ring[(position + distance) % ring.length] as NodeId);
    found.add(ring[(position - distance + ring.length) % ring.length] as NodeId);
  }
  return found;
}

/** The members just before and after a peer on the ring: the one that probes it, and the one that it probes. */
export function adjacentMembers(self: NodeId, members: readonly NodeId[]): ReadonlySet<NodeId> {
  const ring = ringOf(self, members);
  if (ring.length === 1) return new Set();
  const position = ring.indexOf(self);
  return new Set([ring.at(position - 1), ring[(position + 1) % ring.length]] as NodeId[]);
}

function ringOf(self: NodeId, members: readonly NodeId[]): NodeId[] {
  return [...new Set([...members, self])].sort();
}

interface OpenConnection {
  readonly peer: NodeId;
  /** Monotonic ms. */
  readonly connectedMs: number;
}

interface Limits {
  /** Limit on all connections. Only those to peers that are not neighbours are closed to meet it. */
  readonly maxConnections: number;
  /** How long a connection to a peer that is not a neighbour is kept, because it was opened for a reason. */
  readonly spareLifetimeMs: number;
}

/**
 * Chooses the connections to close. Neighbours stay, and so do peers that substitute for unreachable neighbours: when most
 * of a large mesh is switched off, the rest must stay connected.
 */
export function connectionsToTrim(
  connections: readonly OpenConnection[],
  neighbours: ReadonlySet<NodeId>,
  limits: Limits,
  nowMs: number,
): NodeId[] {
  const spare = connections.filter(({ peer }) => !neighbours.has(peer));
  const missing = neighbours.size - (connections.length - spare.length);
  const oldestFirst = spare.toSorted((a, b) => a.connectedMs - b.connectedMs);
  const surplus = oldestFirst.slice(Math.max(0, missing));
  const expired = surplus.filter(({ connectedMs }) => nowMs - connectedMs >= limits.spareLifetimeMs);
  const excess = Math.max(0, connections.length - limits.maxConnections - expired.length);
  const kept = oldestFirst.filter((connection) => !expired.includes(connection));
  return [...expired, ...kept.slice(0, excess)].map(({ peer }) => peer);
}
