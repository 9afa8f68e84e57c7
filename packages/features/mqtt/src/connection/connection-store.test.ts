import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { memoryCollection } from "@pi-controller/document/simulated";
import { answerRequest, encodeJson } from "@pi-controller/mesh";
import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { settings } from "../bridge.fixture.ts";
import { CONNECTION, type ConnectionRecord, secretMethod } from "../messages.ts";
import { ConnectionStore } from "./connection-store.ts";

const admin = { signIntent: async (digest: string) => `signed ${digest}` };
const access = { settings: { ...settings, userName: "pis" }, password: "hunter2" };

function answerFrom(store: ConnectionStore) {
  return (payload: Uint8Array) =>
    answerRequest(secretMethod, payload, ({ digest }) => store.secretFor(digest));
}

function createMesh() {
  const directory = mkdtempSync(join(tmpdir(), "mqtt-store-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true, maxRetries: 3 }));
  const clock = new VirtualClock();
  const records = memoryCollection<ConnectionRecord>();
  const answers = new Map<string, (payload: Uint8Array) => Uint8Array | Promise<Uint8Array>>();
  /** The resources on which the signer has no rights. */
  const denied = new Set<string>();
  async function start(self: string): Promise<ConnectionStore> {
    const store = new ConnectionStore(
      {
        ...{
          clock,
          records,
          logger: silentLogger,
          random: seededRandom(1),
          now: () => clock.now(),
          onChange() {},
        },
        nodes: { self, all: () => [...answers.keys()], isAlive: () => true, nameOf: String },
        network: {
          request: async (node, _method, payload) => answers.get(node)?.(payload) ?? new Uint8Array(),
        },
        signatures: {
          current: (right) => async (signature, digest) =>
            signature === `signed ${digest}` && !denied.has(right.resource),
        },
        seeing: (name) => ({ verb: "get", resource: "devices", name }),
        operating: (name) => ({ verb: "update", resource: "device-controls", name }),
        vault: { seal: String, open: String },
      },
      { path: join(directory, self) },
    );
    answers.set(self, answerFrom(store));
    onTestFinished(() => store.stop());
    await store.start();
    return store;
  }
  const record = () => records.get(CONNECTION) as ConnectionRecord;
  return { answers, clock, denied, record, records, start };
}

describe("the MQTT connection", () => {
  it("reaches a node that joins later, without putting the password in the document", async () => {
    const { record, start } = createMesh();
    await (await start("a")).set(access, admin);
    const b = await start("b");
    await expect.poll(() => b.current()).toMatchObject({ ...access, lacksPassword: false });
    expect(JSON.stringify(record())).not.toContain(access.password);
  });

  it("retries fetching the password after receiving a wrong one", async () => {
    const { answers, clock, start } = createMesh();
    const a = await start("a");
    await a.set(access, admin);
    answers.set("a", () => encodeJson({ salt: "", password: "wrong" }));
    const b = await start("b");
    await expect.poll(() => clock.pendingTimers).toBe(1);
    expect(b.current()).toMatchObject({ password: undefined, lacksPassword: true });
    answers.set("a", answerFrom(a));
    await clock.advance(10_000);
    await expect.poll(() => b.current()?.password).toBe(access.password);
  });

  it("survives a restart without any other node", async () => {
    const { start } = createMesh();
    const before = await start("a");
    await before.set(access, admin);
    await before.stop();
    expect((await start("a")).current()).toMatchObject(access);
  });

  it("ignores and reports a record that no user has signed", async () => {
    const { record, records, start } = createMesh();
    const a = await start("a");
    await a.set(access, admin);
    const forged = { ...access.settings, url: "mqtt://thief" };
    await records.put(CONNECTION, { ...record(), version: record().version + 1, settings: forged });
    await expect.poll(() => a.hasRejected()).toBe(true);
    expect(a.current()).toMatchObject(access);
  });

  it.each(["mqtt", "devices", "device-controls"])(
    "ignores a record whose signer has no rights on %s",
    async (resource) => {
      const { denied, start } = createMesh();
      denied.add(resource);
      await (await start("hostile")).set(access, admin);
      const b = await start("b");
      await expect.poll(() => b.hasRejected()).toBe(true);
      expect(b.current()).toBeUndefined();
    },
  );

  it("stays removed when a member writes the old record back", async () => {
    const { record, records, start } = createMesh();
    const a = await start("a");
    await a.set(access, admin);
    const old = record();
    await a.set(undefined, admin);
    await records.put(CONNECTION, old);
    await expect.poll(() => record().settings).toBeNull();
    expect(a.current()).toBeUndefined();
    expect(() => a.secretFor(String(old.secretDigest))).toThrow("does not have");
  });

  it("can be changed while the clock is in 1970", async () => {
    const { clock, start } = createMesh();
    const a = await start("a");
    await a.set(access, admin);
    clock.jumpTo(0);
    await a.set({ ...access, password: "new" }, admin);
    expect(a.current()?.password).toBe("new");
  });
});
