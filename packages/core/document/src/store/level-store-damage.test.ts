import { cp, mkdtemp, readFile, rm, stat, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Random, randomInteger, seededRandom } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { levelFile } from "../testing/level-files.ts";
import { contentOf, entryOf, textOfEntry } from "../testing/text-entries.ts";
import { levelStore } from "./level-store.ts";
import type { LogChange } from "./store.ts";

/** Several documents across many blocks. Damage from a bad card is either detected, or loses only the latest writes. */

const WRITES = 100;
const MAIN_LOG = "mesh";
/** These are written in turn, so that the last write of each is in the middle of the overall history. */
const SIDE_LOGS = ["a", "b", "c", "d", "e"] as const;
/** The block size of LevelDB's log. Damage loses the rest of its block. */
const BLOCK_BYTES = 32_768;
const SECTOR_BYTES = 512;
const LOG = /\.log$/;
const ROUNDS = 25;

type Content = Record<string, readonly string[]>;

const seed = Number(process.env["SEED"] ?? 1);
/** The store's content after each write, as text. */
const history: string[] = [];
let parent: string;
/** The directory of a process that was killed after its last write. All data is in LevelDB's log. */
let logged: string;
/** The same directory after reopening and closing. All data is in a table. */
let tabled: string;

beforeAll(async () => {
  parent = await mkdtemp(join(tmpdir(), "level-damage-"));
  const directory = join(parent, "running");
  const random = seededRandom(seed);
  const store = levelStore({ directory });
  await store.open();
  let content: Content = await contentOf(store);
  history.push(textOf(content));
  for (let number = 0; number < WRITES; number++) {
    const changes = Array.from({ length: 1 + randomInteger(random, 3) }, () => randomChange(random, number));
    await store.write(changes);
    content = applied(content, changes);
    history.push(textOf(content));
  }
  logged = join(parent, "logged");
  await cp(directory, logged, { recursive: true });
  await store.close();
  tabled = join(parent, "tabled");
  await cp(logged, tabled, { recursive: true });
  expect(await outcome(tabled)).toEqual(content);
});
afterAll(() => rm(parent, { recursive: true, force: true }));

function randomChange(random: Random, number: number): LogChange {
  const side = SIDE_LOGS[Math.floor((number * SIDE_LOGS.length) / WRITES)] as string;
  const log = random.next() < 0.8 ? side : MAIN_LOG;
  const chance = random.next();
  if (chance < 0.02) return { kind: "drop", log };
  // Some do not fit into one block.
  const length = randomInteger(random, chance > 0.98 ? 3 * BLOCK_BYTES : 3000);
  // No two entries are the same.
  const text = Array.from({ length: Math.ceil(length / 10) }, () => random.next().toString(36).slice(2, 12));
  const entry = entryOf(`${number} ${text.join("")}`);
  return { kind: chance < 0.06 ? "replace" : "append", log, entry };
}

function applied(content: Content, changes: readonly LogChange[]): Content {
  const next = { ...content };
  for (const change of changes) {
    const { log, kind } = change;
    const before = kind === "append" ? (next[log] ?? []) : [];
    if (kind === "drop") delete next[log];
    else next[log] = [...before, textOfEntry(change.entry)];
  }
  return next;
}

/** The content that the next process finds, or how it fails. */
async function outcome(directory: string): Promise<Content | string> {
  const store = levelStore({ directory });
  try {
    await store.open();
    return await contentOf(store);
  } catch (error) {
    if (error instanceof MeshError) return error.code;
    throw error;
  } finally {
    await store.close();
  }
}

/** Modifies a file, and returns the length of the history that survives, or how reading fails. */
async function found(
  original: string,
  name: RegExp,
  change: (bytes: Buffer) => void,
): Promise<number | string> {
  const directory = await mkdtemp(join(parent, "copy-"));
  try {
    await cp(original, directory, { recursive: true });
    const path = await levelFile(directory, name);
    const bytes = await readFile(path);
    change(bytes);
    await writeFile(path, bytes);
    const content = await outcome(directory);
    // LevelDB cleans up when it opens, which must not hide the loss from the next open.
    expect(await outcome(directory)).toEqual(content);
    if (typeof content === "string") return content;
    const length = history.indexOf(textOf(content));
    return length < 0 ? "a mixture" : length;
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

function textOf(content: Content): string {
  return JSON.stringify([MAIN_LOG, ...SIDE_LOGS].map((log) => content[log] ?? []));
}

test.each([0, 0.01, 0.5, 0.999])("detects a table that is truncated to %f of its size", async (fraction) => {
  const directory = join(parent, `cut-${fraction}`);
  await cp(tabled, directory, { recursive: true });
  const path = await levelFile(directory, /\.ldb$/);
  await truncate(path, Math.floor((await stat(path)).size * fraction));
  expect(await outcome(directory)).toBe("DATA_LOSS");
});

const damages = [
  {
    name: "a flipped bit",
    damage: (bytes: Buffer, at: number, random: Random) => {
      bytes[at] = (bytes[at] ?? 0) ^ (1 << randomInteger(random, 8));
    },
  },
  {
    name: "a lost sector",
    damage: (bytes: Buffer, at: number) => {
      const start = at - (at % SECTOR_BYTES);
      bytes.subarray(start, start + SECTOR_BYTES).fill(0);
    },
  },
];

describe.each(damages)("a database of several documents with $name", ({ damage }) => {
  test("in LevelDB's log reports the damage or falls back to a consistent earlier state", async () => {
    const random = seededRandom(seed);
    const { length } = await readFile(await levelFile(logged, LOG));
    const blocks = Math.ceil(length / BLOCK_BYTES);
    expect(blocks).toBeGreaterThan(5);
    const outcomes: (number | string)[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      // Often damage the last block, which no data follows.
      const start = (round % 5 === 0 ? blocks - 1 : randomInteger(random, blocks)) * BLOCK_BYTES;
      const at = start + randomInteger(random, Math.min(BLOCK_BYTES, length - start));
      const result = await found(logged, LOG, (bytes) => damage(bytes, at, random));
      expect([expect.any(Number), "DATA_LOSS"], `byte ${at} with SEED=${seed}`).toContainEqual(result);
      outcomes.push(result);
    }
    expect(outcomes, `SEED=${seed}`).toContain("DATA_LOSS");
    // In some runs, only the end of the history was lost.
    expect(outcomes.filter((result) => typeof result === "number" && result < WRITES).length).toBeGreaterThan(
      0,
    );
  });

  test.each([
    { place: "a table", name: /\.ldb$/ },
    { place: "its manifest", name: /^MANIFEST-/ },
  ])("in $place reports the damage or loses nothing", async ({ name }) => {
    const random = seededRandom(seed);
    const { length } = await readFile(await levelFile(tabled, name));
    const outcomes: (number | string)[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      const at = randomInteger(random, length);
      const result = await found(tabled, name, (bytes) => damage(bytes, at, random));
      expect([WRITES, "DATA_LOSS"], `byte ${at} with SEED=${seed}`).toContain(result);
      outcomes.push(result);
    }
    expect(outcomes, `SEED=${seed}`).toContain("DATA_LOSS");
  });
});
