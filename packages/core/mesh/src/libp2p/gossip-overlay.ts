import type { Connection, IdentifyResult, Stream } from "@libp2p/interface";
import type { Clock, Logger } from "@pi-controller/runtime";
import type { AddressBook } from "../address-book.ts";
import type { Node } from "./create-node.ts";
import { withoutPeerId } from "./dial-plan.ts";
import type { PeerLink } from "./peer-link.ts";

/** After a duplicate connection closes, gossipsub may still be opening a stream on it, so one check is not enough. */
const RECHECK_AFTER_MS = [0, 250, 1_000, 2_500];

interface Components {
  readonly addressBook: Pick<AddressBook, "add">;
  readonly clock: Pick<Clock, "setTimer">;
  readonly logger: Logger;
  readonly node: Node;
}

type Link = Pick<PeerLink, "connection" | "open" | "peer">;

/**
 * Keeps a gossipsub stream open to every connected peer. gossipsub opens one when libp2p's identify finds that a peer
 * speaks it, so identify runs here, once a connection has been introduced. Does nothing on a node without gossip.
 */
export class GossipOverlay {
  readonly #components: Components;

  constructor(components: Components) {
    this.#components = components;
    components.node.addEventListener("peer:identify", ({ detail }) => this.#onIdentify(detail));
  }

  /** Starts gossip on a connection that is ready. */
  join(link: Link): void {
    this.#components.node.services.identify?.identify(link.connection).catch((error: unknown) => {
      this.#components.logger.debug({ peer: link.peer, error }, "Could not start gossip with a peer");
    });
  }

  /** Ends gossip with a peer whose last direct connection has closed. libp2p reports no disconnection while a circuit remains. */
  leave({ connection }: Link): void {
    this.#components.node.services.gossipsub?.removePeer(connection.remotePeer);
  }

  /** Restarts gossip with a peer that is still connected but has lost its stream. gossipsub never does so itself. */
  repair(link: Link): void {
    const { node } = this.#components;
    const router = node.services.gossipsub;
    if (router === undefined || !link.open) return;
    const { remotePeer } = link.connection;
    const streams = node.getConnections(remotePeer).flatMap(gossipStreams);
    if (streams.some((stream) => stream.direction === "outbound" && isWritable(stream))) return;

    // After a read error, gossipsub half-closes its streams and forgets the peer's topics. The peer lists them only on
    // a new stream, so it has to lose the old one.
    if (!router.getPeers().some((peer) => peer.equals(remotePeer))) {
      for (const stream of streams.filter((candidate) => !isWritable(candidate))) {
        stream.abort(new Error("Restarting gossip on a new stream"));
      }
    }
    this.join(link);
  }

  /** Repairs gossip whose streams were on a second connection to the same peer, which has just closed. */
  repairAfterDuplicate(kept: Link): void {
    for (const delayMs of RECHECK_AFTER_MS) this.#components.clock.setTimer(() => this.repair(kept), delayMs);
  }

  /** A peer's own addresses are only a claim, but a false one costs no more than a failed dial. */
  #onIdentify({ peerId, listenAddrs }: IdentifyResult): void {
    const addresses = listenAddrs.map((address) => withoutPeerId(address.toString()));
    this.#components.addressBook.add(peerId.toString(), addresses);
  }
}

function gossipStreams(connection: Connection): Stream[] {
  return connection.streams.filter(({ protocol }) => protocol.startsWith("/meshsub/"));
}

function isWritable(stream: Stream): boolean {
  return stream.writeStatus === "writable";
}
