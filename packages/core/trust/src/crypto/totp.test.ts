import { describe, expect, it } from "vitest";
import { testSeed } from "../testing/nodes.ts";
import {
  matchingStep,
  newRecoveryCodes,
  newTotpSecret,
  openTotpSecret,
  otpauthUri,
  parseCode,
  recoveryCodeHash,
  STEP_MS,
  sealTotpSecret,
  stepAt,
  totpCode,
} from "./totp.ts";

/** "12345678901234567890", the secret of the RFC's test vectors. */
const SECRET = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ";

describe("TOTP", () => {
  // RFC 6238 appendix B has eight digits, of which these are the last six.
  it.each([
    [59, "287082"],
    [1_111_111_109, "081804"],
    [1_111_111_111, "050471"],
    [1_234_567_890, "005924"],
    [2_000_000_000, "279037"],
    [20_000_000_000, "353130"],
  ])("gives the code of RFC 6238 at %i s", (seconds, code) => {
    expect(totpCode(SECRET, stepAt(seconds * 1_000))).toBe(code);
  });

  it("accepts one step of drift in each direction, and no more", () => {
    const found = [98, 99, 100, 101, 102].map((step) =>
      matchingStep(SECRET, totpCode(SECRET, step), [100 * STEP_MS]),
    );
    expect(found).toEqual([undefined, 99, 100, 101, undefined]);
  });

  it("generates secrets of 160 bits without padding", () => {
    expect(newTotpSecret()).toMatch(/^[A-Z2-7]{32}$/);
  });

  it("escapes the names in the link, with one colon and no plus sign for a space", () => {
    expect(otpauthUri(SECRET, { issuer: "Küche & Hof:2", account: "ada+x@y" })).toBe(
      `otpauth://totp/K%C3%BCche%20%26%20Hof%202:ada%2Bx%40y?issuer=K%C3%BCche%20%26%20Hof%202&secret=${SECRET}&algorithm=SHA1&digits=6&period=30`,
    );
  });

  it("opens a sealed secret only with its user's seed", () => {
    const sealed = sealTotpSecret(testSeed("ada"), "factor", SECRET);
    expect(openTotpSecret(testSeed("ada"), "factor", sealed)).toBe(SECRET);
    expect(() => openTotpSecret(testSeed("bob"), "factor", sealed)).toThrow("Cannot decrypt");
  });
});

describe("a typed code", () => {
  it.each([
    "005924",
    "005 924",
    "005-924",
    " 005924\n",
    "005\u00A0924",
    "\u202A005924\u202C",
    "００５９２４",
  ])("%j keeps its leading zeros", (typed) =>
    expect(parseCode(typed)).toEqual({ kind: "totp", text: "005924" }),
  );

  it.each(["", " ", "5924", "0059245", "00592x", "anything", "ABCD-EFGH-JKM!"])(
    "%j is malformed",
    (typed) => {
      expect(parseCode(typed)).toBeUndefined();
    },
  );

  it("matches a recovery code in lower case and with spaces", () => {
    const { codes, hashes } = newRecoveryCodes(testSeed("ada"));
    const typed = codes.map((code) => parseCode(code.toLowerCase().replaceAll("-", " "))?.text ?? "");
    expect(typed.map((text) => recoveryCodeHash(testSeed("ada"), text))).toEqual(hashes);
    expect(new Set(hashes).size).toBe(10);
  });
});
