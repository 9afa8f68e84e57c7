import { sleep } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import type { JournalEntry, JournalQuery } from "../contract/index.ts";
import type { Journal } from "./journal.ts";
import { JournalReader } from "./journal-reader.ts";
import { SimulatedJournal } from "./simulated-journal.ts";

const textsOf = (entries: readonly JournalEntry[]) => entries.map(({ message }) => message);

/** @param batchMs how long the journal takes for each 100 records */
function setUp(batchMs = 0) {
  const clock = new VirtualClock();
  const written = new SimulatedJournal(clock);
  const scans = { running: 0, most: 0, total: 0 };
  const journal: Journal = {
    has: (cursor) => written.has(cursor),
    units: () => written.units(),
    async *scan(scan, signal) {
      scans.total++;
      scans.most = Math.max(scans.most, ++scans.running);
      try {
        for await (const batch of written.scan(scan, signal)) {
          if (batchMs > 0) await sleep(clock, batchMs, signal);
          yield batch;
        }
      } finally {
        scans.running--;
      }
    },
  };
  const reader = new JournalReader(clock, journal);
  const finish = async <T>(work: Promise<T>, ms: number) => (await Promise.all([work, clock.advance(ms)]))[0];
  let count = 0;
  return {
    clock,
    reader,
    scans,
    written,
    finish,
    read: (query: Partial<JournalQuery> = {}) => reader.read({ limit: 200, ...query }),
    follow: (cursor?: string, waitMs = 0) => reader.follow({ cursor, limit: 3, waitMs, gatherMs: 0 }),
    write: (lines: number) => {
      for (let index = 0; index < lines; index++) written.write({ message: String(++count) });
    },
  };
}

describe("reading the journal", () => {
  it("starts with the newest entries, and pages back to the first", async () => {
    const { read, write } = setUp();
    write(5);
    const newest = await read({ limit: 3 });
    expect(textsOf(newest.items)).toEqual(["3", "4", "5"]);
    const older = await read({ limit: 3, before: newest.older ?? "" });
    expect([textsOf(older.items), older.older]).toEqual([["1", "2"], null]);
  });

  it("filters by time and by literal text", async () => {
    const { clock, read, written } = setUp();
    for (const message of ["old", "(A+)+ middle", "new"]) {
      written.write({ message });
      await clock.advance(60_000);
    }
    expect(textsOf((await read({ since: "150s", until: "90s" })).items)).toEqual(["(A+)+ middle"]);
    expect(textsOf((await read({ search: "(a+)+" })).items)).toEqual(["(A+)+ middle"]);
    expect((await read({ search: ".*" })).items).toEqual([]);
  });

  it("gives a slow reader the newest entries, and counts those that it missed", async () => {
    const { read, write } = setUp();
    const { cursor } = await read();
    write(250);
    const page = await read({ after: cursor, limit: 2 });
    expect([textsOf(page.items), page.skipped]).toEqual([["249", "250"], 248]);
    expect(await read({ after: page.cursor })).toMatchObject({ items: [], skipped: 0, cursor: page.cursor });
  });

  it("limits the size of a page", async () => {
    const { read, written } = setUp();
    const { cursor } = await read();
    for (let index = 0; index < 200; index++) written.write({ message: "x".repeat(8_000) });
    expect(await read()).toMatchObject({ items: { length: 126 }, older: expect.any(String) });
    expect(await read({ after: cursor })).toMatchObject({ items: { length: 126 }, skipped: 74 });
  });

  it("pauses a long search, and resumes it from the cursor", async () => {
    const { finish, read, write, written } = setUp(1_000);
    written.write({ message: "needle" });
    write(250);
    const first = await finish(read({ search: "needle" }), 2_000);
    expect(first.items).toEqual([]);
    const second = await finish(read({ search: "needle", before: first.older ?? "" }), 2_000);
    expect([textsOf(second.items), second.older]).toEqual([["needle"], null]);
  });

  it("runs one scan at a time, and rejects excess requests", async () => {
    const { clock, finish, read, scans, write } = setUp(1_000);
    write(1);
    const results = await finish(Promise.allSettled(Array.from({ length: 40 }, () => read())), 8_000);
    const outcomes = results.map((result) => (result.status === "fulfilled" ? "read" : result.reason.code));
    expect(new Set(outcomes)).toEqual(new Set(["read", "UNAVAILABLE", "RESOURCE_EXHAUSTED"]));
    expect([scans.most, scans.running, clock.pendingTimers]).toEqual([1, 0, 0]);
  });

  it("names the field of an invalid cursor", async () => {
    const { follow, read } = setUp();
    await expect(read({ before: "abc" })).rejects.toThrow("before: must be a cursor");
    await expect(read({ after: "0", before: "0" })).rejects.toThrow("after: cannot be combined");
    await expect(follow("--help")).rejects.toThrow("cursor: must be a cursor");
  });
});

describe("following the journal", () => {
  it("starts at the end, and delivers a whole burst to a reader that keeps up", async () => {
    const { finish, follow, write } = setUp();
    write(2);
    const start = await follow();
    expect(start.changes).toEqual([]);
    write(5);
    const first = await finish(follow(start.cursor, 5_000), 1_000);
    const second = await follow(first.cursor, 5_000);
    expect(textsOf([...first.changes, ...second.changes])).toEqual(["3", "4", "5", "6", "7"]);
    expect(first.coalesced + second.coalesced).toBe(0);
  });

  it("counts the entries that a lagging reader misses", async () => {
    const { clock, follow, write } = setUp();
    const { cursor } = await follow();
    write(10);
    await clock.advance(11_000);
    const { changes, coalesced } = await follow(cursor);
    expect([textsOf(changes), coalesced]).toEqual([["8", "9", "10"], 7]);
  });

  it("polls once a second while idle", async () => {
    const { finish, follow, scans } = setUp();
    expect((await finish(follow("0", 5_000), 5_000)).changes).toEqual([]);
    expect(scans.total).toBe(4);
  });
});
