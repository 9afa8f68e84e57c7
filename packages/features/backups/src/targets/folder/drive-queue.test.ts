// Opening a named pipe that has no writer blocks a thread of libuv's pool, as a call to a hung network share does.
import { execFileSync } from "node:child_process";
import { closeSync, mkdirSync, mkdtempSync, openSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MINUTE_MS } from "@pi-controller/schema";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { locationOf } from "../target-identity.ts";
import { DriveQueue } from "./drive-queue.ts";
import { folderTarget } from "./folder-target.ts";

const MORE_THAN_THE_POOL = 20;
let directory: string;
let nas: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "drive-queue-"));
  nas = join(directory, "nas");
  mkdirSync(nas);
  execFileSync("mkfifo", [join(nas, "pipe")]);
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
});
afterEach(async () => {
  vi.useRealTimers();
  await unblock();
  rmSync(directory, { recursive: true, force: true });
});

/** @returns the errors of the reads */
async function hang(): Promise<string[]> {
  const target = await folderTarget(nas);
  const reads = Array.from({ length: MORE_THAN_THE_POOL }, () => target.read("pipe").then(String, String));
  await vi.advanceTimersByTimeAsync(MINUTE_MS);
  return Promise.all(reads);
}

async function unblock(): Promise<void> {
  await vi.waitFor(
    () => {
      closeSync(openSync(join(nas, "pipe"), "r+"));
      return folderTarget(nas);
    },
    { timeout: 10_000 },
  );
}

it("fails all calls to a hung drive after a minute", async () => {
  expect([...new Set(await hang())]).toEqual([expect.stringContaining(`${nas} is not responding`)]);
});

it("sends no further call to a hung drive", async () => {
  await hang();
  await expect(folderTarget(nas)).rejects.toThrow("is not responding");
  await expect(locationOf({ kind: "folder", place: nas })).rejects.toThrow("is not responding");
});

it("writes to another drive while one hangs", async () => {
  await hang();
  await (await folderTarget(join(directory, "usb"))).write("copy", Buffer.from("x"));
  expect(readdirSync(join(directory, "usb"))).toEqual(["copy"]);
});

it("uses a drive again once its late call has returned", async () => {
  await hang();
  await unblock();
  await (await folderTarget(nas)).write("copy", Buffer.from("x"));
  expect(readdirSync(nas)).toContain("copy");
});

it("lists the files in all subfolders, and nothing else", async () => {
  const target = await folderTarget(nas);
  for (const name of ["config", "data/3f/pack"]) await target.write(name, Buffer.from("x"));
  expect((await target.list("")).map(({ path }) => path).toSorted()).toEqual(["config", "data/3f/pack"]);
  expect(await target.list("data")).toEqual([{ path: "3f/pack", bytes: 1 }]);
  expect(await target.list("missing")).toEqual([]);
});

it("gives a large file time to cross a slow line", async () => {
  const transfer = Promise.withResolvers<string>();
  const result = new DriveQueue(nas).run(() => transfer.promise, 100e6);
  await vi.advanceTimersByTimeAsync(30 * MINUTE_MS);
  transfer.resolve("written");
  expect(await result).toBe("written");
});
