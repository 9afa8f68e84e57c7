import { seededRandom, systemClock } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { testNode } from "../testing/nodes.ts";
import {
  boxKey,
  fingerprintOf,
  formatApiToken,
  formatJoinToken,
  fromBase64Url,
  inDomain,
  newSalt,
  newSeed,
  newSetupCode,
  newTokenId,
  newUserId,
  nodeKeyOf,
  PasswordHasher,
  parseApiToken,
  parseJoinToken,
  parseSetupCode,
  publicKeyOfNode,
  publicKeyOfSeed,
  seal,
  sealTo,
  signingKey,
  toBase64Url,
  unseal,
  userKeysOf,
  utf8,
  verifySignature,
} from "./index.ts";

const cheap = { memoryKib: 64, passes: 1, parallelism: 1 };

describe("signatures", () => {
  it("verify only with the right key and domain", () => {
    const seed = newSeed();
    const key = signingKey({ kind: "authority" }, seed);
    const signature = key.sign(inDomain("statement", "text"));
    expect(verifySignature(publicKeyOfSeed(seed), inDomain("statement", "text"), signature)).toBe(true);
    expect(verifySignature(publicKeyOfSeed(seed), inDomain("delegation", "text"), signature)).toBe(false);
    expect(verifySignature(publicKeyOfSeed(newSeed()), inDomain("statement", "text"), signature)).toBe(false);
  });

  it("fail to verify, without throwing, if the key or signature is malformed", () => {
    expect(verifySignature(new Uint8Array(32), utf8("text"), new Uint8Array(64))).toBe(false);
    expect(verifySignature(new Uint8Array(3), utf8("text"), new Uint8Array(64))).toBe(false);
    expect(verifySignature(publicKeyOfSeed(newSeed()), utf8("text"), new Uint8Array(63))).toBe(false);
  });

  it("can be verified with only the node's id", () => {
    const { node, key } = testNode(1);
    const publicKey = publicKeyOfNode(node);
    if (publicKey === undefined) throw new Error("no key in the id");
    expect(verifySignature(publicKey, utf8("text"), key.sign(utf8("text")))).toBe(true);
  });

  it("have no public key for an id that is not an Ed25519 key", () => {
    for (const id of [
      "manual-0f0f0f0f",
      "node-a-0000",
      "",
      "QmYyQSo1c1Ym7orWxLYvCrM2EmxFTANf8wXmmE7DWjhx5N",
    ]) {
      expect(publicKeyOfNode(id)).toBeUndefined();
    }
  });
});

describe("a sealed box", () => {
  const context = { purpose: "move-ticket", subject: "ticket/a 1" } as const;

  it("opens with the right private key and context", async () => {
    const key = boxKey(newSeed());
    const box = await sealTo(key.publicKey, utf8("secret"), context);
    expect(await key.open(box, context)).toEqual(utf8("secret"));
  });

  it("does not open with the wrong key or context, or after tampering", async () => {
    const key = boxKey(newSeed());
    const box = await sealTo(key.publicKey, utf8("secret"), context);
    const failures = [
      () => boxKey(newSeed()).open(box, context),
      () => key.open(box, { ...context, subject: "ticket/b 1" }),
      () => key.open(box, { ...context, purpose: "authority" }),
      () => key.open({ ...box, sealed: `${box.sealed.slice(0, -4)}AAAA` }, context),
      () => key.open({ ...box, encapsulated: toBase64Url(new Uint8Array(32)) }, context),
      () => key.open({ encapsulated: "", sealed: "" }, context),
    ];
    for (const failure of failures) {
      await expect(failure()).rejects.toMatchObject({ code: "DATA_LOSS" });
    }
  });

  it("cannot be sealed to an invalid key", async () => {
    await expect(sealTo(new Uint8Array(5), utf8("secret"), context)).rejects.toBeInstanceOf(MeshError);
    await expect(sealTo(new Uint8Array(32), utf8("secret"), context)).rejects.toBeInstanceOf(MeshError);
  });
});

describe("keys", () => {
  it("are derived deterministically from a user's seed, one for each purpose", () => {
    const seed = newSeed();
    const [one, again] = [
      userKeysOf("user-0000000000000000", seed),
      userKeysOf("user-0000000000000000", seed),
    ];
    expect(one.publicKey).toEqual(again.publicKey);
    expect(one.box.publicKey).toEqual(again.box.publicKey);
    expect(one.box.publicKey).not.toEqual(one.publicKey);
  });

  it("derived for a node differ from its identity key", () => {
    const { privateKey, node } = testNode(2);
    const key = nodeKeyOf(node, privateKey);
    expect(toBase64Url(key.storageKey)).not.toBe(toBase64Url(privateKey.raw.subarray(0, 32)));
  });
});

