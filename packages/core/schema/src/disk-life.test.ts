import { describe, expect, it } from "vitest";
import { diskLife, formatDiskBytes, formatYears } from "./disk-life.ts";

const GIGABYTE = 1e9;

describe("diskLife", () => {
  it("is shorter for more writes and for a worn card", () => {
    const card = { type: "sd-card", bytes: 32 * GIGABYTE } as const;
    const life = diskLife(card, GIGABYTE);
    expect(life?.least).toBeCloseTo((50 * 32) / 365);
    expect(life?.most).toBeCloseTo((1_000 * 32) / 365);
    expect(diskLife(card, 2 * GIGABYTE)?.least).toBeCloseTo((life?.least ?? 0) / 2);
    expect(diskLife(card, GIGABYTE, 0.9)?.least).toBeCloseTo((life?.least ?? 0) / 10);
    expect(diskLife(card, GIGABYTE, 1.1)?.most).toBe(0);
  });

  it("is unknown for a hard disk, or if nothing is written", () => {
    expect(diskLife({ type: "hdd", bytes: GIGABYTE }, GIGABYTE)).toBeNull();
    expect(diskLife({ type: "sd-card", bytes: GIGABYTE }, 0)).toBeNull();
  });
});

describe("formatting disk figures", () => {
  it.each([
    [0.01, 0.1, "less than a month to a month"],
    [0.5, 3.9, "6 months to 3 years"],
    [4, 90, "4 years to more than 20 years"],
    [21, 90, "more than 20 years"],
  ])("formats a range of %s to %s years", (least, most, text) => {
    expect(formatYears({ least, most })).toBe(text);
  });

  it.each([
    [0, "0 kB"],
    [999_600, "1 MB"],
    [1_234_000_000, "1.2 GB"],
    [63_864_569_856, "64 GB"],
    [5e15, "5000 TB"],
  ])("formats %s bytes", (bytes, text) => {
    expect(formatDiskBytes(bytes)).toBe(text);
  });
});
