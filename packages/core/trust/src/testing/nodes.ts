import { createHash } from "node:crypto";
import { publicKeyFromRaw } from "@libp2p/crypto/keys";
import { peerIdFromPublicKey } from "@libp2p/peer-id";
import type { NodeId } from "@pi-controller/schema";
import { publicKeyOfSeed } from "../crypto/ed25519.ts";
import { type NodeKey, nodeKeyOf } from "../crypto/signing-keys.ts";

export interface TestNode {
  readonly node: NodeId;
  /** In libp2p's format. */
  readonly privateKey: { readonly raw: Uint8Array };
  readonly key: NodeKey;
}

/** A deterministic test seed for each index. */
export function testSeed(index: number | string): Uint8Array {
  return new Uint8Array(createHash("sha256").update(`test ${index}`).digest());
}

/** A node with a real identity, for tests: the same one for the same index. */
export function testNode(index: number | string): TestNode {
  const seed = testSeed(`node ${index}`);
  const publicKey = publicKeyOfSeed(seed);
  const peer = peerIdFromPublicKey(publicKeyFromRaw(publicKey));
  const node = peer.toString();
  const privateKey = { raw: Buffer.concat([seed, publicKey]) };
  return { node, privateKey, key: nodeKeyOf(node, privateKey) };
}
