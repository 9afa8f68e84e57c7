import { randomInteger, seededRandom } from "@pi-controller/runtime";
import { expect, test } from "vitest";
import { encodeWrites } from "./draft.ts";
import { inspectUpdate } from "./inspect-update.ts";
import { mergeFork } from "./merge-fork.ts";
import { SharedDocument } from "./shared-document.ts";

const AUTHOR = 2 ** 50;
const KEYS = ["a", "b", "c", "d", "e"];
const SEED = Number(process.env["SEED"] ?? 1);

/** Deletes the record if `n` is undefined. */
function write(document: SharedDocument, client: number, id: string, n?: number) {
  const record = n === undefined ? undefined : JSON.stringify({ id, n });
  document.apply(encodeWrites(document, client, [{ collection: "things", id, record }]));
}

function pull(document: SharedDocument, source: SharedDocument) {
  const update = source.encode(document.stateVector());
  const inspection = inspectUpdate(update, { document, staged: new Map(), isAuthor: () => true });
  if (inspection.verdict === "fit") document.apply(inspection.update);
  else expect(inspection).toEqual({ verdict: "known" });
  return document;
}

function sync(one: SharedDocument, other: SharedDocument) {
  pull(one, other);
  pull(other, one);
  pull(one, other);
  expect(one.digest()).toBe(other.digest());
}

/** Merges as a peer does, from a fetched copy. */
function repair(one: SharedDocument, other: SharedDocument) {
  sync(one, other);
  for (const { update } of mergeFork(one, pull(new SharedDocument(), other))) one.apply(update);
  sync(one, other);
}

const contentOf = (document: SharedDocument) =>
  Object.fromEntries([...document.records()].map(([, id, record]) => [id, JSON.parse(record).n]));

/** Two copies in which the same struct is the record `a` and the record `b`. */
function fork(client = AUTHOR) {
  const [one, other] = [new SharedDocument(), new SharedDocument()];
  write(one, client, "a", 1);
  write(other, client, "b", 2);
  return { one, other };
}

test("both sides build the same merge, which leaves other records alone", () => {
  const { one, other } = fork();
  write(one, AUTHOR - 1, "c", 3);
  sync(one, other);
  const repairs = mergeFork(one, other);
  expect(repairs.map(({ id }) => id)).toEqual(["a", "b"]);
  expect(new Set(mergeFork(other, one))).toEqual(new Set(repairs));
});

test("of two versions of a record the higher wins, but yields to a concurrent write", () => {
  const [one, other] = [new SharedDocument(), new SharedDocument()];
  write(one, AUTHOR, "a", 2);
  write(other, AUTHOR, "a", 3);
  const partitioned = pull(new SharedDocument(), one);
  repair(one, other);
  expect(contentOf(one)).toEqual({ a: 3 });
  write(partitioned, AUTHOR - 1, "a", 99);
  expect(contentOf(pull(one, partitioned))).toEqual({ a: 99 });
});

test("a key's repair does not depend on other conflicts", () => {
  const { one, other } = fork();
  const repairs = mergeFork(one, other);
  write(one, AUTHOR, "c", 3);
  write(other, AUTHOR, "d", 4);
  expect(mergeFork(one, other)).toEqual(expect.arrayContaining(repairs));
});

test("does not spread a record that landed under the wrong key", () => {
  const { one, other } = fork();
  write(one, AUTHOR - 1, "a", 3);
  sync(one, other);
  expect(contentOf(other)).toEqual({ b: 3 });
  repair(one, other);
  expect([one, other].map(contentOf)).toEqual([{ a: 3 }, { a: 3 }]);
});

test("gives up if no client id can override the others", () => {
  const { one, other } = fork(Number.MAX_SAFE_INTEGER);
  expect(mergeFork(one, other)).toEqual([]);
});

/** Pairs of copies with a common past and random concurrent writes by the given clients. */
function* histories(oneClient: number, otherClient: number) {
  const random = seededRandom(SEED);
  const edit = (document: SharedDocument, client: number) => {
    for (let left = randomInteger(random, 6); left > 0; left--) {
      const id = KEYS[randomInteger(random, KEYS.length)] as string;
      write(document, client, id, random.next() < 0.25 ? undefined : randomInteger(random, 3));
    }
  };
  for (let round = 0; round < 200; round++) {
    const [one, other] = [new SharedDocument(), new SharedDocument()];
    edit(one, oneClient);
    sync(one, other);
    edit(one, oneClient);
    edit(other, otherClient);
    edit(one, AUTHOR - 1);
    edit(other, AUTHOR + 2);
    yield { one, other };
  }
}

test(`ordinary concurrent writes are not mistaken for a fork (SEED=${SEED})`, () => {
  for (const { one, other } of histories(AUTHOR, AUTHOR + 1)) {
    // Fill the cache, which the exchange must invalidate.
    one.checksum();
    sync(one, other);
    other.rest();
    expect(one.checksum()).toBe(other.checksum());
    expect(mergeFork(one, other)).toEqual([]);
  }
});

test(`merged copies agree, keep their records, and take later writes (SEED=${SEED})`, () => {
  for (const { one, other } of histories(AUTHOR, AUTHOR)) {
    sync(one, other);
    const kept = [...one.records(), ...other.records()].filter(([, id, text]) => JSON.parse(text).id === id);
    repair(one, other);
    expect(one.heads("things")).toEqual(other.heads("things"));
    expect(Object.keys(contentOf(one))).toEqual(expect.arrayContaining(kept.map(([, id]) => id)));

    for (const [n, id] of KEYS.entries()) write(other, AUTHOR + 2, id, n);
    sync(one, other);
    const reloaded = pull(new SharedDocument(), one);
    for (const copy of [one, other, reloaded])
      expect(contentOf(copy)).toEqual({ a: 0, b: 1, c: 2, d: 3, e: 4 });
  }
});
