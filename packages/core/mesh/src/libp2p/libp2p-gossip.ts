import { type GossipSub, type Message, TopicValidatorResult } from "@libp2p/gossipsub";
import type { Connection, IdentifyResult, PeerId } from "@libp2p/interface";
import { type Clock, Emitter, type Logger } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { AddressBook } from "../address-book.ts";
import type { ConnectionGater } from "../gating/ports.ts";
import { type Gossip, type GossipMessage, MAX_GOSSIP_BYTES } from "../network.ts";
import { type Node, protocolPrefix } from "./create-node.ts";
import { withoutPeerId } from "./dial-plan.ts";
import type { PeerLink } from "./peer-link.ts";

export interface Libp2pGossip extends Gossip {
  topics(): readonly string[];
  /** Takes up its work on a node that has started. */
  attach(gossipsub: GossipSub): void;
  detach(): void;
}

/** Gossip over gossipsub, on topics that belong to this mesh alone. */
export function libp2pGossip(
  { gater, logger }: { readonly gater: ConnectionGater; readonly logger: Logger },
  self: NodeId,
  meshName: string,
): Libp2pGossip {
  const prefix = `/${protocolPrefix(meshName)}/`;
  const topics = new Map<string, Emitter<GossipMessage>>();
  let attached: GossipSub | undefined;
  return {
    topics: () => [...topics.keys()].sort(),
    attach(gossipsub) {
      attached = gossipsub;
      gossipsub.addEventListener("message", ({ detail }) => onMessage(detail));
      for (const topic of topics.keys()) listenTo(topic);
    },
    detach() {
      attached = undefined;
    },
    async publish(topic, payload) {
      if (payload.byteLength > MAX_GOSSIP_BYTES) {
        throw new MeshError(
          "RESOURCE_EXHAUSTED",
          `${payload.byteLength} bytes of ${topic} are more than the ${MAX_GOSSIP_BYTES} that can be gossiped`,
        );
      }
      const result = await attached?.publish(prefix + topic, payload);
      return result?.recipients.map((peer) => peer.toString()) ?? [];
    },
    subscribe: (topic, listener) => (topics.get(topic) ?? join(topic)).on(listener),
  };

  /** A topic once joined is kept: who listens changes, what a program listens to does not. */
  function join(topic: string): Emitter<GossipMessage> {
    const emitter = new Emitter<GossipMessage>((error) =>
      logger.error({ topic, error }, "A listener of gossip failed"),
    );
    topics.set(topic, emitter);
    listenTo(topic);
    return emitter;
  }

  function listenTo(topic: string): void {
    attached?.topicValidators.set(prefix + topic, judge);
    attached?.subscribe(prefix + topic);
  }

  /**
   * What is not accepted is neither delivered nor passed on. It is ignored, not rejected: the relaying peer may
   * only not know yet that its author is no longer allowed, and must not be punished for that.
   */
  function judge(source: PeerId, message: Message): TopicValidatorResult {
    const allowed =
      message.type === "signed" && gater.allows(source.toString()) && gater.allows(message.from.toString());
    return allowed ? TopicValidatorResult.Accept : TopicValidatorResult.Ignore;
  }

  function onMessage(message: Message): void {
    if (message.type !== "signed" || !message.topic.startsWith(prefix)) return;
    const from = message.from.toString();
    if (from === self || message.data.byteLength > MAX_GOSSIP_BYTES) return;
    topics.get(message.topic.slice(prefix.length))?.emit({ from, payload: message.data });
  }
}

/** A busy machine closes a stream later than it was told to. */
const MEND_AGAIN_MS = [1_000, 2_500, 5_000, 10_000];

interface Components {
  readonly addressBook: AddressBook;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly node: Node;
}

/**
 * Brings gossipsub to peers that have been introduced: it takes a peer up when libp2p's identify has found that
 * the peer speaks it, so identify is run here, when its connection is ready. Does nothing on a node without gossip.
 */
export class GossipOverlay {
  readonly #components: Components;

  constructor(components: Components) {
    this.#components = components;
    components.node.addEventListener("peer:identify", ({ detail }) => this.#onIdentify(detail));
  }

  /** Takes up gossip on a connection that is ready. */
  join(link: PeerLink): void {
    this.#components.node.services.identify?.identify(link.connection).catch((error: unknown) => {
      this.#components.logger.debug({ peer: link.peer, error }, "Gossip with a peer could not be taken up");
    });
  }

  /**
   * gossipsub opens its stream once, after identify; when that closes while another connection to the peer
   * stays, it never opens a second one. Another identify makes it do so.
   */
  mend(link: PeerLink): void {
    if (link.open && !hasGossipStream(link.connection)) this.join(link);
  }

  /** Mends what the closing of a second connection to the same peer leaves behind. */
  mendAfterDuplicate(kept: PeerLink): void {
    this.mend(kept);
    // Its stream may only be about to close with the other connection: look again.
    for (const delayMs of MEND_AGAIN_MS) this.#components.clock.setTimer(() => this.mend(kept), delayMs);
  }

  /** What a peer says of its own addresses is a claim; it costs no more than dials that fail. */
  #onIdentify({ peerId, listenAddrs }: IdentifyResult): void {
    const addresses = listenAddrs.map((address) => withoutPeerId(address.toString()));
    this.#components.addressBook.add(peerId.toString(), addresses);
  }
}

function hasGossipStream(connection: Connection): boolean {
  return connection.streams.some(
    ({ direction, protocol }) => direction === "outbound" && protocol.startsWith("/meshsub/"),
  );
}
