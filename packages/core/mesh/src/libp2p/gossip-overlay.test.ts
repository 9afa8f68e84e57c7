import { generateKeyPair } from "@libp2p/crypto/keys";
import type { GossipSub } from "@libp2p/gossipsub";
import type { Connection, PeerId, Stream } from "@libp2p/interface";
import { silentLogger, systemClock } from "@pi-controller/runtime";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { AddressBook } from "../address-book.ts";
import { until } from "../testing/libp2p-peer.ts";
import { createNode, startNode } from "./create-node.ts";
import { GossipOverlay } from "./gossip-overlay.ts";

/** gossipsub's internals, through which the tests cause faults that are otherwise races. */
type Router = GossipSub & {
  streamsOutbound: Map<string, { rawStream: Stream } | undefined>;
  streamsInbound: Map<string, unknown>;
  handlePeerReadStreamError(error: Error, peer: PeerId, inbound: unknown): void;
};

const TOPIC = "news";
type Peer = Awaited<ReturnType<typeof startPeer>>;
let one: Peer;
let other: Peer;

async function startPeer() {
  const listen = ["/ip4/127.0.0.1/tcp/0"];
  const shared = { clock: systemClock(), logger: silentLogger };
  const node = await createNode(
    { ...shared, privateKey: await generateKeyPair("Ed25519"), gater: {}, whenReady: async () => undefined },
    { listen, meshName: "test", maxConnections: 10, gossip: true },
  );
  const overlay = new GossipOverlay({ ...shared, node, addressBook: new AddressBook() });
  await startNode(node, listen);
  const router = node.services.gossipsub as Router;
  const heard = new Set<string>();
  router.subscribe(TOPIC);
  router.addEventListener("message", ({ detail }) => heard.add(Buffer.from(detail.data).toString()));
  const link = () => {
    const connection = node.getConnections()[0] as Connection;
    return { connection, open: true, peer: connection.remotePeer.toString() };
  };
  return { node, overlay, router, heard, link };
}

/** Repairs, as the network's timer does, until both peers have heard `text` from each other. */
async function repairUntilBothHear(text: string) {
  await until(() => {
    for (const { overlay, link, router } of [one, other]) {
      overlay.repair(link());
      void router.publish(TOPIC, Buffer.from(text));
    }
    return one.heard.has(text) && other.heard.has(text);
  });
}

beforeEach(async () => {
  [one, other] = [await startPeer(), await startPeer()];
  await one.node.dial(other.node.getMultiaddrs());
  one.overlay.join(one.link());
  await until(() => [one, other].every(({ router }) => router.getSubscribers(TOPIC).length === 1));
});

afterEach(async () => {
  await Promise.all([one.node.stop(), other.node.stop()]);
});

describe("GossipOverlay.repair", () => {
  it("replaces a closed stream that gossipsub still holds", async () => {
    const { peer } = one.link();
    const held = one.router.streamsOutbound.get(peer);
    held?.rawStream.abort(new Error("lost"));
    await until(() => !one.router.streamsOutbound.has(peer));
    one.router.streamsOutbound.set(peer, held);

    await repairUntilBothHear("after");
    expect(one.router.streamsOutbound.get(peer)).not.toBe(held);
  });

  it("learns a peer's topics again after gossipsub has dropped the peer", async () => {
    // gossipsub ignores an error on any stream but the peer's current one.
    const inbound = one.router.streamsInbound.get(one.link().peer);
    one.router.handlePeerReadStreamError(new Error("reset"), other.node.peerId, inbound);
    expect(one.router.getSubscribers(TOPIC)).toEqual([]);

    await repairUntilBothHear("after");
    expect(one.router.getSubscribers(TOPIC)).toHaveLength(1);
  });

  it("leaves working streams alone", async () => {
    const held = one.router.streamsOutbound.get(one.link().peer);
    await repairUntilBothHear("after");
    expect(one.router.streamsOutbound.get(one.link().peer)).toBe(held);
  });
});

describe("GossipOverlay.leave", () => {
  it("makes gossipsub forget a peer that libp2p still counts as connected", () => {
    one.overlay.leave(one.link());
    expect([one.router.getPeers(), one.router.getSubscribers(TOPIC)]).toEqual([[], []]);
  });
});
