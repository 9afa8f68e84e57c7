import { describe, expect, it } from "vitest";
import { BLOCK, cutUpTo } from "./audit-store.ts";

const at = (sequence: number) => ({ sequence, hash: "" });
const retention = { maxRecords: 2_000, maxAgeMs: 1, minRecords: 1_000 };

describe("cutUpTo", () => {
  it("prunes whole blocks beyond the record limit", () => {
    expect(cutUpTo(at(0), at(2_000 + BLOCK - 1), undefined, retention)).toBeUndefined();
    expect(cutUpTo(at(0), at(2_000 + BLOCK), undefined, retention)).toBe(BLOCK);
    expect(cutUpTo(at(500), at(9_000), undefined, retention)).toBe(7_000);
  });

  it("prunes expired records but keeps the minimum number", () => {
    expect(cutUpTo(at(0), at(1_800), 700, retention)).toBe(500);
    expect(cutUpTo(at(0), at(1_800), 1_800, retention)).toBe(500);
    expect(cutUpTo(at(0), at(1_400), 1_400, retention)).toBeUndefined();
  });
});
