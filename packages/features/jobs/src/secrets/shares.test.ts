import { hash } from "node:crypto";
import { describe, expect, it } from "vitest";
import { combine, type Share, sharesOf, split } from "./shares.ts";

const secret = Buffer.from("correct horse battery staple, and some salt");
const digest = hash("sha256", secret);
const threeShares = () => sharesOf(split(secret)) as readonly [Share, Share, Share];

describe("shares of a secret", () => {
  it("recover the secret from any two shares, but not from one", () => {
    const shares = threeShares();
    for (const [index, share] of shares.entries()) {
      expect(combine([share, share], digest)).toBeUndefined();
      expect(combine(shares.toSpliced(index, 1), digest)).toEqual(secret);
    }
  });

  it("have no part in common with another split, or with the secret", () => {
    const parts = [...split(secret), ...split(secret), secret.toString("base64")];
    expect(new Set(parts).size).toBe(7);
  });

  it("tolerate one forged share, and never yield a forged secret", () => {
    const [, second, third] = threeShares();
    const forged = split(Buffer.from("something else"));
    expect(combine([forged, [], second, third], digest)).toEqual(secret);
    expect(combine([forged, second], digest)).toBeUndefined();
  });
});
