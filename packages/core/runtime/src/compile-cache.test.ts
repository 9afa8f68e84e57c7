import { execFileSync } from "node:child_process";
import {
  chmodSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, it } from "vitest";

const isRoot = process.geteuid?.() === 0;
let home: string;

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "compile-cache-"));
  return () => rmSync(home, { recursive: true });
});

/** Asks a new process, because a cache cannot be turned off again. */
function usesCache(directory: string, env: NodeJS.ProcessEnv = {}): boolean {
  const program = `const { useCompileCache } = await import(process.argv[1]);
    useCompileCache(process.argv[2]);
    console.log((await import("node:module")).getCompileCacheDir() !== undefined);`;
  const args = [
    "--input-type=module",
    "-e",
    program,
    join(import.meta.dirname, "compile-cache.ts"),
    directory,
  ];
  return execFileSync(process.execPath, args, { encoding: "utf8", env }) === "true\n";
}

it("keeps compiled code in a new directory that only its user can open", () => {
  const cache = join(home, ".cache", "pictl");
  expect(usesCache(cache)).toBe(true);
  expect(statSync(cache).mode & 0o777).toBe(0o700);
});

it("runs without a cache if its directory cannot be created", () => {
  writeFileSync(join(home, "file"), "");
  expect(usesCache(join(home, "file", "cache"))).toBe(false);
});

it("creates no directory if the user has turned the cache off", () => {
  expect(usesCache(join(home, "cache"), { NODE_DISABLE_COMPILE_CACHE: "1" })).toBe(false);
  expect(readdirSync(home)).toEqual([]);
});

it.each(["777", "1777"])("uses no cache directory with the mode %s", (mode) => {
  chmodSync(home, mode);
  expect(usesCache(home)).toBe(false);
});

it.runIf(isRoot)("creates nothing as root in another user's home", () => {
  chownSync(home, 1_000, 1_000);
  expect(usesCache(join(home, ".cache", "pictl"))).toBe(false);
  expect(readdirSync(home)).toEqual([]);
});

it.runIf(isRoot)("does not follow a link to a directory of root's that another user could replace", () => {
  mkdirSync(join(home, "peer", "cache"), { recursive: true });
  chownSync(join(home, "peer"), 1_000, 1_000);
  symlinkSync("peer/cache", join(home, "link"));
  expect(usesCache(join(home, "link"))).toBe(false);
});

it("deletes only the caches of other Node versions that are older than a month", () => {
  const kept = ["notes", `${process.version}-x64-1a2b3c4d-0`, "v24.2.0-x64-1a2b3c4d-0"];
  const stale = "v24.1.0-x64-1a2b3c4d-0";
  for (const name of [...kept, stale]) {
    mkdirSync(join(home, name, "code"), { recursive: true });
    if (!name.startsWith("v24.2.")) utimesSync(join(home, name), 0, 0);
  }
  usesCache(home);
  expect(readdirSync(home)).toEqual(expect.arrayContaining(kept));
  expect(readdirSync(home)).not.toContain(stale);
});
