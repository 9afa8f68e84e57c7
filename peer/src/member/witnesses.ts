import type { Unsubscribe } from "@pi-controller/runtime";
import type { MembershipState, NodeId } from "@pi-controller/schema";
import type { Witness } from "@pi-controller/trust";

export interface WitnessFacts {
  readonly self: NodeId;
  readonly members: Iterable<NodeId>;
  /** Peers that this one has a connection to. */
  readonly connected: readonly NodeId[];
  readonly stateOf: (node: NodeId) => MembershipState | undefined;
  /** The API URLs that a member last announced. */
  readonly apiUrlsOf: (node: NodeId) => readonly string[];
  /** APIs of the peers that this one was told to join. */
  readonly joinOrigins: readonly string[];
}

/**
 * Selects the unreachable members that a peer asks whether it was revoked. In a large mesh it is connected to only some
 * members. The rest count as reachable while membership reports them alive, unless the peer has no connection left
 * through which that could be updated.
 */
export function witnessesOf(facts: WitnessFacts): readonly Witness[] {
  const { apiUrlsOf, joinOrigins, members, self, stateOf } = facts;
  const connected = new Set(facts.connected);
  const isAlone = connected.size === 0;
  const lost = [...members].filter(
    (node) => node !== self && !connected.has(node) && (isAlone || stateOf(node) !== "alive"),
  );
  const witnesses = lost.map((node) => ({ id: node, origins: apiUrlsOf(node) }));
  // Their addresses may have changed while this node was off, so it also tries the configured join addresses.
  if (!isAlone || lost.length === 0) return witnesses;
  return [...witnesses, ...joinOrigins.map((origin) => ({ id: origin, origins: [origin] }))];
}

interface Observable {
  observe(listener: () => void): Unsubscribe;
}

/** Subscribes to everything that can change who is a witness. */
export function observeWitnesses(
  { membership, network, trust }: Readonly<Record<"membership" | "network" | "trust", Observable>>,
  listener: () => void,
): Unsubscribe {
  const subscriptions = [membership, network, trust].map((source) => source.observe(listener));
  return () => {
    for (const unsubscribe of subscriptions) unsubscribe();
  };
}
