import { createMessage, generateKey, type KeyID, sign } from "openpgp";
import { assert, describe, expect, it, onTestFinished, vi } from "vitest";
import { readReleaseKey } from "./openpgp.ts";
import {
  NIST_KEY,
  SAMPLE_FINGERPRINT,
  SAMPLE_RELEASE_KEY,
  SIGNED_TEXT,
  signatures,
} from "./testing/samples.ts";

const key = await readReleaseKey(SAMPLE_RELEASE_KEY);
assert(key);

const packet = Buffer.from(signatures.ordinary.split("\n").slice(2, -3).join(""), "base64");
const isValid = (bytes: Uint8Array) =>
  key.hasSigned(
    SIGNED_TEXT,
    `-----BEGIN PGP SIGNATURE-----\n\n${Buffer.from(bytes).toString("base64")}\n-----END PGP SIGNATURE-----\n`,
  );

/** The places in the packet at which a change leaves the signature valid. */
async function placesIgnored(change: (at: number) => Uint8Array): Promise<number[]> {
  const verdicts = await Promise.all([...packet.keys()].map((at) => isValid(change(at))));
  return verdicts.flatMap((isAccepted, at) => (isAccepted ? [at] : []));
}

it("computes the fingerprint that gpg shows", () => {
  expect(key.fingerprint).toBe(SAMPLE_FINGERPRINT);
});

it("reads a key with a comment and Windows line endings", async () => {
  const pasted = SAMPLE_RELEASE_KEY.replace("\n", "\nComment: ours\n").replaceAll("\n", "\r\n");
  expect((await readReleaseKey(pasted))?.fingerprint).toBe(SAMPLE_FINGERPRINT);
});

it.each([
  ["another kind of key", NIST_KEY],
  ["a truncated key", SAMPLE_RELEASE_KEY.slice(0, 80)],
  ["a signature", signatures.ordinary],
])("does not take %s for a key", async (_, text) => {
  expect(await readReleaseKey(text)).toBeUndefined();
});

it.each(["ordinary", "short"] as const)(
  "accepts gpg's %s signature, although the key has expired since",
  async (name) => {
    expect(await key.hasSigned(SIGNED_TEXT, signatures[name])).toBe(true);
  },
);

it("accepts the packet header of newer programs", async () => {
  expect(await isValid(Buffer.from([0xc2, ...packet.subarray(1)]))).toBe(true);
});

it("refuses a changed text", async () => {
  expect(await key.hasSigned(`${SIGNED_TEXT} `, signatures.ordinary)).toBe(false);
});

it.each(["byOtherKey", "withSha256"] as const)("refuses the signature %s", async (name) => {
  expect(await key.hasSigned(SIGNED_TEXT, signatures[name])).toBe(false);
});

it("refuses a text with other line endings", async () => {
  expect(await key.hasSigned(SIGNED_TEXT.replace("\n", "\r\n"), signatures.ordinary)).toBe(false);
});

it("refuses a signature that is cut off anywhere", async () => {
  expect(await placesIgnored((length) => packet.subarray(0, length))).toEqual([]);
});

it("refuses a change of any byte that the signature covers", async () => {
  const hashedEnd = 8 + packet.readUInt16BE(6);
  const ignored = await placesIgnored((at) => packet.with(at, (packet[at] ?? 0) ^ 0x10));
  // The unsigned copy of the issuer's id takes 10 bytes, after 2 for its length.
  expect(ignored.filter((at) => at < hashedEnd + 2 || at >= hashedEnd + 12)).toEqual([]);
});

it("reads an indented key", async () => {
  expect((await readReleaseKey(SAMPLE_RELEASE_KEY.replaceAll(/^/gm, " ")))?.fingerprint).toBe(
    SAMPLE_FINGERPRINT,
  );
});

it("accepts a signature while the clock is before its key was made", async () => {
  vi.useFakeTimers({ now: 0, toFake: ["Date"] });
  onTestFinished(() => void vi.useRealTimers());
  expect(await (await readReleaseKey(SAMPLE_RELEASE_KEY))?.hasSigned(SIGNED_TEXT, signatures.ordinary)).toBe(
    true,
  );
});

describe("of a new key with a signing subkey", async () => {
  const { privateKey, publicKey } = await generateKey({
    userIDs: [{ name: "Sample" }],
    subkeys: [{ sign: true }],
    format: "object",
  });
  const isAccepted = async (
    signer: { getKeyID(): KeyID },
    content: { text: string } | { binary: Uint8Array },
  ) => {
    const signature = await sign({
      message: "text" in content ? await createMessage(content) : await createMessage(content),
      signingKeys: privateKey,
      signingKeyIDs: signer.getKeyID(),
      detached: true,
    });
    return (await readReleaseKey(publicKey.armor()))?.hasSigned("line", String(signature));
  };
  const binary = new TextEncoder().encode("line");

  it("only the primary key's signature counts", async () => {
    const verdicts = await Promise.all(privateKey.getKeys().map((each) => isAccepted(each, { binary })));
    expect(verdicts).toEqual([true, false]);
  });

  it("a signature in text mode is refused", async () => {
    expect(await isAccepted(privateKey, { text: "line" })).toBe(false);
  });

  it("the secret part is not taken for a key", async () => {
    expect(await readReleaseKey(privateKey.armor())).toBeUndefined();
  });
});
