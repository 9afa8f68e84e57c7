import { mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { wasWrittenTo } from "./store.ts";

it("counts a directory as used although a copy has given it an earlier time", async () => {
  const path = mkdtempSync(join(tmpdir(), "pi-controller-store-"));
  onTestFinished(() => rmSync(path, { recursive: true }));
  expect(await wasWrittenTo(path)).toBe(false);
  writeFileSync(join(path, "count"), "7");
  utimesSync(path, 0, 0);
  expect(await wasWrittenTo(path)).toBe(true);
});
