import { describe, expect, it } from "vitest";
import {
  NIST_KEY,
  SAMPLE_FINGERPRINT,
  SAMPLE_RELEASE_KEY,
  SIGNED_TEXT,
  signatures,
} from "../../packages/features/upgrades/src/updates/testing/samples.ts";
import { capabilities, skipWithout } from "../../test/capabilities.ts";
import { readKeyWithGpg } from "./gpg-keys.ts";

describe.skipIf(skipWithout(capabilities.repositories))("gpg", () => {
  it("reads only an Ed25519 key", async () => {
    const keys = await Promise.all([SAMPLE_RELEASE_KEY, NIST_KEY, "no key"].map(readKeyWithGpg));
    expect(keys.map((key) => key?.fingerprint)).toEqual([SAMPLE_FINGERPRINT, undefined, undefined]);
  });

  it.each([
    ["ordinary", SIGNED_TEXT, true],
    ["ordinary", `${SIGNED_TEXT} `, false],
    ["withSha256", SIGNED_TEXT, false],
    ["byOtherKey", SIGNED_TEXT, false],
  ] as const)("judges the signature %s of %j as nodes do: %s", async (name, text, isValid) => {
    const key = await readKeyWithGpg(SAMPLE_RELEASE_KEY);
    expect(await key?.hasSigned(text, signatures[name])).toBe(isValid);
  });
});
