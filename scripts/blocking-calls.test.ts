// The peer's main thread drives pins and answers probes, so it must not wait for a disk. This finds the calls that could.
// test/integration/slow-card.test.ts checks a running peer, with its libraries.
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { ALLOWED_CALLS, OTHER_PROGRAMS } from "./blocking-calls.ts";
import { repositoryRoot } from "./processes.ts";

const SOURCES = ["{packages/*,packages/*/*,peer}/src/**/*.ts", "scripts/peer-entry.ts"];
const TEST_CODE = /\.(test|fixture)\.ts$|\/testing\/|contract-suite/;

/** Looking a path up is left out: the kernel answers from its cache of directory entries. */
const BLOCKING_FUNCTIONS = ["node:fs", "node:child_process"]
  .flatMap((module) => Object.keys(process.getBuiltinModule(module) ?? {}))
  .filter((name) => name.endsWith("Sync") && !/^(access|close|exists|[fl]?stat)Sync$/.test(name));
const BLOCKING_HELPERS = ["makeDirectory", "readLimitedFileSync"];

/** Names are matched wherever they appear, which also finds a renamed import. */
const BLOCKING = new RegExp(
  [
    String.raw`\b(${BLOCKING_FUNCTIONS.join("|")})\b`,
    String.raw`(?<![.#]|async )\b(${BLOCKING_HELPERS.join("|")})(?=\(.*\)[^:])`,
    String.raw`\bflushCompileCache\b`,
    String.raw`\bDatabaseSync(?=\)?\(| as )`,
    String.raw`PRAGMA (synchronous|wal_\w+)( = \w+)?`,
    // These bypass `syncFile`, and so could occupy the whole thread pool.
    String.raw`\b(flush|sync): true|\bO_D?SYNC\b|\b(fsync|f?datasync)(?=[(,])`,
  ].join("|"),
  "g",
);

function blockingCallsIn(source: string): string[] {
  const code = source.replaceAll(/^\s*(\/\/|\/?\*).*$/gm, "");
  const syncsHandle =
    /\bopen\b[^;]*"node:fs\/promises"|\bFileHandle\b/.test(code) && code.includes(".sync()");
  return [...new Set(code.match(BLOCKING)), ...(syncsHandle ? ["FileHandle.sync"] : [])].sort();
}

it("the peer makes no blocking calls except those listed in blocking-calls.ts", () => {
  const found = globSync(SOURCES, { cwd: repositoryRoot })
    .filter((file) => !TEST_CODE.test(file) && !OTHER_PROGRAMS.some((pattern) => pattern.test(file)))
    .map((file) => [file, blockingCallsIn(readFileSync(join(repositoryRoot, file), "utf8"))] as const)
    .filter(([, calls]) => calls.length > 0);
  const allowed = Object.values(ALLOWED_CALLS).flatMap((files) => Object.entries(files));
  const advice = "Use node:fs/promises, `syncFile` or `openDatabase`, or list the call with its reason";
  expect(Object.fromEntries(found), advice).toEqual(Object.fromEntries(allowed));
});

it.each([
  ['import { fsyncSync as flush } from "node:fs";', "fsyncSync"],
  ["fs.appendFileSync(path, text);", "appendFileSync"],
  ['spawnSync("sync");', "spawnSync"],
  ["new sqlite.DatabaseSync(path);", "DatabaseSync"],
  ['database.get("PRAGMA synchronous = FULL");', "PRAGMA synchronous = FULL"],
  ["makeDirectory(path, 0o700);", "makeDirectory"],
  ["await writeFile(path, text, { flush: true });", "flush: true"],
  ['import { open } from "node:fs/promises"; await file.sync();', "FileHandle.sync"],
])("the check for blocking calls finds %s", (source, call) => {
  expect(blockingCallsIn(source)).toEqual([call]);
});
