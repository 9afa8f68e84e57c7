import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { type TestMesh, testMesh } from "../testing/mesh.ts";
import { SimulatedTrustDisk } from "../testing/simulated-trust.ts";
import { readEnvelope } from "./signed-statement.ts";
import type { Envelope } from "./statements.ts";
import { TrustStore } from "./trust-store.ts";

type Store = NonNullable<ReturnType<SimulatedTrustDisk["open"]>>;

/** A machine's trust storage, which outlives its processes. */
interface TrustMachine {
  open(): Store | undefined;
  create(meshId: string, envelopes: readonly Envelope[]): Promise<Store> | Store;
  /** Corrupts the statement stored under a key. The store must be closed. */
  damage(key: string): void;
}

let mesh: TestMesh;
beforeAll(async () => {
  mesh = await testMesh();
});
afterAll(() => mesh.dispose());

const directories: string[] = [];
afterEach(() => {
  for (const directory of directories.splice(0)) rmSync(directory, { recursive: true, force: true });
});

const keysOf = (store: Store) =>
  store
    .statements()
    .statements.map(({ key }) => key)
    .sort();
const code = (expected: string) => expect.objectContaining({ code: expected });

function opened(machine: TrustMachine): Store {
  const store = machine.open();
  if (store === undefined) throw new Error("There is nothing to open");
  return store;
}

/** Contract tests for the part of `TrustStore` that a peer uses, which every adapter must pass. */
function describeTrustStoreContract(name: string, make: () => TrustMachine): void {
  describe(`${name} as a TrustStore`, () => {
    const created = async () => {
      const machine = make();
      const { meshId, envelopes } = mesh.founded;
      return { machine, store: await machine.create(meshId, envelopes), meshId, envelopes };
    };

    it("does not exist before it is created, and cannot be created twice", async () => {
      const machine = make();
      expect(machine.open()).toBeUndefined();
      const store = await machine.create(mesh.founded.meshId, mesh.founded.envelopes);
      await expect(async () => machine.create(mesh.founded.meshId, [])).rejects.toThrow(
        code("ALREADY_EXISTS"),
      );
      await store.close();
      await expect(async () => machine.create(mesh.founded.meshId, [])).rejects.toThrow(
        code("ALREADY_EXISTS"),
      );
    });

    it("is not created if an envelope is malformed", async () => {
      const machine = make();
      const broken = { statement: "{", signatures: [] };
      await expect(async () =>
        machine.create(mesh.founded.meshId, [...mesh.founded.envelopes, broken]),
      ).rejects.toThrow();
      expect(machine.open()).toBeUndefined();
    });

    it("persists its initial statements", async () => {
      const { machine, store, meshId, envelopes } = await created();
      const keys = envelopes.map((envelope) => readEnvelope(envelope).key).sort();
      expect([store.meshId, keysOf(store), store.lastSeenMs()]).toEqual([meshId, keys, 0]);
      await store.close();
      const next = opened(machine);
      expect([next.meshId, keysOf(next)]).toEqual([meshId, keys]);
      expect(next.statements().statements.map(({ envelope }) => envelope)).toEqual(
        expect.arrayContaining([...envelopes]),
      );
      await next.close();
    });

    it("refuses a second process until the first has closed it", async () => {
      const { machine, store } = await created();
      expect(() => machine.open()).toThrow(code("FAILED_PRECONDITION"));
      await store.close();
      await store.close();
      await opened(machine).close();
    });

    it("writes and deletes in one step, and keeps a statement that is in both lists", async () => {
      const { machine, store, envelopes } = await created();
      const [one, other] = envelopes.map(readEnvelope).slice(-2) as [
        ReturnType<typeof readEnvelope>,
        ReturnType<typeof readEnvelope>,
      ];
      const all = keysOf(store);
      store.change([], []);
      store.change([], [one.key, other.key, "there is none such"]);
      expect(keysOf(store)).toEqual(all.filter((key) => key !== one.key && key !== other.key));
      store.change([one], []);
      store.change([other, one], [one.key]);
      await store.close();
      const next = opened(machine);
      expect(keysOf(next)).toEqual(all);
      await next.close();
    });

    it("reports damaged statements until they are rewritten or deleted", async () => {
      const { machine, store, envelopes } = await created();
      const [one, other] = envelopes.map(readEnvelope).slice(-2);
      if (one === undefined || other === undefined) throw new Error("A mesh is founded with more");
      const all = keysOf(store);
      await store.close();
      machine.damage(one.key);
      machine.damage(other.key);
      const next = opened(machine);
      expect([...next.statements().damaged].sort()).toEqual([one.key, other.key].sort());
      expect(keysOf(next)).toHaveLength(all.length - 2);
      next.change([one], [other.key]);
      expect(next.statements().damaged).toEqual([]);
      expect(keysOf(next)).toEqual(all.filter((key) => key !== other.key));
      await next.close();
    });

    it("persists the last time in whole milliseconds", async () => {
      const { machine, store } = await created();
      store.rememberTime(1_234.9);
      store.rememberTime(1_000.5);
      await store.close();
      const next = opened(machine);
      expect(next.lastSeenMs()).toBe(1_000);
      await next.close();
    });

    it("throws when it is used after closing", async () => {
      const { store } = await created();
      await store.close();
      const calls = [
        () => store.statements(),
        () => store.change([], ["genesis"]),
        () => store.lastSeenMs(),
        () => store.rememberTime(1),
      ];
      for (const call of calls) expect(call).toThrow(code("UNAVAILABLE"));
    });
  });
}

