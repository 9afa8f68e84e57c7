import { createHmac, hkdfSync } from "node:crypto";
import { describe, expect, it } from "vitest";
import { sealOf } from "./own-seal.ts";

describe("a node's seal", () => {
  const identity = { raw: new Uint8Array(64).fill(7) };

  it("is an HMAC-SHA-256 with a key derived from the identity's seed", () => {
    const seed = identity.raw.subarray(0, 32);
    const key = hkdfSync("sha256", seed, "", "pi-controller gpio records v1", 32);
    const expected = createHmac("sha256", new Uint8Array(key)).update("text").digest("base64");
    expect(sealOf(identity).mac("text")).toBe(expected);
  });

  it("differs between texts and between nodes", () => {
    const other = sealOf({ raw: new Uint8Array(64).fill(8) });
    const macs = [sealOf(identity).mac("text"), sealOf(identity).mac("texts"), other.mac("text")];
    expect(new Set(macs).size).toBe(3);
  });
});
