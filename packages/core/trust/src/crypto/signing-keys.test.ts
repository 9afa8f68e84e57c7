import { generateKeyPair } from "@libp2p/crypto/keys";
import { peerIdFromPrivateKey } from "@libp2p/peer-id";
import { describeSelfReportSignerContract } from "@pi-controller/mesh/self-report-signer-contract";
import { describe, expect, it } from "vitest";
import { selfReportSigner } from "./signing-keys.ts";

async function peer() {
  const privateKey = await generateKeyPair("Ed25519");
  const node = peerIdFromPrivateKey(privateKey).toString();
  return { privateKey, node, signer: selfReportSigner(privateKey) };
}

describeSelfReportSignerContract("selfReportSigner", async () => [await peer(), await peer()]);

describe("selfReportSigner", () => {
  const bytes = new TextEncoder().encode("I am alive");

  it("produces the same signature as libp2p", async () => {
    const { privateKey, signer } = await peer();
    expect(await privateKey.publicKey.verify(bytes, signer.sign(bytes))).toBe(true);
  });

  it.each([
    "",
    "member-1",
    "manual-2f0c",
    "12D3KooW",
    "QmYyQSo1c1Ym7orWxLYvCrM2EmxFTANf8wXmmE7DWjhx5N",
    "\0",
  ])("rejects signatures from the invalid node id %j", async (node) => {
    const { signer } = await peer();
    expect(signer.verify(node, bytes, signer.sign(bytes))).toBe(false);
  });

  it("accepts only the canonical spelling of a member's id", async () => {
    const { privateKey, node, signer } = await peer();
    const spelledAsCid = peerIdFromPrivateKey(privateKey).toCID().toString();
    expect(signer.verify(spelledAsCid, bytes, signer.sign(bytes))).toBe(false);
    expect(signer.verify(node, bytes, signer.sign(bytes))).toBe(true);
  });

  it("still verifies after its key cache overflows", async () => {
    const first = await peer();
    const signature = first.signer.sign(bytes);
    for (let count = 0; count < 2_100; count++) {
      const { node } = await peer();
      expect(first.signer.verify(node, bytes, signature)).toBe(false);
    }
    expect(first.signer.verify(first.node, bytes, signature)).toBe(true);
  });
});
