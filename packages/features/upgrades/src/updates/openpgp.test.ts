import { assert, expect, it } from "vitest";
import { isSignedBy, readReleaseKey } from "./openpgp.ts";
import {
  NIST_KEY,
  SAMPLE_FINGERPRINT,
  SAMPLE_RELEASE_KEY,
  SIGNED_TEXT,
  signatures,
} from "./testing/samples.ts";

const key = readReleaseKey(SAMPLE_RELEASE_KEY);
assert(key);

const packet = Buffer.from(signatures.ordinary.split("\n").slice(2, -3).join(""), "base64");
const isValid = (bytes: Uint8Array) =>
  isSignedBy(
    key,
    SIGNED_TEXT,
    `-----BEGIN PGP SIGNATURE-----\n\n${Buffer.from(bytes).toString("base64")}\n-----END`,
  );

it("computes the fingerprint that gpg shows", () => {
  expect(key.fingerprint).toBe(SAMPLE_FINGERPRINT);
});

it("reads a key with a comment and Windows line endings", () => {
  const pasted = SAMPLE_RELEASE_KEY.replace("\n", "\nComment: ours\n").replaceAll("\n", "\r\n");
  expect(readReleaseKey(pasted)?.fingerprint).toBe(SAMPLE_FINGERPRINT);
});

it.each([
  ["another kind of key", NIST_KEY],
  ["a truncated key", SAMPLE_RELEASE_KEY.slice(0, 80)],
  ["a signature", signatures.ordinary],
])("does not take %s for a key", (_, text) => {
  expect(readReleaseKey(text)).toBeUndefined();
});

it.each(["ordinary", "short"] as const)(
  "accepts gpg's %s signature, although the key has expired since",
  (name) => {
    expect(isSignedBy(key, SIGNED_TEXT, signatures[name])).toBe(true);
  },
);

it("accepts the packet header of newer programs", () => {
  expect(isValid(Buffer.from([0xc2, ...packet.subarray(1)]))).toBe(true);
});

it("refuses a changed text", () => {
  expect(isSignedBy(key, `${SIGNED_TEXT} `, signatures.ordinary)).toBe(false);
});

it.each(["byOtherKey", "withSha256"] as const)("refuses the signature %s", (name) => {
  expect(isSignedBy(key, SIGNED_TEXT, signatures[name])).toBe(false);
});

it("refuses a signature that is cut off anywhere", () => {
  const lengths = [...packet.keys()].filter((length) => isValid(packet.subarray(0, length)));
  expect(lengths).toEqual([]);
});

it("refuses a change of any byte that the signature covers", () => {
  const hashedEnd = 8 + packet.readUInt16BE(6);
  const ignored = [...packet.keys()].filter((at) => isValid(packet.with(at, (packet[at] ?? 0) ^ 0x10)));
  // The issuer's id (10 bytes) and the first two bytes of the digest.
  expect(ignored).toEqual(Array.from({ length: 12 }, (_, index) => hashedEnd + 2 + index));
});
