import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { nextBootEpoch } from "./boot-epoch.ts";

const NOW_MS = 1_800_000_000_500;

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "pi-controller-epoch-"));
});
afterEach(() => rmSync(directory, { recursive: true }));

describe("nextBootEpoch", () => {
  it("counts from 1, and creates the data directory", async () => {
    const data = join(directory, "data");
    expect(await nextBootEpoch(data, NOW_MS)).toBe(1);
    expect(await nextBootEpoch(data, NOW_MS)).toBe(2);
  });

  it.each(["", "abc", "-1", "1.5", "\0\0", undefined])(
    "continues from the Unix time when the counter file contains %j",
    async (text) => {
      mkdirSync(join(directory, "documents"));
      if (text !== undefined) writeFileSync(join(directory, "boot-epoch"), text);
      expect(await nextBootEpoch(directory, NOW_MS)).toBe(1_800_000_000);
      expect(await nextBootEpoch(directory, NOW_MS)).toBe(1_800_000_001);
    },
  );
});
