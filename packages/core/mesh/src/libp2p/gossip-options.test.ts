import { generateKeyPair } from "@libp2p/crypto/keys";
import type { GossipSub } from "@libp2p/gossipsub";
import type { PeerId } from "@libp2p/interface";
import { silentLogger, systemClock } from "@pi-controller/runtime";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { createNode } from "./create-node.ts";

const TOPIC = "news";

interface RawMessage {
  readonly data: Uint8Array;
  readonly signature: Uint8Array;
}

/** gossipsub's internals, through which the tests carry messages by hand. */
type Router = GossipSub & {
  mcache: { msgs: Map<string, { message: RawMessage }> };
  handleReceivedMessage(from: PeerId, message: RawMessage): Promise<void>;
};

async function startRouter() {
  const privateKey = await generateKeyPair("Ed25519");
  const node = await createNode(
    { clock: systemClock(), logger: silentLogger, privateKey, gater: {}, whenReady: async () => undefined },
    { listen: [], meshName: "test", maxConnections: 10, gossip: true },
  );
  await node.start();
  onTestFinished(async () => node.stop());
  return { id: node.peerId, publicKey: privateKey.publicKey, router: node.services.gossipsub as Router };
}

/** Two signed messages, and a peer that has not seen them. */
async function setUp() {
  const [author, reader] = [await startRouter(), await startRouter()];
  for (const text of ["first", "second"]) await author.router.publish(TOPIC, Buffer.from(text));
  const [first, second] = [...author.router.mcache.msgs.values()].map(({ message }) => message);
  const heard: string[] = [];
  reader.router.subscribe(TOPIC);
  reader.router.addEventListener("message", ({ detail }) => heard.push(Buffer.from(detail.data).toString()));
  const verify = vi.spyOn(Object.getPrototypeOf(author.publicKey) as typeof author.publicKey, "verify");
  onTestFinished(() => verify.mockRestore());
  const receive = (message: RawMessage) => reader.router.handleReceivedMessage(author.id, message);
  return { first: first as RawMessage, second: second as RawMessage, heard, receive, verify };
}

describe("gossipOptions", () => {
  it("verifies each message once, however many copies arrive", async () => {
    const { first, second, heard, receive, verify } = await setUp();
    for (const message of [first, first, second, first, second]) await receive(message);
    expect(heard).toEqual(["first", "second"]);
    expect(verify).toHaveBeenCalledTimes(2);
  });

  it("delivers only the real message when altered copies come before and after it", async () => {
    const { first, heard, receive } = await setUp();
    const altered = { ...first, data: Buffer.from("altered") };
    for (const message of [altered, first, altered]) await receive(message);
    expect(heard).toEqual(["first"]);
  });
});
