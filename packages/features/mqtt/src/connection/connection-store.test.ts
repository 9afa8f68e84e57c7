import { TestMesh } from "@pi-controller/feature/testing";
import { serveMethod } from "@pi-controller/mesh";
import { backgroundService } from "@pi-controller/runtime";
import { describe, expect, it } from "vitest";
import { settings } from "../bridge.fixture.ts";
import { manifest } from "../manifest.ts";
import { CONNECTION, type ConnectionRecord, connectionCollection, secretMethod } from "../messages.ts";
import { type BrokerAccess, ConnectionStore } from "./connection-store.ts";

const access = { settings: { ...settings, userName: "pis" }, password: "hunter2" };

/** Starts the node `a`, and sets the connection there. */
async function meshWithConnection() {
  /** The nodes that answer with a wrong password. */
  const liars = new Set<string>();
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context, { node }) {
      const store = new ConnectionStore({
        ...context,
        seeing: (name) => ({ verb: "get", resource: "devices", name }),
        operating: (name) => ({ verb: "update", resource: "device-controls", name }),
        onChange() {},
      });
      const answer = ({ digest }: { digest: string }) =>
        liars.has(node.name) ? { salt: "", password: "wrong" } : store.secretFor(digest);
      const server = backgroundService("passwords", (subscriptions) => {
        subscriptions.add(serveMethod(context.network, secretMethod, answer));
      });
      const service = {
        name: "mqtt",
        start: (signal: AbortSignal) => store.start(signal),
        stop: () => store.stop(),
      };
      return { mqtt: { store, services: [service, server] } };
    },
  });
  const store = (name: string) => mesh.peer(name).features.mqtt.store;
  const set = (next: BrokerAccess | undefined) => mesh.run(store("a").set(next, mesh.caller()));
  await mesh.add("a");
  await set(access);
  const records = mesh.node("a").documents.mesh.collection(connectionCollection);
  const record = () => records.get(CONNECTION) as ConnectionRecord;
  async function join(name: string): Promise<ConnectionStore> {
    await mesh.add(name);
    await mesh.clock.advance(5_000);
    return store(name);
  }
  return { join, liars, mesh, record, records, set, store };
}

describe("the MQTT connection", () => {
  it("reaches a node that joins later, without putting the password in the document", async () => {
    const { join, record } = await meshWithConnection();
    expect((await join("b")).current()).toMatchObject({ ...access, lacksPassword: false });
    expect(JSON.stringify(record())).not.toContain(access.password);
  });

  it("is kept and passed on by later nodes while the first node is off", async () => {
    const { join, mesh, store } = await meshWithConnection();
    await join("b");
    mesh.powerOff("a");
    await mesh.restart("b");
    await join("c");
    await mesh.clock.advance(10_000);
    expect([store("b").current(), store("c").current()]).toMatchObject([access, access]);
  });

  it("retries fetching the password after receiving a wrong one", async () => {
    const { join, liars, mesh } = await meshWithConnection();
    liars.add("a");
    const b = await join("b");
    expect(b.current()).toMatchObject({ password: undefined, lacksPassword: true });
    liars.clear();
    await mesh.clock.advance(10_000);
    expect(b.current()?.password).toBe(access.password);
  });

  it("survives a restart without any other node", async () => {
    const { mesh, store } = await meshWithConnection();
    await mesh.restart("a");
    expect(store("a").current()).toMatchObject(access);
  });

  it("ignores and reports a record that no user has signed", async () => {
    const { mesh, record, records, store } = await meshWithConnection();
    const forged = { ...access.settings, url: "mqtt://thief" };
    await records.put(CONNECTION, { ...record(), version: record().version + 1, settings: forged });
    await mesh.clock.advance(1_000);
    expect(await store("a").hasRejected()).toBe(true);
    expect(store("a").current()).toMatchObject(access);
  });

  it.each(["mqtt", "devices", "device-controls"])(
    "ignores a record whose signer has no rights on %s",
    async (denied) => {
      const { join, mesh } = await meshWithConnection();
      mesh.users.setRights("ada", ({ resource }) => resource !== denied);
      const b = await join("b");
      expect(await b.hasRejected()).toBe(true);
      expect(b.current()).toBeUndefined();
    },
  );

  it("reaches a new node with its password once a lapsed signature is renewed", async () => {
    const { join, mesh } = await meshWithConnection();
    mesh.users.removeAsStolen("ada");
    const b = await join("b");
    const [listed] = await b.signedRecords();
    expect(listed?.description).toBe("MQTT connection to broker with the role family");
    await listed?.renew(mesh.caller({ user: "bea" }));
    await mesh.clock.advance(5_000);
    expect(b.current()).toMatchObject(access);
  });

  it("stays removed when a member writes the old record back", async () => {
    const { mesh, record, records, set, store } = await meshWithConnection();
    const old = record();
    await set(undefined);
    await records.put(CONNECTION, old);
    await mesh.clock.advance(1_000);
    expect(record().settings).toBeNull();
    expect(store("a").current()).toBeUndefined();
    expect(() => store("a").secretFor(String(old.secretDigest))).toThrow("does not have");
  });

  it("can be changed while the clock is in 1970", async () => {
    const { mesh, set, store } = await meshWithConnection();
    mesh.setTime(0);
    await set({ ...access, password: "new" });
    expect(store("a").current()?.password).toBe("new");
  });
});
