import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { loadScript } from "./cached-script.ts";

/** A script that has run once, and saved its cache. */
function cachedScript() {
  const directory = mkdtempSync(join(tmpdir(), "pictl-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const [file, cache] = [join(directory, "program.js"), join(directory, "get.cache")];
  writeFileSync(file, "(() => 1)()");
  const run = (cacheFile = cache) => {
    const { script, saveCache } = loadScript(file, cacheFile);
    const result: unknown = script.runInThisContext();
    saveCache();
    return { result, wasCached: script.cachedDataRejected === false };
  };
  expect(run()).toEqual({ result: 1, wasCached: false });
  return { directory, file, cache, run };
}

it("uses the cache of an earlier run, and does not write it again", () => {
  const { cache, run } = cachedScript();
  const { ino } = statSync(cache);
  expect(run()).toEqual({ result: 1, wasCached: true });
  expect(statSync(cache).ino).toBe(ino);
});

it("ignores the cache of another source of the same length", () => {
  const { file, run } = cachedScript();
  writeFileSync(file, "(() => 2)()");
  expect(run()).toEqual({ result: 2, wasCached: false });
});

it.for<[string, (content: Buffer) => Uint8Array]>([
  ["empty", (content) => content.subarray(0, 0)],
  ["truncated", (content) => content.subarray(0, -8)],
  ["damaged", (content) => content.map((byte, index) => (index === content.length - 9 ? ~byte : byte))],
])("replaces a cache that is %s", ([, damage]) => {
  const { cache, run } = cachedScript();
  writeFileSync(cache, damage(readFileSync(cache)));
  expect([run().wasCached, run().wasCached]).toEqual([false, true]);
});

it("ignores another user's cache", () => {
  const { cache, run } = cachedScript();
  const user = vi.spyOn(process as { geteuid(): number }, "geteuid").mockReturnValue(statSync(cache).uid + 1);
  onTestFinished(() => user.mockRestore());
  expect(run().wasCached).toBe(false);
});

it("runs if the cache cannot be written", () => {
  const { directory, file, run } = cachedScript();
  expect(run(join(file, "get.cache")).result).toBe(1);
  expect(readdirSync(directory).toSorted()).toEqual(["get.cache", "program.js"]);
});
