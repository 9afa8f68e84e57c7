import { pick, type Random, randomInteger, seededRandom } from "@pi-controller/runtime";
import { describe, expect, test } from "vitest";
import { encodeWrites, type Write } from "./draft.ts";
import { indexLog } from "./index-log.ts";
import { SharedDocument } from "./shared-document.ts";

const AUTHOR = 2 ** 53 - 3;
const COLLECTIONS = ["boards", "réservations"];
const IDS = ["a", "b", "c", "d", "pin/17", "küche-🔌"];

function put(id: string, record = "{}"): Write {
  return { collection: "boards", id, record };
}

function randomWrites(random: Random): readonly Write[] {
  const collection = pick(random, COLLECTIONS) as string;
  return IDS.filter(() => random.next() < 0.3).map((id) => ({
    collection,
    id,
    record: random.next() < 0.4 ? undefined : JSON.stringify("é".repeat(randomInteger(random, 100))),
  }));
}

/** A log as peers store it: single writes, differences from exchanges, and snapshots. */
function randomLog(random: Random): readonly Uint8Array[] {
  const source = new SharedDocument();
  let log: Uint8Array[] = [source.encode()];
  for (let round = randomInteger(random, 15); round > 0; round--) {
    const before = source.stateVector();
    const updates = Array.from({ length: 1 + randomInteger(random, 4) }, () => {
      const update = encodeWrites(source, AUTHOR, randomWrites(random));
      source.apply(update);
      return update;
    });
    const kind = random.next();
    if (kind < 0.15) log = [source.encode()];
    else log.push(...(kind < 0.5 ? [source.encode(before)] : updates));
  }
  return log;
}

function stateOf(document: SharedDocument): unknown {
  return { records: [...document.records()], digest: document.digest(), isComplete: document.isComplete() };
}

function loadBothWays(log: readonly Uint8Array[]): { loaded: SharedDocument; applied: SharedDocument } {
  const loaded = new SharedDocument();
  loaded.loadResting(log);
  const applied = new SharedDocument();
  applied.apply(...log);
  return { loaded, applied };
}

describe("a document that is loaded from an index of its log", () => {
  test("has the same records, digest and encoding as one that Yjs has built", () => {
    for (let seed = 1; seed <= 100; seed++) {
      const log = randomLog(seededRandom(seed));
      expect(indexLog(log), `seed ${seed}`).toBeDefined();
      const { loaded, applied } = loadBothWays(log);
      expect(stateOf(loaded), `seed ${seed}`).toEqual(stateOf(applied));
      expect(Buffer.compare(loaded.encode(), applied.encode()), `seed ${seed}`).toBe(0);
    }
  });

  test("can be written to", () => {
    for (let seed = 1; seed <= 20; seed++) {
      const random = seededRandom(seed);
      const { loaded, applied } = loadBothWays(randomLog(random));
      const update = encodeWrites(applied, AUTHOR, randomWrites(random));
      expect(loaded.apply(update), `seed ${seed}`).toEqual(applied.apply(update));
      expect(stateOf(loaded), `seed ${seed}`).toEqual(stateOf(applied));
    }
  });

  test("does not keep a log that consists mostly of overwritten records", () => {
    const source = new SharedDocument();
    const log = Array.from({ length: 30 }, (_, round) => {
      const update = encodeWrites(source, AUTHOR, [put("a", `"${String(round).repeat(500)}"`)]);
      source.apply(update);
      return update;
    });
    const { loaded, applied } = loadBothWays(log);
    for (const update of log) update.fill(0);
    expect(stateOf(loaded)).toEqual(stateOf(applied));
  });
});

describe("a log that cannot be indexed", () => {
  const source = new SharedDocument();
  const write = (writes: readonly Write[], author = AUTHOR) => encodeWrites(source, author, writes);
  const first = write([put("a", "1")]);
  source.apply(first);
  const second = write([put("a", "2")]);
  const ofOtherAuthor = write([put("a", "3")], 7);
  source.apply(second);
  const third = write([put("b")]);
  const deletion = write([{ collection: "boards", id: "a", record: undefined }]);
  /** 65,536 in LEB128. */
  const manyClocks = [0x80, 0x80, 0x04];
  /** One struct by author 7 at clock 0: that many deleted writes to `b` in collection `a`. */
  const longHistory = Uint8Array.of(1, 1, 7, 0, 0x21, 1, 1, 0x61, 1, 0x62, ...manyClocks, 0);
  const deletionOfHistory = Uint8Array.of(0, 1, 7, 1, 0, ...manyClocks);

  test.each([
    ["a gap", [first, third]],
    ["a missing first update", [second]],
    ["a deletion of a missing write", [first, deletion]],
    ["a repeated update", [first, second, second]],
    ["trailing bytes", [Uint8Array.of(...first, 0)]],
    // No structs, and for one author two deletions of clock 0.
    [
      "overlapping deletions",
      [encodeWrites(new SharedDocument(), 7, [put("a")]), Uint8Array.of(0, 1, 7, 2, 0, 1, 0, 1)],
    ],
    [
      "a long deletion that is repeated often",
      [longHistory, ...Array.from({ length: 20 }, () => deletionOfHistory)],
    ],
    ["a second author", [first, ofOtherAuthor]],
    [
      "two first writes under one id",
      [encodeWrites(new SharedDocument(), AUTHOR, [put("a", "1"), put("a", "2")])],
    ],
    ["two writes after the same one", [first, second, forkOf(first)]],
  ])("falls back to Yjs for %s", (_, log) => {
    expect(indexLog(log)).toBeUndefined();
    const { loaded, applied } = loadBothWays(log);
    expect(stateOf(loaded)).toEqual(stateOf(applied));
  });

  test("throws if an update is truncated", () => {
    for (let length = 0; length < second.length; length++) {
      expect(() => new SharedDocument().loadResting([first, second.subarray(0, length)])).toThrow(
        "is truncated",
      );
    }
  });

  /** A write to `a` at clock 2 that follows the one at clock 0. */
  function forkOf(update: Uint8Array): Uint8Array {
    const fork = new SharedDocument();
    fork.apply(update);
    fork.apply(encodeWrites(fork, AUTHOR, [put("c")]));
    return encodeWrites(fork, AUTHOR, [put("a", "4")]);
  }
});