describe("seal", () => {
  it("opens only with the right key and subject, and only if complete", () => {
    const key = newSeed();
    const sealed = seal(key, utf8("text"), "subject");
    expect(unseal(key, sealed, "subject")).toEqual(utf8("text"));
    expect(() => unseal(newSeed(), sealed, "subject")).toThrow(MeshError);
    expect(() => unseal(key, sealed, "other")).toThrow(MeshError);
    expect(() => unseal(key, sealed.slice(0, 20), "subject")).toThrow(MeshError);
    expect(() => unseal(key, "", "subject")).toThrow(MeshError);
  });

  it("produces a different ciphertext each time", () => {
    const key = newSeed();
    expect(seal(key, utf8("text"), "subject")).not.toBe(seal(key, utf8("text"), "subject"));
  });
});

describe("PasswordHasher", () => {
  it("normalizes Unicode before hashing", async () => {
    const hasher = new PasswordHasher({ clock: systemClock() });
    const salt = newSalt();
    const composed = await hasher.derive("Caf\u00e9 au lait", salt, cheap);
    expect(await hasher.derive("Cafe\u0301 au lait", salt, cheap)).toEqual(composed);
    expect(await hasher.derive("Cafe au lait", salt, cheap)).not.toEqual(composed);
    expect(await hasher.derive("Caf\u00e9 au lait", newSalt(), cheap)).not.toEqual(composed);
  });

  it("rejects with a retry delay when its queue is full", async () => {
    const hasher = new PasswordHasher({ clock: new VirtualClock() }, { maxWaiting: 2 });
    const salt = newSalt();
    const taken = [1, 2, 3].map((n) => hasher.derive(`password ${n}`, salt, cheap));
    const refused = hasher.derive("password 4", salt, cheap);
    await expect(refused).rejects.toMatchObject({
      code: "RESOURCE_EXHAUSTED",
      details: { retryAfterMs: 1_500 },
    });
    await Promise.all(taken);
    await expect(hasher.derive("password 5", salt, cheap)).resolves.toBeDefined();
  });

  it("keeps working after a hash fails", async () => {
    const hasher = new PasswordHasher({ clock: systemClock() });
    await expect(hasher.derive("password", newSalt(), { ...cheap, passes: 0 })).rejects.toThrow();
    await expect(hasher.derive("password", newSalt(), cheap)).resolves.toBeDefined();
  });
});

describe("tokens", () => {
  it("round-trip through formatting and parsing", () => {
    const api = { id: newTokenId(), seed: newSeed() };
    const join = { id: newTokenId(), seed: newSeed(), meshId: "0123456789abcdef0123456789abcdef" };
    expect(parseApiToken(formatApiToken(api))).toEqual(api);
    expect(parseJoinToken(`  ${formatJoinToken(join)}\n`)).toEqual(join);
  });

  it("are rejected if truncated, extended or not in canonical form", () => {
    const seed = 7;
    const random = seededRandom(seed);
    const text = formatApiToken({ id: newTokenId(), seed: newSeed() });
    for (let round = 0; round < text.length; round++) {
      expect(parseApiToken(text.slice(0, round))).toBeUndefined();
      const at = Math.floor(random.next() * text.length);
      expect(parseApiToken(`${text.slice(0, at)}.${text.slice(at)}`), `seed ${seed}`).toBeUndefined();
    }
    expect(parseJoinToken(text)).toBeUndefined();
    // The last digit of 32 bytes has two unused bits, which must be zero.
    expect(fromBase64Url(`${"A".repeat(42)}B`, 32)).toBeUndefined();
  });
});

describe("set-up codes", () => {
  it("are parsed regardless of case, separators and look-alike characters", () => {
    const code = newSetupCode();
    expect(code).toMatch(/^([0-9A-HJKMNP-TV-Z]{5}-){3}[0-9A-HJKMNP-TV-Z]{5}$/);
    const written = [
      code,
      code.toLowerCase(),
      code.replaceAll("-", " "),
      code.replaceAll("-", ""),
      code.replaceAll("1", "l").replaceAll("0", "o"),
      code.replaceAll("1", "I").replaceAll("0", "O"),
      `http://192.168.1.20:8080/#setup=${code}`,
      `https://pi.local:8080/setup?x=1#a=b&setup=${code}&c=d`,
    ];
    expect(written.map(parseSetupCode)).toEqual(written.map(() => code));
  });

  it("are rejected with the wrong length or an invalid character", () => {
    const code = newSetupCode();
    expect([code.slice(1), `${code}0`, code.replace(/.$/, "U"), "", "setup"].map(parseSetupCode)).toEqual(
      Array.from({ length: 5 }, () => undefined),
    );
  });
});

describe("ids", () => {
  it("have the expected format and are unique", () => {
    expect(newUserId()).toMatch(/^user-[a-z0-9]{16}$/);
    expect(newTokenId()).toMatch(/^[a-z0-9]{16}$/);
    expect(new Set(Array.from({ length: 1_000 }, newTokenId)).size).toBe(1_000);
  });

  it("have fingerprints in groups of four", () => {
    expect(fingerprintOf("12D3KooWAbc")).toMatch(/^([0-9A-HJKMNP-TV-Z]{4}-){3}[0-9A-HJKMNP-TV-Z]{4}$/);
    expect(fingerprintOf("12D3KooWAbc")).not.toBe(fingerprintOf("12D3KooWAbd"));
  });
});
