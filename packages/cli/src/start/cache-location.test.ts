import { chownSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { cacheDirectory, cacheNameOf } from "./cache-location.ts";

function temporaryHome(): string {
  const home = mkdtempSync(join(tmpdir(), "pictl-"));
  onTestFinished(() => rmSync(home, { recursive: true }));
  return home;
}

it("creates a cache directory that only its user can open", () => {
  const cache = join(temporaryHome(), ".cache");
  expect(cacheDirectory({ XDG_CACHE_HOME: cache })).toBe(join(cache, "pictl"));
  expect(statSync(join(cache, "pictl")).mode & 0o777).toBe(0o700);
});

it("has no cache directory if none can be created", () => {
  const file = join(temporaryHome(), "file");
  writeFileSync(file, "");
  expect(cacheDirectory({ XDG_CACHE_HOME: file })).toBeUndefined();
});

it("creates nothing as root in another user's home", () => {
  const home = temporaryHome();
  if (statSync(home).uid === 0) chownSync(home, 1_000, 1_000);
  const user = vi.spyOn(process as { geteuid(): number }, "geteuid").mockReturnValue(0);
  onTestFinished(() => user.mockRestore());
  expect(cacheDirectory({ XDG_CACHE_HOME: join(home, ".cache") })).toBeUndefined();
  expect(readdirSync(home)).toEqual([]);
});

it.each([
  [["get", "nodes"], "get.cache"],
  [["run", "--help"], "help.cache"],
  [[], "help.cache"],
  [["--context", "home", "status"], "other.cache"],
  [["../x"], "other.cache"],
])("keeps the code of %j in %s", (argv, name) => {
  expect(cacheNameOf(argv)).toBe(name);
});

it.each([
  ["get nodes", "get.nodes.cache"],
  ["run kitchen", "run.cache"],
])("keeps the code of pictl %s in %s", (line, name) => {
  expect(cacheNameOf(line.split(" "), ["nodes"])).toBe(name);
});
