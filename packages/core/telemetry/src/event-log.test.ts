import {
  closeSync,
  mkdtempSync,
  openSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { type Logger, seededRandom, silentLogger, ulidFactory } from "@pi-controller/runtime";
import { cpuTimeMs, VirtualClock } from "@pi-controller/runtime/testing";
import type { MeshError, MeshEvent } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { EventLog, type EventLogOptions } from "./event-log.ts";
import type { LoggedEvent } from "./event-store.ts";

let folder: string;
let logs: EventLog[];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "event-log-"));
  logs = [];
});
afterEach(async () => {
  for (const log of logs) await log.stop();
  rmSync(folder, { recursive: true });
});

function make(options: Partial<EventLogOptions> = {}, retentionMs = Infinity) {
  const clock = new VirtualClock();
  // Each process gets its own seed, so that a recreated log has a different id.
  const random = seededRandom(100 + logs.length);
  const messages: string[] = [];
  const note = (_fields: object, message: string) => void messages.push(message);
  const logger: Logger = { ...silentLogger, warn: note, error: note };
  const log = new EventLog(
    { clock, random, logger, retentionNow: () => retentionMs },
    {
      file: join(folder, "events.db"),
      maxEvents: 1_000,
      maxAgeMs: 86_400_000,
      minEvents: 0,
      maxBytes: 2 ** 24,
      ...options,
    },
  );
  logs.push(log);
  const nextId = ulidFactory({ clock, random: seededRandom(logs.length) });
  const event = (fields: Partial<MeshEvent> = {}): MeshEvent => {
    const id = nextId();
    return {
      id,
      type: "cluster.node.updated",
      timestamp: new Date(clock.now()).toISOString(),
      source: "peer-aaaa",
      node: "peer-aaaa",
      correlationId: id,
      data: { name: "pi", changed: [] },
      ...fields,
    };
  };
  const add = (count: number, fields: Partial<MeshEvent> = {}) => {
    const events = Array.from({ length: count }, () => event(fields));
    for (const one of events) log.append(one);
    return events;
  };
  return { clock, log, messages, event, add };
}

async function failure(run: () => unknown): Promise<MeshError> {
  try {
    await run();
  } catch (error) {
    return error as MeshError;
  }
  throw new Error("expected an error");
}

