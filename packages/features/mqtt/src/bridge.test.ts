import type { Channel } from "@pi-controller/device-model";
import { describe, expect, it } from "vitest";
import { device, TestMesh } from "./bridge.fixture.ts";
import type { DiscoveryConfig } from "./discovery/announcement.ts";

const temperature: Channel = { name: "temperature", type: "gauge", unit: "°C", decimals: 1 };
const humidity: Channel = { name: "humidity", type: "gauge", unit: "%", decimals: 0 };
const level: Channel = { name: "level", type: "gauge", unit: "%", decimals: 0, min: 0, max: 100 };

function componentsOf({ broker }: TestMesh, name: string): DiscoveryConfig["components"] {
  return (JSON.parse(broker.retained.get(`ha/device/pis/device-${name}/config`) ?? "") as DiscoveryConfig)
    .components;
}

describe("publishing", () => {
  it("announces only this node's devices, and reports it online after their states", async () => {
    const mesh = new TestMesh(device("pump"), device("lamp", { node: "b" }));
    const bridge = await mesh.start();
    expect(mesh.topicsWith("/config")).toEqual([
      "ha/device/pis/node-a/config",
      "ha/device/pis/device-pump/config",
    ]);
    expect(mesh.broker.retained.get("pis/devices/pump/state/on")).toBe("OFF");
    expect(mesh.broker.log.at(-1)).toEqual(["pis/nodes/a/status", "online"]);
    expect(bridge.status()).toMatchObject({ state: "connected", devices: 1 });
  });

  it("publishes states only when they change", async () => {
    const mesh = new TestMesh(device("bell"));
    await mesh.start();
    mesh.broker.log.length = 0;
    for (const on of [1, 0, 0]) mesh.report("bell", { status: "ok", values: { on } });
    await mesh.clock.advance(600_000);
    expect(mesh.broker.log.map(([, payload]) => payload)).toEqual(["ON", "OFF"]);
  });

  it("marks a failed sensor as unavailable, and clears its value", async () => {
    const mesh = new TestMesh(device("air", { kind: "sensor", channels: [temperature] }));
    await mesh.start();
    mesh.report("air", { status: "ok", values: { temperature: 0.1 + 0.2 } });
    expect(mesh.broker.retained.get("pis/devices/air/state/temperature")).toBe("0.3");
    mesh.report("air", { status: "failed", values: {} });
    expect(mesh.broker.log.slice(-2)).toEqual([
      ["pis/devices/air/availability", "offline"],
      ["pis/devices/air/state/temperature", "None"],
    ]);
  });

  it("removes a device's former entity by first sending only its platform", async () => {
    const mesh = new TestMesh(device("air", { kind: "sensor", channels: [temperature, humidity] }));
    await mesh.start();
    mesh.devices = [device("air", { kind: "sensor", channels: [temperature] })];
    await mesh.changed();
    expect(
      mesh.broker.log.some(([, payload]) => payload.includes('"sensor_humidity":{"platform":"sensor"}')),
    ).toBe(true);
    expect(Object.keys(componentsOf(mesh, "air"))).toEqual(["sensor_temperature"]);
    expect(mesh.topicsWith("humidity")).toEqual([]);
  });

  it("publishes only what the role may see, with read-only outputs as sensors", async () => {
    const mesh = new TestMesh(device("pump"), device("gate"));
    await mesh.start();
    mesh.rules = [{ verbs: ["get"], resources: ["devices"], names: ["pump"] }];
    await mesh.changed();
    mesh.report("gate", { status: "ok", values: { on: 1 } });
    expect([...mesh.topicsWith("gate"), ...mesh.topicsWith("node-a"), ...mesh.topicsWith("cpu")]).toEqual([]);
    expect(Object.keys(componentsOf(mesh, "pump"))).toEqual(["binary_sensor_on"]);
  });

  it("repairs a discovery message that was overwritten with garbage", async () => {
    const mesh = new TestMesh(device("pump"));
    await mesh.start();
    for (const garbage of ["{", "null", '{"components":{"a/#":{"platform":"+"}}}', '{"components":7}']) {
      mesh.broker.publish("ha/device/pis/device-pump/config", garbage, true);
      await mesh.clock.advance(16_000);
      expect(Object.keys(componentsOf(mesh, "pump"))).toEqual(["switch_on"]);
    }
  });

  it("publishes only the current state after an hour without the broker", async () => {
    const mesh = new TestMesh(device("pump"));
    const bridge = await mesh.start();
    mesh.broker.isDown = true;
    mesh.broker.dropClients();
    for (let second = 0; second < 3_600; second++) {
      mesh.report("pump", { status: "ok", values: { on: second % 2 } });
      await mesh.clock.advance(1_000);
    }
    expect(bridge.status()).toMatchObject({ state: "failed", problem: "the connection was refused" });
    expect(mesh.clock.pendingTimers).toBe(1);
    expect(mesh.broker.attempts).toBeLessThan(450);
    mesh.broker.retained.clear();
    mesh.broker.log.length = 0;
    mesh.broker.isDown = false;
    await mesh.clock.advance(15_000);
    expect(mesh.broker.log.filter(([topic]) => topic.endsWith("/on"))).toEqual([
      ["pis/devices/pump/state/on", "ON"],
    ]);
    expect(Object.keys(componentsOf(mesh, "pump"))).toEqual(["switch_on"]);
  });
});

