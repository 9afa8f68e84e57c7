import { describe, expect, it } from "vitest";
import { decodeStrictly, typedValue, withoutQuotes } from "./typed-text.ts";

const TEXT = "name: küche # “warm”\r\n";
const utf16 = (text: string) => Buffer.from(text, "utf16le");

describe("decodeStrictly", () => {
  it.each([
    ["UTF-8", Buffer.from(TEXT)],
    ["UTF-8 with a byte-order mark", Buffer.from(`\uFEFF${TEXT}`)],
    ["UTF-16, as Notepad and PowerShell write it", utf16(`\uFEFF${TEXT}`)],
    ["big-endian UTF-16", utf16(`\uFEFF${TEXT}`).swap16()],
  ])("reads %s", (_encoding, bytes) => {
    expect(decodeStrictly(bytes)).toBe(TEXT);
  });

  it.each([
    ["UTF-16 without a byte-order mark", utf16("name: shed")],
    ["Windows-1252", Buffer.from("name: k\xFCche", "latin1")],
  ])("refuses %s, and says to save it as UTF-8", (_encoding, bytes) => {
    expect(() => decodeStrictly(bytes)).toThrow("Save the file as UTF-8");
  });
});

describe("typedValue", () => {
  it.each([
    ["AB-CD\r\n", "AB-CD"],
    ['\r\n  "AB-CD" \r\n', "AB-CD"],
    ["“AB-CD”\u00A0\u200B", "AB-CD"],
    ["# kitchen\n; attic\n// label\nAB-CD  # kitchen\n", "AB-CD"],
    ["https://pi:8080/#setup=AB-CD", "https://pi:8080/#setup=AB-CD"],
    ["AB\nCD", "AB\nCD"],
    ["# nothing else\r\n\r\n", ""],
  ])("of %j is %j", (text, value) => {
    expect(typedValue(text)).toBe(value);
  });
});

describe("withoutQuotes", () => {
  it("removes only surrounding pairs of quotes", () => {
    expect(['a"b', '"', " 'a b' ", "it's"].map(withoutQuotes)).toEqual(['a"b', '"', "a b", "it's"]);
  });
});