describe("EventLog", () => {
  it("returns all events in pages, newest first", async () => {
    const { log, add } = make();
    await log.start();
    const events = add(25);
    const seen: MeshEvent[] = [];
    let cursor: string | null = null;
    do {
      const page = await log.query({}, { limit: 10, ...(cursor === null ? {} : { cursor }) });
      seen.push(...page.items);
      cursor = page.nextCursor;
    } while (cursor !== null);
    expect(seen).toEqual(events.toReversed());
  });

  it("filters by type, prefix, node, correlation id and time", async () => {
    const { clock, log, add, event } = make();
    await log.start();
    add(1);
    add(1, { type: "cluster.nodes.counted" });
    add(1, { type: "hardware.voltage.low", node: "peer-bbbb" });
    add(1, { node: "peer-bbbb", correlationId: "request-1" });
    await clock.advance(60_000);
    log.append(event({ type: "cluster.node.removed" }));
    const types = (filter: Parameters<EventLog["query"]>[0]) =>
      log
        .after(0, filter, 10)
        .map(({ event }) => event.type)
        .toReversed();
    expect(types({ types: ["cluster.node.*"] })).toEqual([
      "cluster.node.removed",
      "cluster.node.updated",
      "cluster.node.updated",
    ]);
    expect(types({ types: ["hardware.voltage.low", "cluster.nodes.*"] })).toHaveLength(2);
    expect(types({ types: ["hardware.*"], node: "peer-aaaa" })).toEqual([]);
    expect(types({ types: [] })).toEqual([]);
    expect(types({ node: "peer-bbbb" })).toHaveLength(2);
    expect(types({ correlationId: "request-1" })).toHaveLength(1);
    expect(types({ sinceMs: clock.now() })).toEqual(["cluster.node.removed"]);
    expect(types({ untilMs: clock.now() })).toHaveLength(4);
    // Characters that are special in SQL have no special meaning in a filter.
    expect(types({ types: ["%", "'; DROP TABLE events; --", "_*"] })).toEqual([]);
  });

  it("rejects an invalid cursor", async () => {
    const { log } = make();
    await log.start();
    const error = await failure(() => log.query({}, { limit: 1, cursor: "next please" }));
    expect(error.code).toBe("INVALID_ARGUMENT");
    expect(error.details.fields?.[0]?.field).toBe("cursor");
  });

  it("stores a repeated event once, without a gap in the sequence numbers", async () => {
    const { clock, log, event } = make();
    const told: LoggedEvent[] = [];
    log.observe((logged) => void told.push(logged));
    await log.start();
    const [one, two] = [event(), event()];
    for (const each of [one, one, two, one]) log.append(each);
    await clock.advance(100);
    log.append(two);
    await clock.advance(100);
    expect(told).toEqual([
      { sequence: 1, event: one },
      { sequence: 2, event: two },
    ]);
    expect(log.latestSequence).toBe(2);
  });

  it("resumes after a sequence number, oldest first, with the filter", async () => {
    const { log, add } = make();
    await log.start();
    add(5);
    const [wanted] = add(1, { type: "hardware.voltage.low" });
    add(5);
    expect(log.after(9, {}, 100).map(({ sequence }) => sequence)).toEqual([10, 11]);
    expect(log.after(0, {}, 3).map(({ sequence }) => sequence)).toEqual([1, 2, 3]);
    expect(log.after(0, { types: ["hardware.*"] }, 100)).toEqual([{ sequence: 6, event: wanted }]);
  });

  it("notifies listeners in log order, even if one of them queries and appends", async () => {
    const { clock, log, event } = make();
    await log.start();
    const orders: number[][] = [[], []];
    log.observe(({ sequence }) => {
      orders[0]?.push(sequence);
      if (sequence < 3) log.append(event());
      log.after(0, {}, 1);
    });
    log.observe(({ sequence }) => void orders[1]?.push(sequence));
    log.append(event());
    log.append(event());
    await clock.advance(1_000);
    expect(orders).toEqual([
      [1, 2, 3, 4],
      [1, 2, 3, 4],
    ]);
  });

  it("keeps its id, events and sequence numbers across a restart", async () => {
    const before = make();
    await before.log.start();
    const events = before.add(3);
    const { logId } = before.log;
    await before.log.stop();
    const { log, add } = make();
    await log.start();
    expect(log.logId).toBe(logId);
    add(1);
    expect(log.latestSequence).toBe(4);
    expect(log.after(0, {}, 3).map(({ event }) => event)).toEqual(events);
  });

  it("keeps only the newest maxEvents events", async () => {
    const { clock, log, add } = make({ maxEvents: 10 });
    await log.start();
    add(25);
    await clock.advance(11 * 60_000);
    expect([log.oldestSequence, log.latestSequence]).toEqual([16, 25]);
    expect((await log.query({}, { limit: 100 })).items).toHaveLength(10);
  });

  it("deletes a backlog of old events in batches", async () => {
    const { clock, log, add } = make({ maxEvents: 10 });
    await log.start();
    add(2_500);
    await clock.advance(10 * 60_000);
    expect(log.oldestSequence).toBe(1_001);
    await clock.advance(1_000);
    expect(log.oldestSequence).toBe(2_491);
  });

  it("continues its sequence numbers after all events have expired", async () => {
    const { clock, log, add } = make({ maxAgeMs: 3_600_000 });
    await log.start();
    add(3);
    await clock.advance(3_600_000 + 11 * 60_000);
    expect([log.oldestSequence, log.latestSequence]).toEqual([undefined, 3]);
    add(1);
    expect([log.oldestSequence, log.latestSequence]).toEqual([4, 4]);
  });

  it("deletes nothing that is old only by a clock that has jumped", async () => {
    const { clock, log, add } = make({}, new VirtualClock().now());
    await log.start();
    add(5);
    await clock.advance(100);
    clock.jumpTo(clock.now() + 400 * 86_400_000);
    await clock.advance(11 * 60_000);
    expect(log.oldestSequence).toBe(1);
  });

  it("keeps the newest minEvents events even if the clock jumps ahead", async () => {
    const { clock, log, add } = make({ minEvents: 2 });
    await log.start();
    add(5);
    await clock.advance(100);
    clock.jumpTo(Date.UTC(2099, 0, 1));
    await clock.advance(11 * 60_000);
    expect([log.oldestSequence, log.latestSequence]).toEqual([4, 5]);
  });

  it("cannot be used by two peers at once", async () => {
    const first = make();
    await first.log.start();
    const second = make();
    const error = await failure(() => second.log.start());
    expect(error).toMatchObject({ code: "FAILED_PRECONDITION" });
    expect(error.message).toContain("in use by another process");
    first.add(1);
    expect(first.log.latestSequence).toBe(1);
  });

  it("does not touch a log that a newer version wrote", async () => {
    const database = new DatabaseSync(join(folder, "events.db"));
    database.exec("PRAGMA user_version = 99");
    database.close();
    const error = await failure(() => make().log.start());
    expect(error.code).toBe("FAILED_PRECONDITION");
    expect(error.message).toContain("newer version");
    expect(readdirSync(folder)).toEqual(["events.db"]);
  });

  it("names its file if the folder is missing", async () => {
    const file = join(folder, "missing", "events.db");
    const error = await failure(() => make({ file }).log.start());
    expect(error.code).toBe("UNAVAILABLE");
    expect(error.message).toContain(file);
  });

  it("moves a corrupt file aside, and starts a new log", async () => {
    writeFileSync(join(folder, "events.db"), "not a database ".repeat(500));
    const { log, messages, add } = make();
    await log.start();
    add(1);
    expect(log.latestSequence).toBe(1);
    expect(readdirSync(folder).filter((name) => name.includes("damaged"))).toHaveLength(1);
    expect(messages).toEqual([
      "The event log is damaged; starting a new one",
      "Moved the damaged event log aside",
    ]);
  });

  it("keeps only the latest damaged file", async () => {
    for (let start = 0; start < 3; start++) {
      writeFileSync(join(folder, "events.db"), `not a database, ${start} `.repeat(500));
      const { clock, log } = make();
      await clock.advance(start * 1_000);
      await log.start();
      await log.stop();
    }
    const damaged = readdirSync(folder).filter((name) => name.includes("damaged"));
    expect(damaged).toEqual(["events.db.damaged-2026-01-01T00-00-02-000Z"]);
  });

  it("survives damage found while running, and starts a new log after a restart", async () => {
    const first = make();
    await first.log.start();
    first.add(600);
    const { logId } = first.log;
    await first.log.stop();
    // Corrupt a block after the tables' first pages, which goes unnoticed until it is read.
    const descriptor = openSync(join(folder, "events.db"), "r+");
    writeSync(descriptor, Buffer.alloc(30 * 4096, 0xff), 0, 30 * 4096, 11 * 4096);
    closeSync(descriptor);
    const second = make();
    await second.log.start();
    const damaged = await failure(() => second.log.query({ correlationId: "none" }, { limit: 500 }));
    expect(damaged.code).toBe("DATA_LOSS");
    second.add(500);
    await second.log.stop();
    const third = make();
    await third.log.start();
    third.add(1);
    expect(third.log.latestSequence).toBe(1);
    expect(third.log.logId).not.toBe(logId);
  });

  it("deletes its oldest events when it reaches its size limit", async () => {
    const { log, messages, add } = make({ maxEvents: 100_000, maxBytes: 2 ** 20 });
    await log.start();
    for (let round = 0; round < 100; round++) add(100);
    const last = add(1);
    expect((await log.query({}, { limit: 1 })).items).toEqual(last);
    expect(log.latestSequence - (log.oldestSequence ?? 0)).toBeGreaterThan(100);
    expect(messages).toEqual(["The event log was full; deleted its oldest events"]);
    await log.stop();
    expect(statSync(join(folder, "events.db")).size).toBeLessThanOrEqual(2 ** 20);
  });

  it("logs an error and keeps working when a batch does not fit", async () => {
    const { clock, log, messages, add } = make({ maxBytes: 10 * 4096 });
    await log.start();
    add(10);
    expect(log.latestSequence).toBe(10);
    for (let round = 0; round < 5; round++) {
      add(400);
      await clock.advance(100);
    }
    expect(messages).toContain("Could not write events to the event log");
    expect(messages).toHaveLength(2);
    const kept = add(1);
    expect((await log.query({}, { limit: 1 })).items).toEqual(kept);
  });

  it("skips a row that it cannot read", async () => {
    const { log, add, messages } = make();
    await log.start();
    add(3);
    await log.stop();
    const database = new DatabaseSync(join(folder, "events.db"));
    database.exec("UPDATE events SET body = '{' WHERE sequence = 2");
    database.close();
    await log.start();
    expect(log.after(0, {}, 10).map(({ sequence }) => sequence)).toEqual([1, 3]);
    expect(messages).toEqual(["Skipped a logged event that cannot be read"]);
  });

  it("stores and queries a burst of 10,000 events within the CPU budget", async () => {
    const { log, add } = make({ maxEvents: 20_000 });
    await log.start();
    const spentMs = await cpuTimeMs(async () => {
      add(10_000);
      expect(log.latestSequence).toBe(10_000);
      expect((await log.query({ types: ["hardware.*"] }, { limit: 100 })).items).toEqual([]);
    });
    // It takes about 150 ms; the bound leaves room for slower processors.
    expect(spentMs).toBeLessThan(5_000);
  });
});
