import { type ChildProcess, spawn } from "node:child_process";
import { mkdtemp, rm, stat, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { randomInteger, seededRandom } from "@pi-controller/runtime";
import { canMountDisks, mountSmallDisk } from "@pi-controller/runtime/testing";
import { build } from "esbuild";
import { afterEach, beforeAll, describe, expect, test } from "vitest";
import { levelStore } from "./store/level-store.ts";
import { Fixture, type Peer, things, thingsOf } from "./testing/documents-fixture.ts";
import { levelFile } from "./testing/level-files.ts";

/** Inside the package, so that its dependencies resolve. */
const CHILD = join(import.meta.dirname, "../node_modules/.cache/durability-child.mjs");
const KILLS = 50;

// The same program runs fifty times, and would spend most of its time resolving and compiling hundreds of modules.
beforeAll(() =>
  build({
    entryPoints: [join(import.meta.dirname, "testing/durability-child.ts")],
    outfile: CHILD,
    bundle: true,
    platform: "node",
    format: "esm",
    external: ["classic-level"],
    banner: {
      js: 'import { createRequire } from "node:module"; const require = createRequire(import.meta.url);',
    },
  }),
);

const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
});

async function newDirectory(): Promise<string> {
  const parent = await mkdtemp(join(tmpdir(), "document-"));
  cleanups.push(() => rm(parent, { recursive: true, force: true }));
  return join(parent, "document");
}

function startChild(directory: string): {
  child: ChildProcess;
  lines: AsyncIterator<string>;
  gone: Promise<void>;
} {
  const child = spawn(process.execPath, [CHILD, directory], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const gone = new Promise<void>((resolve) => void child.once("close", () => resolve()));
  cleanups.push(async () => {
    child.kill("SIGKILL");
    await gone;
  });
  const input = child.stdout;
  if (input === null) throw new Error("the child has no output");
  return { child, lines: createInterface({ input })[Symbol.asyncIterator](), gone };
}

async function nextLine(lines: AsyncIterator<string>): Promise<string> {
  const line: IteratorResult<string, unknown> = await lines.next();
  return line.done === true ? "" : line.value;
}

/** The counters of the mesh document and of the node's own document. */
type State = readonly (readonly { readonly id: string; readonly n: number }[])[];

describe("documents on a real disk", () => {
  test(`lose no acknowledged write in ${KILLS} kills`, { timeout: 300_000 }, async () => {
    const seed = Number(process.env["SEED"] ?? 1);
    const random = seededRandom(seed);
    const directory = await newDirectory();
    const acknowledged = new Map<string, number>();
    for (let kill = 0; kill <= KILLS; kill++) {
      const { child, lines, gone } = startChild(directory);
      const first = await nextLine(lines);
      const state = JSON.parse(first.replace(/^state /, "")) as State;
      for (const [key, n] of acknowledged) {
        const [kind, id] = key.split(" ");
        const stored = state[Number(kind)]?.find((counter) => counter.id === id)?.n ?? 0;
        expect(stored, `${key} with SEED=${seed}`).toBeGreaterThanOrEqual(n);
      }
      // Kill the child at a random point among its writes, compactions and replacements.
      let remaining = 1 + randomInteger(random, 150);
      for (let line = await nextLine(lines); line !== ""; line = await nextLine(lines)) {
        const [kind, id, n] = line.split(" ");
        acknowledged.set(`${kind} ${id}`, Number(n));
        if (--remaining === 0) child.kill("SIGKILL");
      }
      await gone;
    }
    expect(acknowledged.size).toBe(16);
  });

  test("open and accept writes after LevelDB has lost the end of its log", async () => {
    const directory = await newDirectory();
    const first = startChild(directory);
    for (let line = 0; line < 200; line++) expect(await nextLine(first.lines)).not.toBe("");
    first.child.kill("SIGKILL");
    await first.gone;
    const log = await levelFile(directory, /\.log$/);
    await truncate(log, Math.floor((await stat(log)).size / 2));
    for (let start = 0; start < 2; start++) {
      const { child, lines, gone } = startChild(directory);
      expect(await nextLine(lines)).toContain("state");
      expect(await nextLine(lines)).toMatch(/^[01] c\d \d+$/);
      child.kill("SIGKILL");
      await gone;
    }
  });

  test("reject a second peer without disturbing the first", async () => {
    const directory = await newDirectory();
    const { lines } = startChild(directory);
    expect(await nextLine(lines)).toContain("state");
    const fixture = new Fixture();
    const peer = await fixture.add("a");
    await fixture.end(peer);
    await expect(fixture.begin(peer, {}, { store: levelStore({ directory }) })).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
      message: expect.stringContaining(directory),
    });
    expect(await nextLine(lines)).toMatch(/^[01] c\d 1$/);
  });

  test.skipIf(!canMountDisks())(
    "stay readable on a full disk, and accept writes again once there is space",
    async () => {
      const disk = mountSmallDisk(2);
      cleanups.push(async () => disk.remove());
      const store = () => levelStore({ directory: join(disk.path, "document") });
      const fixture = new Fixture();
      const peer = await fixture.add("a");
      await fixture.end(peer);
      await fixture.begin(peer, {}, { store: store() });
      const put = (id: string, n: number) =>
        peer.documents.mesh.collection(things).put(id, { id, n, note: "x".repeat(20_000) });
      await put("first", 1);
      // Another program fills the disk completely.
      await fill(join(disk.path, "ballast"));
      const written = await fillUp(peer, put);
      const kept = thingsOf(peer);
      expect(kept).toHaveLength(1 + written);
      expect(peer.documents.status().refusal).toContain("full");
      await expect(put("first", 2)).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
      expect(thingsOf(peer)).toEqual(kept);
      await rm(join(disk.path, "ballast"));
      await put("last", 3);
      expect(peer.documents.status().refusal).toBeNull();
      const after = thingsOf(peer);
      expect(after).toHaveLength(2 + written);
      await fixture.end(peer);
      await fixture.begin(peer, {}, { store: store() });
      expect(thingsOf(peer)).toEqual(after);
      await fixture.end(peer);
    },
  );
});

async function fill(path: string): Promise<void> {
  try {
    await writeFile(path, new Uint8Array(3_000_000));
  } catch (error) {
    expect(error).toMatchObject({ code: "ENOSPC" });
  }
}

/** Writes until a write is rejected. */
async function fillUp(peer: Peer, put: (id: string, n: number) => Promise<void>): Promise<number> {
  for (let n = 0; n < 200; n++) {
    try {
      await put(`filler${n}`, n);
    } catch (error) {
      expect(error).toMatchObject({ code: "RESOURCE_EXHAUSTED" });
      return n;
    }
  }
  throw new Error(`the disk never got full: ${JSON.stringify(peer.documents.status())}`);
}
