import { type GossipSub, type Message, TopicValidatorResult } from "@libp2p/gossipsub";
import type { Connection, IdentifyResult, PeerId } from "@libp2p/interface";
import { type Clock, Emitter, type Logger, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { AddressBook } from "../address-book.ts";
import type { ConnectionGater } from "../gating/ports.ts";
import { type Gossip, type GossipMessage, MAX_GOSSIP_BYTES } from "../network.ts";
import { type Node, protocolPrefix } from "./create-node.ts";
import { withoutPeerId } from "./dial-plan.ts";
import type { PeerLink } from "./peer-link.ts";

/** Gossip over gossipsub, on topics that belong to this mesh alone. */
export class Libp2pGossip implements Gossip {
  readonly #gater: ConnectionGater;
  readonly #logger: Logger;
  readonly #self: NodeId;
  readonly #topicPrefix: string;
  readonly #topics = new Map<string, Emitter<GossipMessage>>();
  #gossipsub: GossipSub | undefined;

  constructor(components: { gater: ConnectionGater; logger: Logger }, self: NodeId, meshName: string) {
    this.#gater = components.gater;
    this.#logger = components.logger;
    this.#self = self;
    this.#topicPrefix = `/${protocolPrefix(meshName)}/`;
  }

  topics(): readonly string[] {
    return [...this.#topics.keys()].sort();
  }

  /** Takes up its work on a node that has started. */
  attach(gossipsub: GossipSub): void {
    this.#gossipsub = gossipsub;
    gossipsub.addEventListener("message", ({ detail }) => this.#onMessage(detail));
    for (const topic of this.#topics.keys()) this.#subscribe(gossipsub, topic);
  }

  detach(): void {
    this.#gossipsub = undefined;
  }

  async publish(topic: string, payload: Uint8Array): Promise<readonly NodeId[]> {
    if (payload.byteLength > MAX_GOSSIP_BYTES) {
      throw new MeshError(
        "RESOURCE_EXHAUSTED",
        `${payload.byteLength} bytes of ${topic} are more than the ${MAX_GOSSIP_BYTES} that can be gossiped`,
      );
    }
    const result = await this.#gossipsub?.publish(this.#topicPrefix + topic, payload);
    return result?.recipients.map((peer) => peer.toString()) ?? [];
  }

  subscribe(topic: string, listener: (message: GossipMessage) => void): Unsubscribe {
    const emitter = this.#topics.get(topic) ?? this.#join(topic);
    return emitter.on(listener);
  }

  /** A topic once joined is kept: who listens changes, what a program listens to does not. */
  #join(topic: string): Emitter<GossipMessage> {
    const emitter = new Emitter<GossipMessage>((error) =>
      this.#logger.error({ topic, error }, "A listener of gossip failed"),
    );
    this.#topics.set(topic, emitter);
    if (this.#gossipsub !== undefined) this.#subscribe(this.#gossipsub, topic);
    return emitter;
  }

  #subscribe(gossipsub: GossipSub, topic: string): void {
    gossipsub.topicValidators.set(this.#topicPrefix + topic, (source, message) =>
      this.#judge(source, message),
    );
    gossipsub.subscribe(this.#topicPrefix + topic);
  }

  /**
   * What is not accepted is neither delivered nor passed on. It is ignored, not rejected: the relaying peer may
   * only not know yet that its author is no longer allowed, and must not be punished for that.
   */
  #judge(source: PeerId, message: Message): TopicValidatorResult {
    const allowed =
      message.type === "signed" &&
      this.#gater.allows(source.toString()) &&
      this.#gater.allows(message.from.toString());
    return allowed ? TopicValidatorResult.Accept : TopicValidatorResult.Ignore;
  }

  #onMessage(message: Message): void {
    if (message.type !== "signed" || !message.topic.startsWith(this.#topicPrefix)) return;
    const from = message.from.toString();
    if (from === this.#self || message.data.byteLength > MAX_GOSSIP_BYTES) return;
    this.#topics.get(message.topic.slice(this.#topicPrefix.length))?.emit({ from, payload: message.data });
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
