import { randomInteger, seededRandom } from "@pi-controller/runtime";
import { expect, test } from "vitest";
import * as Y from "yjs";
import { clientIdOf } from "../names.ts";
import { encodeWrites, type Write } from "./draft.ts";
import { belongsToRun, HotKeys, MAX_HOT_KEYS } from "./hot-keys.ts";
import { inspectUpdate } from "./inspect-update.ts";
import { SharedDocument } from "./shared-document.ts";

const IDS = ["a", "b", "c", "d"];
const SEEDS = Array.from({ length: 10 }, (_, index) => index + 1);

/** One run of a peer. */
class Run {
  readonly document = new SharedDocument();
  readonly client: number;
  readonly #hotKeys: HotKeys | undefined;

  constructor(name: string, hasHotKeys: boolean) {
    this.client = clientIdOf(name);
    this.#hotKeys = hasHotKeys ? new HotKeys(this.client) : undefined;
  }

  write(ids: readonly string[], record: string | undefined): Uint8Array {
    const writes = ids.map((id): Write => ({ collection: "things", id, record }));
    const update = encodeWrites(this.document, this.client, writes, this.#hotKeys);
    this.document.apply(update);
    return update;
  }

  receive(update: Uint8Array): string {
    const { document } = this;
    const inspection = inspectUpdate(update, { document, staged: new Map(), isAuthor: () => true });
    if (inspection.verdict === "fit") document.apply(inspection.update);
    return inspection.verdict;
  }

  fetchFrom(other: Run): string {
    return this.receive(other.document.encode(this.document.stateVector()));
  }

  records(): unknown[] {
    return IDS.map((id) => this.document.record("things", id));
  }

  clients(): number[] {
    return [...Y.decodeStateVector(this.document.stateVector()).keys()];
  }
}

/** Three peers write, restart, fetch, and get broadcasts in any order. The first never has hot keys. */
function play(seed: number, hasHotKeys: boolean): { runs: Run[]; updates: Uint8Array[]; seen: unknown[] } {
  const random = seededRandom(seed);
  const below = (limit: number) => randomInteger(random, limit);
  const begin = (peer: number, step: number) => new Run(`${seed} ${peer} ${step}`, hasHotKeys && peer > 0);
  const runs = [0, 1, 2].map((peer) => begin(peer, 0));
  const runOf = (peer: number) => runs[peer] ?? expect.unreachable();
  const updates: Uint8Array[] = [];
  const seen: unknown[] = [];
  for (let step = 1; step <= 300; step++) {
    const [peer, choice] = [below(3), below(100)];
    const run = runOf(peer);
    if (choice < 40) {
      for (let left = choice < 3 ? 60 : 2; left > 0; left--) {
        const ids = IDS.filter(() => below(2) === 0);
        updates.push(run.write(ids, below(7) === 0 ? undefined : `${updates.length}`));
      }
    } else if (choice < 70) {
      for (const update of updates.slice(-1 - below(8))) seen.push(run.receive(update));
    } else if (choice < 98) {
      seen.push(run.fetchFrom(runOf(below(3))));
    } else {
      runs[peer] = begin(peer, step);
      runOf(peer).fetchFrom(run);
    }
    seen.push(runOf(peer).records());
  }
  for (const run of runs) for (const other of runs) run.fetchFrom(other);
  return { runs, updates, seen };
}

test.each(SEEDS)("peers see the same records and gaps with hot keys as without them (seed %i)", (seed) => {
  const { seen, updates } = play(seed, true);
  // An update begins with the number of its client ids.
  expect(updates.some(([authorCount = 0]) => authorCount > 1)).toBe(true);
  expect(seen).toEqual(play(seed, false).seen);
});

test.each(SEEDS)("peers with hot keys converge with each other and with plain Yjs (seed %i)", (seed) => {
  const { runs, updates } = play(seed, true);
  const plain = new Y.Doc();
  for (const update of updates) Y.applyUpdate(plain, update);
  for (const run of runs) expect(run.records()).toEqual(IDS.map((id) => plain.getMap("things").get(id)));
  expect(new Set(runs.map(({ document }) => document.digest() + document.checksum())).size).toBe(1);
});

test("keys that are written only 16 times get no client id", () => {
  const run = new Run("a", true);
  for (let round = 0; round < 16; round++) run.write(IDS, `${round}`);
  expect(run.clients()).toEqual([run.client]);
});

test("a run with too many hot keys uses exactly the client ids that receivers accept", () => {
  const run = new Run("a", true);
  const ids = Array.from({ length: MAX_HOT_KEYS + 5 }, (_, index) => `${index}`);
  for (let round = 0; round < 17; round++) run.write(ids, `${round}`);
  const nearby = ids.map((_, index) => run.client - 1 + index);
  expect(new Set(run.clients())).toEqual(
    new Set(nearby.filter((client) => belongsToRun(client, run.client))),
  );
});

test("batches that rewrite 60 keys stop making the document grow", () => {
  const run = new Run("a", true);
  const ids = Array.from({ length: 60 }, (_, index) => `${index}`);
  const bytesAfter = (rounds: number): number => {
    for (let round = 0; round < rounds; round++) run.write(ids, `${round % 2}`);
    return run.document.encode().length;
  };
  const bytes = bytesAfter(200);
  expect(bytesAfter(1_500)).toBe(bytes);
});