describeTrustStoreContract("SQLite", () => {
  const directory = mkdtempSync(join(tmpdir(), "trust-store-"));
  directories.push(directory);
  return {
    open: () => TrustStore.open(directory),
    async create(...given) {
      await TrustStore.create(directory, ...given);
      return opened(this);
    },
    damage(key) {
      const database = new DatabaseSync(join(directory, "trust.db"));
      database.prepare("UPDATE envelopes SET envelope = substr(envelope, 2) WHERE key = ?").run(key);
      database.close();
    },
  };
});

describeTrustStoreContract("A simulated disk", () => new SimulatedTrustDisk());

describe("a simulated trust disk", () => {
  it("isolates a killed process from the current content", async () => {
    const disk = new SimulatedTrustDisk();
    const dead = disk.create(mesh.founded.meshId, mesh.founded.envelopes);
    const all = keysOf(dead);
    disk.kill();
    const store = opened(disk);
    dead.change([], ["genesis"]);
    dead.rememberTime(77);
    await dead.close();
    expect([keysOf(store), store.lastSeenMs()]).toEqual([all, 0]);
    store.change([], ["genesis"]);
    expect(keysOf(dead)).toEqual(all);
  });

  it("parses each envelope only once for all machines", () => {
    const { meshId, envelopes } = mesh.founded;
    const [one, other] = [new SimulatedTrustDisk(), new SimulatedTrustDisk()].map((disk) =>
      disk.create(meshId, envelopes).statements(),
    );
    const distinct = new Set([...(one?.statements ?? []), ...(other?.statements ?? [])]);
    expect(distinct.size).toBe(envelopes.length);
  });

  it("can be rolled back or erased only while it is closed", async () => {
    const disk = new SimulatedTrustDisk();
    const store = disk.create(mesh.founded.meshId, mesh.founded.envelopes);
    const { content } = disk;
    const all = keysOf(store);
    store.change([], ["genesis"]);
    expect(() => disk.restore(content)).toThrow(code("FAILED_PRECONDITION"));
    await store.close();
    disk.restore(content);
    const next = opened(disk);
    expect(keysOf(next)).toEqual(all);
    await next.close();
    disk.restore(undefined);
    expect(disk.open()).toBeUndefined();
  });

  it("rejects changes while it is full, and reports only accepted ones", () => {
    const told: string[] = [];
    const disk = new SimulatedTrustDisk({ onChange: (_changed, dropped) => told.push(...dropped) });
    const store = disk.create(mesh.founded.meshId, mesh.founded.envelopes);
    const { content } = disk;
    disk.isFull = true;
    expect(() => store.change([], ["genesis"])).toThrow(code("RESOURCE_EXHAUSTED"));
    expect(() => store.rememberTime(5)).toThrow(code("RESOURCE_EXHAUSTED"));
    expect([disk.content, told]).toEqual([content, []]);
    disk.isFull = false;
    store.change([], ["genesis"]);
    expect(told).toEqual(["genesis"]);
  });
});
