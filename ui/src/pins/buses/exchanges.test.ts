import { MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import {
  formatAscii,
  formatHexBytes,
  type I2cDraft,
  operationOf,
  operationText,
  parseHexBytes,
  scanRows,
} from "./exchanges.ts";

const draft: I2cDraft = { op: "read-register", register: "0f", length: "2", bytes: "60 a0" };

describe("operationOf", () => {
  it.each<readonly [I2cDraft["op"], object, string]>([
    ["read-register", { op: "read-register", register: 15, length: 2 }, "read 2 from 0x0f"],
    ["write-register", { op: "write-register", register: 15, bytes: [0x60, 0xa0] }, "wrote 2 to 0x0f"],
    ["read", { op: "read", length: 2 }, "read 2"],
    ["write", { op: "write", bytes: [0x60, 0xa0] }, "wrote 2"],
  ])("builds a %s operation", (op, operation, text) => {
    expect(operationOf({ ...draft, op })).toEqual(operation);
    expect(operationText(operationOf({ ...draft, op }))).toBe(text);
  });

  it.each<readonly [Partial<I2cDraft>, string]>([
    [{ register: "" }, "register"],
    [{ register: "0f 10" }, "register"],
    [{ length: "0" }, "length"],
    [{ length: "many" }, "length"],
    [{ op: "write", bytes: "" }, "bytes"],
    [{ op: "write", bytes: "zz" }, "bytes"],
  ])("reports the invalid field in %j", (changes, field) => {
    try {
      operationOf({ ...draft, ...changes });
      expect.unreachable();
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      expect(error.details.fields?.map((problem) => problem.field)).toEqual([field]);
    }
  });
});

describe("parseHexBytes", () => {
  it.each([
    ["48 0a", [0x48, 0x0a]],
    ["0x48, 0x0A;f", [0x48, 0x0a, 0x0f]],
    ["480aff", [0x48, 0x0a, 0xff]],
    ["", []],
  ])("parses %s", (text, bytes) => {
    expect(parseHexBytes(text)).toEqual(bytes);
  });

  it.each(["zz", "123", "0x", "48 -1"])("rejects %s", (text) => {
    expect(parseHexBytes(text)).toBeNull();
  });

  it("rejects more bytes than fit in a transaction", () => {
    expect(parseHexBytes("00".repeat(4_096))).toHaveLength(4_096);
    expect(parseHexBytes("00".repeat(4_097))).toBeNull();
  });

  it("parses its own formatted output", () => {
    const all = Array.from({ length: 256 }, (_, byte) => byte);
    expect(parseHexBytes(formatHexBytes(all))).toEqual(all);
  });
});

describe("formatAscii", () => {
  it("shows unprintable bytes as dots", () => {
    expect(formatAscii([0x48, 0x69, 0, 0x7f, 0xff])).toBe("Hi...");
  });
});

describe("scanRows", () => {
  const cells = scanRows([0x48, 0x76], new Set([0x48])).flat();

  it("has a cell for each of 128 addresses, in order", () => {
    expect(cells.map(({ address }) => address)).toEqual(Array.from({ length: 128 }, (_, index) => index));
  });

  it("distinguishes responding, reserved, silent and unscanned addresses", () => {
    const stateAt = (address: number) => cells[address]?.state;
    expect([0x02, 0x03, 0x48, 0x76, 0x77, 0x78].map(stateAt)).toEqual([
      "outside",
      "silent",
      "reserved",
      "answers",
      "silent",
      "outside",
    ]);
  });
});