describe("removing entities", () => {
  async function withStoppedNodeB(): Promise<TestMesh> {
    const mesh = new TestMesh(device("pump"), device("lamp", { node: "b" }));
    await (await mesh.start("b")).stop({ withdraw: false });
    expect(mesh.broker.retained.get("pis/nodes/b/status")).toBe("offline");
    return mesh;
  }

  it("clears a device that was deleted while the node had no connection", async () => {
    const mesh = await withStoppedNodeB();
    mesh.devices = [];
    await mesh.start("b");
    expect(mesh.topicsWith("lamp")).toEqual([]);
  });

  it("keeps the messages of a node that is down until the node is removed", async () => {
    const mesh = await withStoppedNodeB();
    await mesh.start();
    expect(mesh.topicsWith("lamp")).toHaveLength(3);
    mesh.standings.set("b", "removed");
    await mesh.changed();
    expect([...mesh.topicsWith("lamp"), ...mesh.topicsWith("node-b"), ...mesh.topicsWith("/b/")]).toEqual([]);
  });

  it("marks a node that is down as offline if the broker lost its last will", async () => {
    const mesh = await withStoppedNodeB();
    mesh.broker.retained.set("pis/nodes/b/status", "online");
    mesh.dead.add("b");
    await mesh.start();
    await mesh.clock.advance(60_000);
    expect(mesh.broker.retained.get("pis/nodes/b/status")).toBe("offline");
  });

  it("does not repeatedly mark a node as offline that is still connected to the broker", async () => {
    const mesh = new TestMesh();
    mesh.dead.add("b");
    await mesh.start("b");
    await mesh.start();
    await mesh.clock.advance(600_000);
    const statuses = mesh.broker.log.filter(([topic]) => topic === "pis/nodes/b/status");
    expect(statuses.map(([, status]) => status)).toEqual(["online", "offline", "online"]);
  });

  it("clears the deleted device of a node that is down only once its devices are known", async () => {
    const mesh = await withStoppedNodeB();
    mesh.devices = [];
    mesh.knowsOthers = false;
    await mesh.start();
    expect(mesh.topicsWith("lamp")).toHaveLength(3);
    mesh.knowsOthers = true;
    await mesh.changed();
    expect(mesh.topicsWith("lamp")).toEqual([]);
  });

  it("hands a moved device over without removing it from Home Assistant", async () => {
    const mesh = new TestMesh(device("pump"));
    await mesh.start("a");
    await mesh.start("b");
    mesh.devices = [device("pump", { node: "b" })];
    await mesh.changed();
    expect(mesh.broker.log.filter(([, payload]) => payload === "")).toEqual([]);
    expect(mesh.broker.retained.get("ha/device/pis/device-pump/config")).toContain("pis/nodes/b/status");
  });

  it("clears all messages when the connection is removed, even those of a node that is down", async () => {
    const mesh = await withStoppedNodeB();
    await (await mesh.start()).stop({ withdraw: true });
    expect(mesh.topicsWith("")).toEqual([]);
    expect(mesh.clock.pendingTimers).toBe(0);
  });

  it("never touches the messages of another mesh", async () => {
    const mesh = await withStoppedNodeB();
    const foreign = mesh.topicsWith("");
    mesh.standings.delete("b");
    mesh.devices = [];
    await (await mesh.start()).stop({ withdraw: true });
    expect(mesh.topicsWith("")).toEqual(foreign);
  });
});

