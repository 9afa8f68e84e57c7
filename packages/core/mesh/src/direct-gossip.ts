import { Emitter, type Logger, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { FULL_MESH_SIZE } from "./connector/neighbours.ts";
import { type Gossip, type GossipMessage, MAX_GOSSIP_BYTES, type Network } from "./network.ts";

interface Components {
  readonly network: Network;
  readonly gossip: Gossip;
  readonly logger: Logger;
  /** The ids of all live members; may include this peer. */
  readonly alive: () => Iterable<NodeId>;
}

/** A periodic message is stale after this time. */
const TIMEOUT_MS = 5_000;
const NOTHING = new Uint8Array();

/**
 * Gossip for messages that every peer sends periodically. While this peer is connected to all others, it sends to each
 * directly, which costs an eighth of gossip's traffic. Otherwise, and in a large mesh, it gossips. Each message takes only
 * one of the two ways, so it still arrives at most once.
 */
export function directGossip({ network, gossip, logger, alive }: Components): Gossip {
  return { publish, subscribe };

  async function publish(topic: string, payload: Uint8Array): Promise<readonly NodeId[]> {
    if (payload.byteLength > MAX_GOSSIP_BYTES) {
      throw new MeshError(
        "RESOURCE_EXHAUSTED",
        `A message of ${payload.byteLength} bytes is too large for gossip`,
      );
    }
    const audience = everybody();
    if (audience === undefined) return gossip.publish(topic, payload);
    for (const peer of audience) {
      network.request(peer, methodOf(topic), payload, { timeoutMs: TIMEOUT_MS }).catch(() => {
        // Gossip promises no delivery either, and membership notices a peer that does not answer.
      });
    }
    return [...audience];
  }

  function subscribe(topic: string, listener: (message: GossipMessage) => void): Unsubscribe {
    const heard = new Emitter<GossipMessage>((error) =>
      logger.error({ error, topic }, "A gossip listener failed"),
    );
    const subscriptions = new Subscriptions();
    subscriptions.add(
      heard.on(listener),
      gossip.subscribe(topic, listener),
      network.handle(methodOf(topic), async ({ from, payload }) => {
        heard.emit({ from, payload });
        return NOTHING;
      }),
    );
    return () => subscriptions.end();
  }

  /** All other live members, or undefined unless this peer is connected to every one of them. */
  function everybody(): ReadonlySet<NodeId> | undefined {
    const connected = new Set(network.status().connections.map(({ peer }) => peer));
    const others = new Set<NodeId>();
    for (const id of alive()) {
      if (id === network.self) continue;
      if (!connected.has(id) || others.size >= FULL_MESH_SIZE - 1) return undefined;
      others.add(id);
    }
    return others;
  }
}

function methodOf(topic: string): string {
  return `gossip.${topic}`;
}
