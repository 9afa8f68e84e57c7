import nodeCrypto, { generateKeyPairSync, sign } from "node:crypto";
import { expect, it } from "vitest";
import { beDeterministic } from "./determinism.ts";
import { createPublicKey, verify } from "./known-signatures.ts";

it("returns the same results as Node's crypto, also for repeated calls", () => {
  const pairs = [generateKeyPairSync("ed25519"), generateKeyPairSync("ed25519")];
  // The same bytes, split differently between signature and text, must not share a cache entry.
  const texts = ["", "a", "ab"].map((text) => Buffer.from(text));
  const signatures = pairs.flatMap(({ privateKey }) =>
    texts.flatMap((text) => {
      const signature = sign(null, text, privateKey);
      return [signature, signature.subarray(1), Buffer.concat([signature, text])];
    }),
  );
  const found: unknown[] = [];
  for (const _time of [1, 2]) {
    for (const { publicKey } of pairs) {
      const key = publicKey.export({ format: "der", type: "spki" });
      const parsed = createPublicKey({ key, format: "der", type: "spki" });
      for (const text of texts) {
        for (const signature of signatures) {
          const is = verify(null, text, parsed, signature);
          found.push(is);
          expect(is).toBe(nodeCrypto.verify(null, text, publicKey, signature));
        }
      }
    }
  }
  expect(new Set(found)).toEqual(new Set([true, false]));
});

it("throws Node's error for an invalid key every time", () => {
  const input = { key: Buffer.from("no key"), format: "der", type: "spki" } as const;
  const expected = thrownBy(() => nodeCrypto.createPublicKey(input));
  expect([1, 2].map(() => thrownBy(() => createPublicKey(input)))).toEqual([expected, expected]);
});

it("restores Node's crypto functions when a simulation ends", () => {
  const before = { ...nodeCrypto };
  const determinism = beDeterministic();
  expect(nodeCrypto.verify).not.toBe(before.verify);
  determinism.restore();
  expect({ ...nodeCrypto }).toEqual(before);
});

function thrownBy(work: () => unknown): string {
  try {
    work();
  } catch (error) {
    return (error as Error).message;
  }
  return "nothing";
}
