import type { GossipSub, GossipsubMessage, Message, TopicValidatorResult } from "@libp2p/gossipsub";
import type { PeerId } from "@libp2p/interface";
import { Emitter, type Logger } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { ConnectionGater } from "../gating/ports.ts";
import { type Gossip, type GossipMessage, MAX_GOSSIP_BYTES } from "../network.ts";
import { protocolPrefix } from "./create-node.ts";

/** Passed in, because importing the enum would load all of gossipsub; see member-services.ts. */
type Verdicts = typeof TopicValidatorResult;

/** gossipsub documents this method with its option `asyncValidation`, but leaves it out of its interface. */
type Router = GossipSub & {
  reportMessageValidationResult(messageId: string, source: string, verdict: TopicValidatorResult): void;
};

export interface Libp2pGossip extends Gossip {
  topics(): readonly string[];
  /** Attaches to the gossipsub service of a started node. */
  attach(gossipsub: GossipSub, verdicts: Verdicts): void;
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
  let attached: { readonly gossipsub: Router; readonly verdicts: Verdicts } | undefined;
  return {
    topics: () => [...topics.keys()].sort(),
    attach(gossipsub, verdicts) {
      attached = { gossipsub: gossipsub as Router, verdicts };
      gossipsub.addEventListener("message", ({ detail }) => onMessage(detail));
      gossipsub.addEventListener("gossipsub:message", ({ detail }) => setImmediate(forward, detail));
      for (const topic of topics.keys()) listenTo(topic);
    },
    detach() {
      attached = undefined;
    },
    async publish(topic, payload) {
      if (payload.byteLength > MAX_GOSSIP_BYTES) {
        throw new MeshError(
          "RESOURCE_EXHAUSTED",
          `A message of ${payload.byteLength} bytes on ${topic} exceeds the gossip limit of ${MAX_GOSSIP_BYTES} bytes`,
        );
      }
      const result = await attached?.gossipsub.publish(prefix + topic, payload);
      return result?.recipients.map((peer) => peer.toString()) ?? [];
    },
    subscribe: (topic, listener) => (topics.get(topic) ?? join(topic)).on(listener),
  };

  /** Topics are never left: listeners come and go, but a program's set of topics does not change. */
  function join(topic: string): Emitter<GossipMessage> {
    const emitter = new Emitter<GossipMessage>((error) =>
      logger.error({ topic, error }, "A gossip listener failed"),
    );
    topics.set(topic, emitter);
    listenTo(topic);
    return emitter;
  }

  function listenTo(topic: string): void {
    if (attached === undefined) return;
    const { gossipsub, verdicts } = attached;
    gossipsub.topicValidators.set(prefix + topic, (source, message) =>
      isAllowed(source, message) ? verdicts.Accept : verdicts.Ignore,
    );
    gossipsub.subscribe(prefix + topic);
  }

  /**
   * A message that is not accepted is neither delivered nor forwarded. It is ignored rather than rejected,
   * because the relaying peer may not know yet that the author was revoked, and must not be penalised.
   */
  function isAllowed(source: PeerId, message: Message): boolean {
    return (
      message.type === "signed" && gater.allows(source.toString()) && gater.allows(message.from.toString())
    );
  }

  /**
   * Runs after all waiting input has been read. A busy peer has often received further copies by then, and gossipsub
   * skips their senders. An idle peer loses no time.
   */
  function forward({ msgId, propagationSource }: GossipsubMessage): void {
    attached?.gossipsub.reportMessageValidationResult(
      msgId,
      propagationSource.toString(),
      attached.verdicts.Accept,
    );
  }

  function onMessage(message: Message): void {
    if (message.type !== "signed" || !message.topic.startsWith(prefix)) return;
    const from = message.from.toString();
    if (from === self || message.data.byteLength > MAX_GOSSIP_BYTES) return;
    topics.get(message.topic.slice(prefix.length))?.emit({ from, payload: message.data });
  }
}