describe("commands", () => {
  it("operate this node's outputs", async () => {
    const mesh = new TestMesh(
      device("pump"),
      device("lamp", { kind: "dimmer", channels: [level] }),
      device("far", { node: "b" }),
    );
    await mesh.start();
    for (const payload of ["ON", "off", "42.5"]) await mesh.command("lamp", payload);
    for (const name of ["pump", "far", "unknown"]) await mesh.command(name, "ON");
    expect(mesh.operated).toEqual(["lamp=100", "lamp=0", "lamp=42.5", "pump=1"]);
  });

  it.each([" ", "NaN", "Infinity", "0x1", "1e0", "-1", "{}", "ON\0", "9".repeat(30_000)])(
    "are rejected if the payload is invalid (%#)",
    async (payload) => {
      const mesh = new TestMesh(device("pump"));
      const bridge = await mesh.start();
      await mesh.command("pump", payload);
      expect(mesh.operated).toEqual([]);
      expect(bridge.status().lastRefusal?.reason).toBe("The payload must be ON, OFF or a number");
    },
  );

  it("are rejected if they are retained, whenever they were published", async () => {
    const mesh = new TestMesh(device("pump"));
    await mesh.command("pump", "ON", true);
    await mesh.start();
    await mesh.command("pump", "ON", true);
    expect(mesh.operated).toEqual([]);
  });

  it("are rejected as soon as the role loses the right", async () => {
    const mesh = new TestMesh(device("pump"));
    const bridge = await mesh.start();
    mesh.rules = [];
    await mesh.command("pump", "ON");
    expect(mesh.operated).toEqual([]);
    expect(bridge.status().lastRefusal).toMatchObject({ device: "pump", reason: "no permission" });
  });

  it("are rejected if a stalled connection delayed them, even if heartbeats arrive first", async () => {
    const mesh = new TestMesh(device("pump"));
    await mesh.start();
    mesh.broker.freeze();
    await mesh.command("pump", "ON");
    await mesh.clock.advance(3_001);
    mesh.broker.thaw();
    await mesh.command("pump", "ON");
    expect(mesh.operated).toEqual([]);
    await mesh.clock.advance(1_000);
    await mesh.command("pump", "OFF");
    expect(mesh.operated).toEqual(["pump=0"]);
  });

  it("stay stale despite a forged heartbeat", async () => {
    const mesh = new TestMesh(device("pump"));
    await mesh.start();
    mesh.broker.freeze();
    mesh.broker.publish("pis/nodes/a/heartbeat", "1e15");
    await mesh.command("pump", "ON");
    await mesh.clock.advance(5_000);
    mesh.broker.thaw();
    await mesh.clock.advance(1);
    expect(mesh.operated).toEqual([]);
  });

  it.each(["OFF", "0"])("leave the output off when a flood ends with %s", async (off) => {
    const mesh = new TestMesh(device("pump"));
    await mesh.start();
    for (let count = 0; count < 5_000; count++)
      mesh.broker.publish("pis/devices/pump/set", count < 300 || count % 2 === 0 ? "ON" : off);
    await mesh.clock.advance(1_000);
    expect(mesh.operated.slice(199)).toEqual(["pump=1", "pump=0"]);
  });

  it("sent after a flood are not overridden by its last OFF", async () => {
    const mesh = new TestMesh(device("pump"));
    await mesh.start();
    for (let count = 0; count < 200; count++) mesh.broker.publish("pis/devices/pump/set", "ON");
    await mesh.clock.advance(40);
    await mesh.command("pump", "OFF");
    await mesh.clock.advance(20);
    await mesh.command("pump", "ON");
    await mesh.clock.advance(1_000);
    expect(mesh.operated.slice(200)).toEqual(["pump=0", "pump=1"]);
  });

  it("for one device are not blocked by a flood for another", async () => {
    const mesh = new TestMesh(device("pump"), device("lamp"));
    await mesh.start();
    for (let count = 0; count < 5_000; count++) mesh.broker.publish("pis/devices/pump/set", "ON");
    await mesh.command("lamp", "ON");
    expect(mesh.operated).toHaveLength(201);
    expect(mesh.operated.at(-1)).toBe("lamp=1");
  });
});

it("reconnects when its heartbeats stop coming back", async () => {
  const mesh = new TestMesh();
  const bridge = await mesh.start();
  mesh.broker.freeze();
  await mesh.clock.advance(17_000);
  expect(bridge.status()).toMatchObject({
    state: "failed",
    problem: "no heartbeat was received on pis/nodes/a/heartbeat",
  });
  mesh.broker.thaw();
  await mesh.clock.advance(5_000);
  expect(bridge.status().state).toBe("connected");
  expect(mesh.broker.retained.get("pis/nodes/a/status")).toBe("online");
});

it("accepts only OFF commands until the node has caught up with the mesh", async () => {
  const mesh = new TestMesh(device("pump"));
  mesh.isCaughtUp = false;
  const bridge = await mesh.start();
  await mesh.command("pump", "ON");
  await mesh.command("pump", "OFF");
  expect(bridge.status().lastRefusal?.reason).toContain("just started");
  mesh.isCaughtUp = true;
  await mesh.command("pump", "ON");
  expect(mesh.operated).toEqual(["pump=0", "pump=1"]);
});
