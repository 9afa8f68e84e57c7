import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { silentLogger, systemClock } from "@pi-controller/runtime";
import { beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { watchedFile } from "./watched-file.ts";

let directory: string;
let file: string;
let text: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "pi-controller-watched-"));
  file = join(directory, "data", "pins");
  text = "";
  mkdirSync(dirname(file));
  return () => rmSync(directory, { recursive: true });
});

async function start(clock = systemClock()): Promise<void> {
  const watched = watchedFile(
    { clock, logger: silentLogger },
    { name: "pins", file, delayMs: 1, maxBytes: 100, onText: (read) => void (text = read) },
  );
  onTestFinished(() => watched.stop());
  await watched.start();
}

async function expectText(expected: string): Promise<void> {
  await expect.poll(() => text, { interval: 5, timeout: 4_000 }).toBe(expected);
}

it("sets no timer while nothing changes", async () => {
  const clock = systemClock();
  const setTimer = vi.spyOn(clock, "setTimer");
  await start(clock);
  expect(setTimer).not.toHaveBeenCalled();
});

it("follows a file that is created, replaced, rewritten and deleted", async () => {
  await start();
  writeFileSync(file, "created");
  await expectText("created");
  writeFileSync(join(directory, "draft"), "replaced");
  renameSync(join(directory, "draft"), file);
  await expectText("replaced");
  writeFileSync(file, "rewritten");
  await expectText("rewritten");
  rmSync(file);
  await expectText("");
});

it("follows a link to a file in another directory", async () => {
  symlinkSync("../target", file);
  await start();
  writeFileSync(join(directory, "target"), "linked");
  await expectText("linked");
});

it("follows a file whose directory is deleted and created again", async () => {
  writeFileSync(file, "before");
  await start();
  rmSync(dirname(file), { recursive: true });
  await expectText("");
  mkdirSync(dirname(file));
  writeFileSync(file, "after");
  await expectText("after");
});
