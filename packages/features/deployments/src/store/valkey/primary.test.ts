import { describe, expect, it } from "vitest";
import { agreedPrimary, isUndisputed, type SentinelReport } from "./primary.ts";

/** `"a a? b2"` is three reports. The second is in doubt, and the third has epoch 2 instead of 1. */
function reports(text: string): SentinelReport[] {
  return text.split(" ").map((word) => ({
    primary: word.charAt(0),
    epoch: Number(/\d/.exec(word)?.[0] ?? 1),
    isInDoubt: word.endsWith("?"),
  }));
}

describe("the votes of three Sentinels", () => {
  it.each([
    { text: "a a a", primary: "a", isSafe: true },
    { text: "a a", primary: "a", isSafe: true },
    { text: "a", primary: undefined, isSafe: false },
    { text: "a a a?", primary: "a", isSafe: false },
    { text: "a a b2", primary: "a", isSafe: false },
    { text: "a a b0?", primary: "a", isSafe: true },
    { text: "a b0", primary: undefined, isSafe: false },
    { text: "a b2 b2", primary: "b", isSafe: false },
    { text: "a? a?", primary: undefined, isSafe: false },
  ])("$text: the primary is $primary, and a write to a is safe: $isSafe", ({ text, primary, isSafe }) => {
    expect(agreedPrimary(reports(text), 3)).toBe(primary);
    expect(isUndisputed("a", reports(text), 3)).toBe(isSafe);
  });
});
