import { cp, mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { randomInteger, seededRandom } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { levelFile } from "../testing/level-files.ts";
import { contentOf, entryOf } from "../testing/text-entries.ts";
import { levelStore } from "./level-store.ts";

/** How a power cut or a bad card can damage LevelDB's own log. `SimulatedDisk` models this behaviour. */

/** All of these writes fit into one 32 kB block of LevelDB's log. */
const WRITES = 40;
const ROUNDS = 15;

let parent: string;
/** The directory of a process that was killed after `WRITES` writes, without closing the store. */
let killed: string;
/** The length of LevelDB's log after each write. */
const ends: number[] = [];
beforeAll(async () => {
  parent = await mkdtemp(join(tmpdir(), "level-crash-"));
  const directory = join(parent, "running");
  const store = levelStore({ directory });
  await store.open();
  await contentOf(store);
  for (let number = 0; number < WRITES; number++) {
    // Each write changes two logs, so that a partial write would show.
    const entry = entryOf(`${number} ${"x".repeat((number * 37) % 300)}`);
    await store.write([
      { kind: "append", log: "a", entry },
      { kind: "append", log: "b", entry },
    ]);
    ends.push((await stat(await levelFile(directory, /\.log$/))).size);
  }
  killed = join(parent, "killed");
  await cp(directory, killed, { recursive: true });
  await store.close();
});
afterAll(() => rm(parent, { recursive: true, force: true }));

/** Modifies the log, and returns how many writes the next process finds, or how it fails. */
async function found(change: (log: Buffer) => Buffer): Promise<number | string> {
  const directory = await mkdtemp(join(parent, "copy-"));
  await cp(killed, directory, { recursive: true });
  const path = await levelFile(directory, /\.log$/);
  await writeFile(path, change(await readFile(path)));
  const store = levelStore({ directory });
  try {
    await store.open();
    const { a = [], b = [] } = await contentOf(store);
    expect(b).toEqual(a);
    const numbers = a.map((text) => Number(text.split(" ")[0]));
    expect(numbers).toEqual(numbers.map((_, index) => index));
    return numbers.length;
  } catch (error) {
    if (error instanceof MeshError) return error.code;
    throw error;
  } finally {
    await store.close();
    await rm(directory, { recursive: true, force: true });
  }
}

/** The expected result if the log is intact up to a byte: the number of complete writes, or DATA_LOSS if there is none. */
function wholeBefore(at: number): number | string {
  const count = ends.filter((end) => end <= at).length;
  return count === 0 ? "DATA_LOSS" : count;
}

describe("a database whose log ends in the middle of a write", () => {
  test("keeps every write if the log is complete", async () => {
    expect(await found((log) => log)).toBe(WRITES);
  });

  test.each(["nothing", "zeros", "garbage"])(
    "keeps all earlier writes intact when %s follows",
    { timeout: 60_000 },
    async (tail) => {
      const seed = Number(process.env["SEED"] ?? 1);
      const random = seededRandom(seed);
      for (let round = 0; round < ROUNDS; round++) {
        const at = randomInteger(random, ends.at(-1) as number);
        const count = await found((log) => {
          if (tail === "nothing") return log.subarray(0, at);
          return log.map((byte, index) => {
            if (index < at) return byte;
            return tail === "zeros" ? 0 : randomInteger(random, 256);
          }) as Buffer;
        });
        expect(count, `cut at ${at} with SEED=${seed}`).toBe(wholeBefore(at));
      }
    },
  );
});

describe("a database with a flipped bit in the last block of its log", () => {
  // No DATA_LOSS, because this is the last block and nothing after the damage survives. To the document it looks like a
  // rolled-back disk.
  test("keeps the earlier writes, and silently loses the rest", async () => {
    const seed = Number(process.env["SEED"] ?? 1);
    const random = seededRandom(seed);
    for (let round = 0; round < ROUNDS; round++) {
      const at = randomInteger(random, ends.at(-1) as number);
      const count = await found((log) => {
        log[at] = (log[at] ?? 0) ^ (1 << randomInteger(random, 8));
        return log;
      });
      expect(count, `bit of byte ${at} with SEED=${seed}`).toBe(wholeBefore(at));
    }
  });
});
