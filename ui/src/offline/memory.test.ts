import { describe, expect, it } from "vitest";
import { ManualClock } from "../testing/fake-peer.ts";
import { Memory, type MemoryStorage } from "./memory.ts";
import type { Pass } from "./pass.ts";
import type { Snapshot } from "./snapshot.ts";

const HOUR_MS = 3_600_000;

const snapshotAt = (currentAtMs: number): Snapshot => ({
  home: { id: "a", name: "pi-a" },
  userId: "ada",
  rules: [],
  others: [],
  // The mesh's clock is an hour ahead of the browser's.
  clockOffsetMs: HOUR_MS,
  rooms: [],
  currentAtMs,
});
const passOf = (remembered: boolean): Pass => ({
  token: "pass",
  expiresAt: new Date(2 * HOUR_MS).toISOString(),
  remembered,
  key: {} as CryptoKey,
});

function browser() {
  const clock = new ManualClock();
  const disk: { values?: string; pass?: Pass } = {};
  const writes: string[] = [];
  const storage: MemoryStorage = {
    readValues: () => disk.values ?? null,
    writeValues(text) {
      disk.values = text;
      writes.push(text);
    },
    readPass: async () => disk.pass,
    writePass(pass) {
      disk.pass = pass;
    },
    erase() {
      delete disk.values;
      delete disk.pass;
    },
  };
  function open(): Memory {
    const memory = new Memory({ storage, clock });
    memory.load();
    return memory;
  }
  function logIn(remembered = true): Memory {
    const memory = open();
    memory.record(snapshotAt(0));
    memory.keepPass(passOf(remembered));
    return memory;
  }
  return { clock, disk, logIn, open, writes };
}

describe("Memory", () => {
  it("gives the next visit the values and the pass of a remembered login", async () => {
    const { logIn, open } = browser();
    logIn();
    expect(open().snapshot.value).toEqual(snapshotAt(0));
    expect(await open().pass()).toEqual(passOf(true));
  });

  it("stores nothing of a login that ends with the browser", async () => {
    const { disk, logIn } = browser();
    const memory = logIn(false);
    memory.flush();
    expect(disk).toEqual({});
    expect(await memory.pass()).toEqual(passOf(false));
  });

  it("stores changed values at most once a minute, unless it is flushed", async () => {
    const { clock, logIn, open, writes } = browser();
    const memory = logIn();
    for (let second = 10; second <= 70; second += 10) {
      await clock.advance(10_000);
      memory.record(snapshotAt(second));
    }
    expect(writes).toHaveLength(2);
    memory.flush();
    memory.flush();
    expect(writes).toHaveLength(3);
    expect(open().snapshot.value?.currentAtMs).toBe(70);
  });

  it("erases everything once the session has expired by the mesh's clock", async () => {
    const { clock, disk, logIn, open } = browser();
    logIn();
    await clock.advance(HOUR_MS);
    expect(open().snapshot.value).toBeNull();
    expect(disk).toEqual({});
  });

  it("erases everything when the pass expires on an open page", async () => {
    const { clock, disk, logIn } = browser();
    const memory = logIn();
    await clock.advance(HOUR_MS);
    expect([await memory.pass(), memory.snapshot.value, disk]).toEqual([undefined, null, {}]);
  });

  it("erases what it cannot read", () => {
    const { disk, logIn, open } = browser();
    logIn();
    disk.values = '{"snapshot":';
    expect(open().snapshot.value).toBeNull();
    expect(disk).toEqual({});
  });

  it("stores nothing after it was erased, until it has a new pass", async () => {
    const { disk, logIn } = browser();
    const memory = logIn();
    memory.erase();
    memory.record(snapshotAt(1));
    memory.flush();
    expect(disk).toEqual({});
    expect(await memory.pass()).toBeUndefined();
  });

  it("stores the first values of the next login at once", () => {
    const { logIn, open } = browser();
    const memory = logIn();
    memory.erase();
    memory.keepPass(passOf(true));
    memory.record(snapshotAt(1));
    expect(open().snapshot.value?.currentAtMs).toBe(1);
  });
});
