import { describe, expect, it } from "vitest";
import { checkEntries, MAX_ENTRIES, storageKey } from "./object-store.ts";

describe("object validation", () => {
  it.each([
    ["an empty id", 0, "", "id"],
    ["an id of more than 256 bytes", 0, "é".repeat(129), "id"],
    ["a lone surrogate", 0, "\ud800", "id"],
    ["a negative partition", -1, "a", "partition"],
    ["a fractional partition", 0.5, "a", "partition"],
  ])("rejects %s", (_, partition, id, field) => {
    const details = { fields: [expect.objectContaining({ field })] };
    expect(() => storageKey({ partition, id })).toThrow(expect.objectContaining({ details }));
  });

  it("rejects an empty key or too many entries", () => {
    const value = new Uint8Array();
    expect(() => checkEntries(new Map([["", value]]))).toThrow("each key must be 1 to 256 bytes");
    const many = new Map(Array.from({ length: MAX_ENTRIES + 1 }, (_, index) => [String(index), value]));
    expect(() => checkEntries(many)).toThrow("at most 4096 entries, not 4097");
  });
});
