// The virtual clock does not wait for `import()`.
import "../mqtt-service.ts";
import { TestMesh } from "@pi-controller/feature/testing";
import { describeResourceContract, type Variant } from "@pi-controller/feature/testing/resource-contract";
import { describe, expect, it, vi } from "vitest";
import { MemoryBroker } from "../bridge.fixture.ts";
import { connect } from "../broker/connect.ts";
import { deleteMqtt, getMqtt, type MqttChange, setMqtt } from "../contract/index.ts";
import { mqttFeature } from "../feature.ts";
import { manifest } from "../manifest.ts";

vi.mock("../broker/connect.ts");

async function start() {
  const broker = new MemoryBroker();
  /** By client id: the password with which it connected last. */
  const passwords = new Map<string, string | undefined>();
  vi.mocked(connect).mockImplementation((options) => {
    passwords.set(options.clientId, options.password);
    return broker.connect(options);
  });
  const observe = () => () => {};
  const unused = () => Promise.reject(new Error("There are no devices"));
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({
      mqtt: mqttFeature({
        ...context,
        devices: {
          ...{ get: () => undefined, list: () => [], observe, operate: unused, watchLocal: observe },
          stateOf: () => ({ status: "ok", values: {} }),
        },
        alarms: { byRule: () => new Map(), observe },
        seeingRule: (name) => ({ verb: "get", resource: "rules", name }),
        seeing: (name) => ({ verb: "get", resource: "devices", name }),
        operating: (name) => ({ verb: "update", resource: "device-controls", name }),
        runCommand: unused,
      }),
    }),
  });
  await mesh.add("a", "b", "c");
  return {
    mesh,
    conflicts: async (at: string) => (await mesh.peer(at).features.mqtt.conflicts?.()) ?? [],
    save: async (at: string, change: MqttChange, ifMatch?: string[]) => {
      const login = { url: "mqtt://broker.invalid", userName: "pis" };
      await mesh.call(setMqtt, { ...login, ...change }, { at, context: { ifMatch } });
      await mesh.clock.advance(1_000);
    },
    passwordAt: async (at: string) => {
      const { connection } = await mesh.call(getMqtt, {}, { at });
      return connection === null ? undefined : passwords.get(`pi-controller-${mesh.node(at).id}`);
    },
    heal: async () => {
      mesh.heal();
      await mesh.clock.advance(20_000);
    },
  };
}

describeResourceContract("the MQTT connection's password", async () => {
  const { conflicts, mesh, passwordAt, save } = await start();
  return {
    mesh,
    conflicts,
    save: (at, variant) =>
      variant === undefined ? mesh.call(deleteMqtt, {}, { at }) : save(at, { brokerPassword: `${variant}` }),
    async read(at) {
      const password = await passwordAt(at);
      return password === undefined ? undefined : (Number(password) as Variant);
    },
  };
});

async function split() {
  const world = await start();
  await world.save("a", { brokerPassword: "secret-first" });
  world.mesh.partition(["b"]);
  return world;
}

async function withLostPassword() {
  const world = await split();
  for (const at of "ba") await world.save(at, { brokerPassword: `secret-${at}` });
  await world.heal();
  const { conflicts, mesh } = world;
  const [conflict] = await mesh.run(conflicts("c"));
  const restore = () => mesh.run(Promise.resolve(conflict?.restore?.(mesh.caller({ at: "c" }), undefined)));
  return { conflict, mesh, restore };
}

describe("after a split, the MQTT connection", () => {
  it("stays removed against a later edit", async () => {
    const { heal, mesh, passwordAt, save } = await split();
    await mesh.call(deleteMqtt, {}, { at: "a" });
    await save("b", { baseTopic: "pis" });
    await heal();
    expect(await passwordAt("b")).toBeUndefined();
  });

  it("has no conflict if both sides make the same edit and keep the password", async () => {
    const { conflicts, heal, mesh, save } = await split();
    for (const at of "ab") await save(at, { baseTopic: "pis" });
    await heal();
    expect(await mesh.run(conflicts("c"))).toEqual([]);
  });

  it("follows the winner on all nodes if both edits have one version", async () => {
    const { heal, mesh, passwordAt, save } = await start();
    await save("a", { brokerPassword: "first" });
    await mesh.call(deleteMqtt, {});
    await mesh.clock.advance(1_000);
    mesh.partition(["b"]);
    for (const at of "ab") await save(at, { brokerPassword: at });
    await heal();
    expect(await passwordAt("a")).toBe(await passwordAt("b"));
  });

  it("shows neither password in its conflict", async () => {
    const { conflict } = await withLostPassword();
    expect(JSON.stringify(conflict)).not.toContain("secret-");
  });

  it("is not restored while no running node has the lost password", async () => {
    const { mesh, restore } = await withLostPassword();
    mesh.crash("b");
    await expect(restore()).rejects.toThrow("No running node has this edit's password");
  });

  it("is tested before it is restored", async () => {
    const { restore } = await withLostPassword();
    vi.mocked(connect).mockRejectedValue(new Error("The broker refused the password"));
    await expect(restore()).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
  });
});

it("the MQTT connection's revision allows one save", async () => {
  const { mesh, save } = await start();
  const ifMatch: string[] = [];
  await mesh.call(getMqtt, {}, { context: { tell: ({ revision = "" }) => ifMatch.push(revision) } });
  await save("a", {}, ifMatch);
  await expect(save("b", {}, ifMatch)).rejects.toThrow("The MQTT connection has changed since you read it");
});
