import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { afterEach, beforeEach, expect, it } from "vitest";
import { isForgetting } from "../storage/data-directory.ts";
import { noteDismissal } from "./dismissal.ts";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "pi-controller-dismissed-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

it("retries recording that the identity must be erased until the disk is writable", async () => {
  const clock = new VirtualClock();
  const directory = join(folder, "data");
  const problems: string[] = [];
  const logger = {
    ...silentLogger,
    error: (_fields: object, message: string) => void problems.push(message),
  };
  const noted = noteDismissal({ clock, logger }, directory);
  await expect.poll(() => problems).toHaveLength(1);
  mkdirSync(directory);
  await clock.advance(10_000);
  await noted;
  expect(isForgetting(directory)).toBe(true);
});
