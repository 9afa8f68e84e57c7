import type { NodeId } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { type SelfReportSigner, SIGNATURE_BYTES } from "../membership/local-member.ts";

export interface SignerUnderTest {
  readonly node: NodeId;
  readonly signer: SelfReportSigner;
}

/** The contract tests for every self-report signer. @param make creates two different peers */
export function describeSelfReportSignerContract(
  name: string,
  make: () => Promise<readonly [SignerUnderTest, SignerUnderTest]>,
): void {
  const bytes = new TextEncoder().encode("I am alive");

  describe(`${name} as a signer of self-reports`, () => {
    it("creates deterministic signatures that others can verify", async () => {
      const [one, other] = await make();
      const signature = one.signer.sign(bytes);
      expect(signature).toHaveLength(SIGNATURE_BYTES);
      expect(one.signer.sign(bytes)).toEqual(signature);
      for (const { signer } of [one, other]) expect(signer.verify(one.node, bytes, signature)).toBe(true);
    });

    it("rejects one member's signature as another's", async () => {
      const [one, other] = await make();
      expect(one.signer.verify(other.node, bytes, one.signer.sign(bytes))).toBe(false);
    });

    it("rejects an altered message or signature", async () => {
      const [one] = await make();
      const signature = one.signer.sign(bytes);
      expect(one.signer.verify(one.node, new TextEncoder().encode("I have left"), signature)).toBe(false);
      const changed = Uint8Array.from(signature, (byte, index) => (index === 5 ? byte ^ 1 : byte));
      expect(one.signer.verify(one.node, bytes, changed)).toBe(false);
    });

    it.each([0, 1, 63, 65, 1_000])("rejects a signature of %i bytes", async (length) => {
      const [one] = await make();
      expect(one.signer.verify(one.node, bytes, new Uint8Array(length))).toBe(false);
    });
  });
}
