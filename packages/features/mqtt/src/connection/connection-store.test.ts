import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { withResources } from "@pi-controller/feature/resources";
import { signRecord } from "@pi-controller/feature/signing";
import { stateMap } from "@pi-controller/feature/state";
import { applyAll, openedAt, restoreRequest, savedBy, TestMesh } from "@pi-controller/feature/testing";
import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import { settings as defaults } from "../bridge.fixture.ts";
import { type MqttSpec, mqttConnection } from "../contract/index.ts";
import { manifest } from "../manifest.ts";
import { migrate } from "../migrations/index.ts";
// Preloaded, because the virtual clock does not wait for imports.
import "./apply-change.ts";
import { connectionStore, currentConnection } from "./connection-store.ts";

const settings = { ...defaults, role: "operator", userName: "pis" };
const spec = { ...settings, brokerPassword: "hunter2" };

async function start() {
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const store = connectionStore({
        ...context,
        seeing: (name) => ({ verb: "get", resource: "devices", name }),
        operating: (name) => ({ verb: "update", resource: "device-controls", name }),
      });
      return { mqtt: withResources([store], { store }) };
    },
  });
  await mesh.add("a", "b");
  const storeAt = (at: string) => mesh.peer(at).features.mqtt.store;
  async function save(at: string, next: MqttSpec | undefined): Promise<void> {
    await mesh.run(storeAt(at).edit("mqtt", () => next, mesh.caller({ at })));
    await mesh.clock.advance(5_000);
  }
  return { mesh, save, read: (at: string) => currentConnection(storeAt(at)) };
}

describeKind(mqttConnection, async () => ({
  mesh: (await start()).mesh,
  specs: [spec, { ...spec, baseTopic: "one" }, { ...spec, baseTopic: "two" }],
}));

describe("the MQTT connection", () => {
  it("has its password on every node", async () => {
    const { mesh, read, save } = await start();
    await save("a", spec);
    await mesh.add("c", "d", "e");
    await mesh.clock.advance(5_000);
    expect(["a", "b", "c", "d", "e"].map((at) => read(at)?.password)).toEqual(Array(5).fill("hunter2"));
  });

  it("loses its password when a save leaves that out and names another broker", async () => {
    const { read, save } = await start();
    await save("a", spec);
    await save("b", { ...settings, url: "mqtt://thief" });
    expect(read("a")).toMatchObject({ password: undefined, lacksPassword: false });
  });

  it("refuses a spec that pairs the digest of its password with another broker", async () => {
    const { mesh, save } = await start();
    await save("a", spec);
    const stored = mesh.peer("a").features.mqtt.store.require().spec;
    await expect(save("a", { ...stored, url: "mqtt://thief" })).rejects.toThrow("another secret");
  });

  it("gets its password back from a backup after the broker has moved", async () => {
    const { mesh, read, save } = await start();
    await save("a", spec);
    const [part = expect.unreachable()] = mesh.peer("a").features.mqtt.backupParts ?? [];
    const [saved, secrets] = [await savedBy(part), openedAt(mesh.node("a"))];
    await save("a", { ...spec, url: "mqtt://moved" });
    const request = restoreRequest(
      { calls: mesh.peer("a").dispatcher, context: mesh.caller() },
      {},
      { secrets },
    );
    await mesh.run(applyAll((await part.compare?.(saved, request))?.differences));
    expect(read("a")).toMatchObject({ settings, password: "hunter2" });
  });

  it.each(["mqtt", "devices", "device-controls"])("cannot be set without rights on %s", async (denied) => {
    const { mesh, save } = await start();
    mesh.users.setRights("ada", ({ resource }) => resource !== denied);
    await expect(save("a", spec)).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  });

  it("stays removed against a later edit on the other side of a split", async () => {
    const { mesh, read, save } = await start();
    await save("a", spec);
    mesh.partition(["b"]);
    await save("a", undefined);
    await save("b", { ...spec, baseTopic: "pis" });
    mesh.heal();
    await mesh.clock.advance(5_000);
    expect(read("b")).toBeUndefined();
  });
});

describe("the MQTT connection of 0.4.0", () => {
  const secret = { salt: "c2FsdA==", password: "hunter2" };
  const secretDigest = hash("sha256", JSON.stringify([secret.salt, secret.password]));
  const oldFormat = stateMap(z.unknown());

  async function signedRecord(mesh: Awaited<ReturnType<typeof start>>["mesh"]) {
    const fields = { secretDigest, settings, version: 7 };
    const digest = hash("sha256", canonicalJson({ kind: "mqtt connection", ...fields }));
    return { ...fields, signature: await signRecord(mesh.caller(), digest) };
  }

  it("keeps its password, and gives that to a node without it", async () => {
    const { mesh, read } = await start();
    const context = mesh.peer("a").contextOf(manifest);
    await mesh.stop("a");
    await context.state
      .open("password", oldFormat)
      .set("connection", { record: await signedRecord(mesh), secret });
    await migrate(context);
    await mesh.start("a");
    await mesh.clock.advance(5_000);
    expect(read("b")).toMatchObject({ settings, password: "hunter2" });
  });

  it("is ignored if a member has changed its broker", async () => {
    const { mesh, read } = await start();
    const forged = { ...(await signedRecord(mesh)), settings: { ...settings, url: "mqtt://thief" } };
    const records = mesh.node("a").documents.mesh.collection({ name: "mqtt", schema: z.looseObject({}) });
    await records.put("connection", forged);
    await mesh.clock.advance(5_000);
    expect([read("b"), mesh.peer("b").features.mqtt.store.isContested()]).toEqual([undefined, true]);
  });

  it.each([
    [[{ digest: secretDigest, content: btoa(JSON.stringify(secret)) }], "hunter2"],
    [[], undefined],
  ])("is restored from a backup with the secrets %j", async (secrets, password) => {
    const { mesh, read } = await start();
    const [part] = mesh.peer("a").features.mqtt.backupParts ?? [];
    const saved = part?.schema.parse({ ...settings, hasPassword: true, secretDigest });
    const request = restoreRequest(
      { calls: mesh.peer("a").dispatcher, context: mesh.caller() },
      {},
      { secrets },
    );
    await mesh.run(applyAll((await part?.compare?.(saved, request))?.differences));
    expect(read("a")).toMatchObject({ settings, password, lacksPassword: false });
  });
});
