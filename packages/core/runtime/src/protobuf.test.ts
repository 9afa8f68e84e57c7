import { expect, it } from "vitest";
import { DecodedFields, encodeFields, mapFields, repeatedFields } from "./protobuf.ts";

const hexOf = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");
const decode = (hex: string) => new DecodedFields(Buffer.from(hex, "hex"));

it("encodes integers and text, and leaves out undefined fields", () => {
  expect(
    hexOf(
      encodeFields([
        [1, 150],
        [2, "é"],
        [3, undefined],
      ]),
    ),
  ).toBe("0896011202c3a9");
});

it("encodes each value of a repeated field, including empty ones", () => {
  expect(hexOf(encodeFields(repeatedFields(1, ["a", ""])))).toBe("0a01610a00");
});

it("decodes the entries of a map in order", () => {
  const fields = new DecodedFields(encodeFields(mapFields(4, Object.entries({ b: 2, a: 1 }))));
  expect(fields.messages(4).map((entry) => [entry.text(1), entry.integer(2)])).toEqual([
    ["b", 2],
    ["a", 1],
  ]);
});

it("gives missing fields their proto3 defaults", () => {
  const fields = decode("");
  expect([fields.integer(1), fields.text(2), fields.messages(3)]).toEqual([0, "", []]);
});

it("takes the last value of a field that occurs twice", () => {
  expect(decode("08010802").integer(1)).toBe(2);
});

it("skips fixed-width fields that a later version of a protocol adds", () => {
  expect(decode("15000000001900000000000000000807").integer(1)).toBe(7);
});

it.each([
  ["a truncated field", "0a0561"],
  ["text that is not UTF-8", "0a01ff"],
  ["an integer in place of text", "0801"],
  ["more than 16,384 fields", "1000".repeat(16_385)],
])("rejects %s", (_case, hex) => {
  expect(() => decode(hex).text(1)).toThrow();
});
