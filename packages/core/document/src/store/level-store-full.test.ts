import { execFile } from "node:child_process";
import { mkdtemp, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { describe, expect, onTestFinished, test } from "vitest";
import { levelFile } from "../testing/level-files.ts";
import { contentOf, entryOf } from "../testing/text-entries.ts";
import { levelStore } from "./level-store.ts";

const ROOM_BYTES = 64 * 1024;
const LARGE = "x".repeat(2 * ROOM_BYTES);

const WRITER = `
  import { entryOf } from "../testing/text-entries.ts";
  import { levelStore } from "./level-store.ts";
  const [directory, next] = process.argv.slice(1);
  const store = levelStore({ directory });
  await store.open();
  const entry = entryOf("y".repeat(${LARGE.length}));
  await store.write([{ kind: "replace", log: "a", entry }]).catch((error) => console.log(error.code));
  await (next === "probe" ? store.probe() : store.write([{ kind: "append", log: "a", entry: entryOf("small") }]));
  await store.close();
`;

async function contentIn(directory: string): Promise<Record<string, readonly string[]>> {
  const store = levelStore({ directory });
  await store.open();
  return contentOf(store).finally(() => store.close());
}

/** Returns the directory of a process that failed to replace a large log under a limit on file size, and then did `next`. */
async function afterFailedReplace(next: "append" | "probe"): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "store-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const store = levelStore({ directory });
  await store.open();
  await store.write([{ kind: "append", log: "a", entry: entryOf(LARGE) }]);
  await store.close();
  // Reopening moves the entry into a table, which the limit might not allow.
  await contentIn(directory);
  const command = [process.execPath, "--input-type=module", "--eval", WRITER, directory, next];
  const args = [`--fsize=${ROOM_BYTES}`, ...command];
  const { stdout } = await promisify(execFile)("prlimit", args, { cwd: import.meta.dirname });
  expect(stdout.trim()).toBe("RESOURCE_EXHAUSTED");
  return directory;
}

describe.runIf(process.platform === "linux")("after a replacement that did not fit on the disk", () => {
  test("a small write succeeds without room for a copy of the old entries", async () => {
    expect(await contentIn(await afterFailedReplace("append"))).toEqual({ a: [LARGE, "small"] });
  });

  test("a probe writes to the disk although there is nothing to restore", async () => {
    const directory = await afterFailedReplace("probe");
    expect((await stat(await levelFile(directory, /\.log$/))).size).toBeGreaterThan(0);
    expect(await contentIn(directory)).toEqual({ a: [LARGE] });
  });
});
