import { describe, expect, test } from "vitest";
import { wantsReplacement } from "./own-document.ts";

const options = { overheadFraction: 0.2, overheadBytes: 1000 };

describe("a document", () => {
  test("is replaced when its tombstones exceed the allowed share of its content", () => {
    expect(wantsReplacement({ encodedBytes: 12_001, freshBytes: 10_000 }, options)).toBe(true);
    expect(wantsReplacement({ encodedBytes: 12_000, freshBytes: 10_000 }, options)).toBe(false);
  });

  test("is not replaced to save only a few bytes", () => {
    expect(wantsReplacement({ encodedBytes: 1002, freshBytes: 2 }, options)).toBe(false);
    expect(wantsReplacement({ encodedBytes: 1003, freshBytes: 2 }, options)).toBe(true);
  });
});
