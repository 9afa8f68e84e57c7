import { rendezvousOrder } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";

/** Up to this many members each peer is connected to all others. */
export const FULL_MESH_SIZE = 32;

/** Each ring gives a peer two neighbours. With fewer, the loss of a third of the mesh could cut a peer off. */
const RINGS = 5;

/**
 * The members that a peer keeps connections to. In a large mesh these are the ones next to it on each of several rings, which
 * order all members differently (as in Rapid, Suresh et al. 2018). So a peer has at most ten connections, any two peers are a few
 * hops apart, and a join or a departure changes only the connections of its own neighbours.
 *
 * @param members with or without `self`; equal sets give relations that are symmetric, whatever their order
 */
export function neighbours(self: NodeId, members: readonly NodeId[]): ReadonlySet<NodeId> {
  const ring = ringOf(self, members);
  if (ring.length <= FULL_MESH_SIZE) return new Set(ring.filter((member) => member !== self));
  const shuffled = Array.from({ length: RINGS - 1 }, (_, index) => rendezvousOrder(`ring ${index} `, ring));
  return new Set([ring, ...shuffled].flatMap((each) => nextTo(self, each)));
}

/** The members just before and after a peer on the ring of ids: the one that probes it, and the one that it probes. */
export function adjacentMembers(self: NodeId, members: readonly NodeId[]): ReadonlySet<NodeId> {
  const ring = ringOf(self, members);
  return new Set(ring.length === 1 ? [] : nextTo(self, ring));
}

function ringOf(self: NodeId, members: readonly NodeId[]): NodeId[] {
  return [...new Set([...members, self])].sort();
}

function nextTo(self: NodeId, ring: readonly NodeId[]): NodeId[] {
  const position = ring.indexOf(self);
  return [ring.at(position - 1), ring[(position + 1) % ring.length]] as NodeId[];
}

interface OpenConnection {
  readonly peer: NodeId;
  /** When it was opened or last used, in monotonic ms. */
  readonly usedMs: number;
}

interface Limits {
  /** Limit on all connections. Only those to peers that are not neighbours are closed to meet it. */
  readonly maxConnections: number;
  /** How long a connection to a peer that is not a neighbour is kept after its last use. */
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
  const oldestFirst = spare.toSorted((a, b) => a.usedMs - b.usedMs);
  const surplus = oldestFirst.slice(Math.max(0, missing));
  const expired = surplus.filter(({ usedMs }) => nowMs - usedMs >= limits.spareLifetimeMs);
  const excess = Math.max(0, connections.length - limits.maxConnections - expired.length);
  const kept = oldestFirst.filter((connection) => !expired.includes(connection));
  return [...expired, ...kept.slice(0, excess)].map(({ peer }) => peer);
}
