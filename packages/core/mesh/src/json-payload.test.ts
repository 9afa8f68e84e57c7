import { describe, expect, it } from "vitest";
import { decodeJson, encodeJson } from "./json-payload.ts";

describe("a JSON payload", () => {
  it("round-trips unchanged", () => {
    for (const value of [null, 0, "ü", [1, { a: false }]])
      expect(decodeJson(encodeJson(value))).toEqual(value);
  });

  it.each([
    ["empty", []],
    ["truncated", [0x7b]],
    ["invalid UTF-8", [0x22, 0xff, 0x22]],
  ])("decodes to undefined if it is %s", (_what, bytes) => {
    expect(decodeJson(Uint8Array.from(bytes))).toBeUndefined();
  });
});
