import type { Channel } from "@pi-controller/device-model";
import { describe, expect, it } from "vitest";
import { BridgeFixture, device } from "./bridge.fixture.ts";
import type { DiscoveryConfig } from "./discovery/announcement.ts";

const temperature: Channel = { name: "temperature", type: "gauge", unit: "°C", decimals: 1 };
const humidity: Channel = { name: "humidity", type: "gauge", unit: "%", decimals: 0 };
const level: Channel = { name: "level", type: "gauge", unit: "%", decimals: 0, min: 0, max: 100 };

function componentsOf({ broker }: BridgeFixture, name: string): DiscoveryConfig["components"] {
  return (JSON.parse(broker.retained.get(`ha/device/pis/device-${name}/config`) ?? "") as DiscoveryConfig)
    .components;
}

describe("publishing", () => {
  it("announces only this node's devices, and reports it online after their states", async () => {
    const home = new BridgeFixture(device("pump"), device("lamp", { node: "b" }));
    const bridge = await home.start();
    expect(home.topicsWith("/config")).toEqual([
      "ha/device/pis/node-a/config",
      "ha/device/pis/device-pump/config",
    ]);
    expect(home.broker.retained.get("pis/devices/pump/state/on")).toBe("OFF");
    expect(home.broker.log.at(-1)).toEqual(["pis/nodes/a/status", "online"]);
    expect(bridge.status()).toMatchObject({ state: "connected", devices: 1 });
  });

  it("publishes states only when they change", async () => {
    const home = new BridgeFixture(device("bell"));
    await home.start();
    home.broker.log.length = 0;
    for (const on of [1, 0, 0]) home.report("bell", { status: "ok", values: { on } });
    await home.clock.advance(600_000);
    expect(home.broker.log.map(([, payload]) => payload)).toEqual(["ON", "OFF"]);
  });

  it("marks a failed sensor as unavailable, and clears its value", async () => {
    const home = new BridgeFixture(device("air", { kind: "sensor", channels: [temperature] }));
    await home.start();
    home.report("air", { status: "ok", values: { temperature: 0.1 + 0.2 } });
    expect(home.broker.retained.get("pis/devices/air/state/temperature")).toBe("0.3");
    home.report("air", { status: "failed", values: {} });
    expect(home.broker.log.slice(-2)).toEqual([
      ["pis/devices/air/availability", "offline"],
      ["pis/devices/air/state/temperature", "None"],
    ]);
  });

  it("removes a device's former entity by first sending only its platform", async () => {
    const home = new BridgeFixture(device("air", { kind: "sensor", channels: [temperature, humidity] }));
    await home.start();
    home.devices = [device("air", { kind: "sensor", channels: [temperature] })];
    await home.changed();
    expect(
      home.broker.log.some(([, payload]) => payload.includes('"sensor_humidity":{"platform":"sensor"}')),
    ).toBe(true);
    expect(Object.keys(componentsOf(home, "air"))).toEqual(["sensor_temperature"]);
    expect(home.topicsWith("humidity")).toEqual([]);
  });

  it("publishes only what the role may see, with read-only outputs as sensors", async () => {
    const home = new BridgeFixture(device("pump"), device("gate"));
    await home.start();
    home.rules = [{ verbs: ["get"], resources: ["devices"], names: ["pump"] }];
    await home.changed();
    home.report("gate", { status: "ok", values: { on: 1 } });
    expect([...home.topicsWith("gate"), ...home.topicsWith("node-a"), ...home.topicsWith("cpu")]).toEqual([]);
    expect(Object.keys(componentsOf(home, "pump"))).toEqual(["binary_sensor_on"]);
  });

  it("repairs a discovery message that was overwritten with garbage", async () => {
    const home = new BridgeFixture(device("pump"));
    await home.start();
    for (const garbage of ["{", "null", '{"components":{"a/#":{"platform":"+"}}}', '{"components":7}']) {
      home.broker.publish("ha/device/pis/device-pump/config", garbage, true);
      await home.clock.advance(16_000);
      expect(Object.keys(componentsOf(home, "pump"))).toEqual(["switch_on"]);
    }
  });

  it("publishes only the current state after an hour without the broker", async () => {
    const home = new BridgeFixture(device("pump"));
    const bridge = await home.start();
    home.broker.isDown = true;
    home.broker.dropClients();
    for (let second = 0; second < 3_600; second++) {
      home.report("pump", { status: "ok", values: { on: second % 2 } });
      await home.clock.advance(1_000);
    }
    expect(bridge.status()).toMatchObject({ state: "failed", problem: "the connection was refused" });
    expect(home.clock.pendingTimers).toBe(1);
    expect(home.broker.attempts).toBeLessThan(450);
    home.broker.retained.clear();
    home.broker.log.length = 0;
    home.broker.isDown = false;
    await home.clock.advance(15_000);
    expect(home.broker.log.filter(([topic]) => topic.endsWith("/on"))).toEqual([
      ["pis/devices/pump/state/on", "ON"],
    ]);
    expect(Object.keys(componentsOf(home, "pump"))).toEqual(["switch_on"]);
  });
});

describe("a counter", () => {
  const channels: Channel[] = [
    { name: "count", type: "total", unit: "kWh", decimals: 3 },
    { name: "rate", type: "gauge", unit: "kWh/min", decimals: 3 },
  ];

  async function withMeter(): Promise<BridgeFixture> {
    const home = new BridgeFixture(device("mains", { kind: "counter", channels }));
    await home.start();
    home.report("mains", { status: "ok", values: { count: 12_002, rate: 0.025 }, consumed: 2 });
    return home;
  }

  it("has statistics for its consumption and power, but not for its reading", async () => {
    const home = await withMeter();
    const entities = Object.entries(componentsOf(home, "mains")).map(([key, each]) => [
      key,
      each["device_class"],
      each["state_class"],
      home.broker.retained.get(each.state_topic ?? ""),
    ]);
    expect(entities).toEqual([
      ["sensor_count", "energy", "total_increasing", "2"],
      ["sensor_reading", "energy", undefined, "12002"],
      ["sensor_rate", undefined, "measurement", "0.025"],
      ["sensor_power", "power", "measurement", "1500"],
    ]);
  });

  it("leaves no topic behind when it is deleted", async () => {
    const home = await withMeter();
    home.devices = [];
    await home.changed();
    expect(home.topicsWith("mains")).toEqual([]);
  });
});

describe("removing entities", () => {
  async function withStoppedNodeB(): Promise<BridgeFixture> {
    const home = new BridgeFixture(device("pump"), device("lamp", { node: "b" }));
    await (await home.start("b")).stop({ withdraw: false });
    expect(home.broker.retained.get("pis/nodes/b/status")).toBe("offline");
    return home;
  }

  it("clears a device that was deleted while the node had no connection", async () => {
    const home = await withStoppedNodeB();
    home.devices = [];
    await home.start("b");
    expect(home.topicsWith("lamp")).toEqual([]);
  });

  it("keeps the messages of a node that is down until the node is removed", async () => {
    const home = await withStoppedNodeB();
    await home.start();
    expect(home.topicsWith("lamp")).toHaveLength(3);
    home.standings.set("b", "removed");
    await home.changed();
    expect([...home.topicsWith("lamp"), ...home.topicsWith("node-b"), ...home.topicsWith("/b/")]).toEqual([]);
  });

  it("never clears the discovery message of a device whose node is replaced", async () => {
    const home = await withStoppedNodeB();
    await home.start();
    const { devices } = home;
    home.standings.set("b", "being-replaced");
    home.devices = [];
    await home.changed();
    home.devices = devices.map((each) => ({ ...each, node: "a" }));
    await home.changed();
    home.standings.set("b", "removed");
    await home.changed();
    expect(home.broker.log).not.toContainEqual(["ha/device/pis/device-lamp/config", ""]);
    expect([home.topicsWith("device-lamp").length, home.topicsWith("node-b")]).toEqual([1, []]);
  });

  it.each([
    ["stops", "offline"],
    ["leaves its mesh", ""],
  ])("corrects the values of an old card that ran beside its successor, once it %s", async (_, status) => {
    const home = new BridgeFixture(device("freezer"));
    home.standings.set("b", "removed");
    home.report("freezer", { status: "ok", values: { on: 1 } });
    await home.start();
    home.broker.publish("pis/nodes/b/status", "online", true);
    home.broker.publish("pis/devices/freezer/state/on", "OFF", true);
    home.broker.publish("pis/devices/freezer/availability", "offline", true);
    home.broker.publish("pis/nodes/b/status", status, true);
    await home.clock.advance(500);
    expect(home.broker.retained.get("pis/devices/freezer/state/on")).toBe("ON");
    expect(home.broker.retained.get("pis/devices/freezer/availability")).toBe("online");
  });

  it("marks a node that is down as offline if the broker lost its last will", async () => {
    const home = await withStoppedNodeB();
    home.broker.retained.set("pis/nodes/b/status", "online");
    home.dead.add("b");
    await home.start();
    await home.clock.advance(60_000);
    expect(home.broker.retained.get("pis/nodes/b/status")).toBe("offline");
  });

  it("does not repeatedly mark a node as offline that is still connected to the broker", async () => {
    const home = new BridgeFixture();
    home.dead.add("b");
    await home.start("b");
    await home.start();
    await home.clock.advance(600_000);
    const statuses = home.broker.log.filter(([topic]) => topic === "pis/nodes/b/status");
    expect(statuses.map(([, status]) => status)).toEqual(["online", "offline", "online"]);
  });

  it("clears the deleted device of a node that is down only once its devices are known", async () => {
    const home = await withStoppedNodeB();
    home.devices = [];
    home.knowsOthers = false;
    await home.start();
    expect(home.topicsWith("lamp")).toHaveLength(3);
    home.knowsOthers = true;
    await home.changed();
    expect(home.topicsWith("lamp")).toEqual([]);
  });

  it("hands a moved device over without removing it from Home Assistant", async () => {
    const home = new BridgeFixture(device("pump"));
    await home.start("a");
    await home.start("b");
    home.devices = [device("pump", { node: "b" })];
    await home.changed();
    expect(home.broker.log.filter(([, payload]) => payload === "")).toEqual([]);
    expect(home.broker.retained.get("ha/device/pis/device-pump/config")).toContain("pis/nodes/b/status");
  });

  it("clears all messages when the connection is removed, even those of a node that is down", async () => {
    const home = await withStoppedNodeB();
    await (await home.start()).stop({ withdraw: true });
    expect(home.topicsWith("")).toEqual([]);
    expect(home.clock.pendingTimers).toBe(0);
  });

  it("never touches the messages of another mesh", async () => {
    const home = await withStoppedNodeB();
    const foreign = home.topicsWith("");
    home.standings.delete("b");
    home.devices = [];
    await (await home.start()).stop({ withdraw: true });
    expect(home.topicsWith("")).toEqual(foreign);
  });
});

describe("commands", () => {
  it("operate this node's outputs", async () => {
    const home = new BridgeFixture(
      device("pump"),
      device("lamp", { kind: "dimmer", channels: [level] }),
      device("far", { node: "b" }),
    );
    await home.start();
    for (const payload of ["ON", "off", "42.5"]) await home.command("lamp", payload);
    for (const name of ["pump", "far", "unknown"]) await home.command(name, "ON");
    expect(home.operated).toEqual(["lamp=on", "lamp=0", "lamp=42.5", "pump=on"]);
  });

  it.each([
    ["On", "on"],
    ["true", "on"],
    ["False\n", "0"],
    ["TOGGLE", "toggle"],
    ["1", "1"],
    ["50%", "50"],
    ["21,5 %", "21.5"],
  ])("read the payload %j for a dimmer as %s", async (payload, value) => {
    const home = new BridgeFixture(device("lamp", { kind: "dimmer", channels: [level] }));
    await home.start();
    await home.command("lamp", payload);
    expect(home.operated).toEqual([`lamp=${value}`]);
  });

  it.each([" ", "1%", "NaN", "Infinity", "0x1", "1e0", "-1", "{}", "ON\0", "9".repeat(30_000)])(
    "are rejected if the payload is invalid (%#)",
    async (payload) => {
      const home = new BridgeFixture(device("pump"));
      const bridge = await home.start();
      await home.command("pump", payload);
      expect(home.operated).toEqual([]);
      expect(bridge.status().lastRefusal?.reason).toBe("The payload must be ON, OFF or a number");
    },
  );

  it("are rejected if they are retained, whenever they were published", async () => {
    const home = new BridgeFixture(device("pump"));
    await home.command("pump", "ON", true);
    await home.start();
    await home.command("pump", "ON", true);
    expect(home.operated).toEqual([]);
  });

  it("are rejected as soon as the role loses the right", async () => {
    const home = new BridgeFixture(device("pump"));
    const bridge = await home.start();
    home.rules = [];
    await home.command("pump", "ON");
    expect(home.operated).toEqual([]);
    expect(bridge.status().lastRefusal).toMatchObject({ device: "pump", reason: "no permission" });
  });

  it("are rejected if a stalled connection delayed them, even if heartbeats arrive first", async () => {
    const home = new BridgeFixture(device("pump"));
    await home.start();
    home.broker.freeze();
    await home.command("pump", "ON");
    await home.clock.advance(3_001);
    home.broker.thaw();
    await home.command("pump", "ON");
    expect(home.operated).toEqual([]);
    await home.clock.advance(1_000);
    await home.command("pump", "OFF");
    expect(home.operated).toEqual(["pump=0"]);
  });

  it("stay stale despite a forged heartbeat", async () => {
    const home = new BridgeFixture(device("pump"));
    await home.start();
    home.broker.freeze();
    home.broker.publish("pis/nodes/a/heartbeat", "1e15");
    await home.command("pump", "ON");
    await home.clock.advance(5_000);
    home.broker.thaw();
    await home.clock.advance(1);
    expect(home.operated).toEqual([]);
  });

  it.each(["OFF", "0"])("leave the output off when a flood ends with %s", async (off) => {
    const home = new BridgeFixture(device("pump"));
    await home.start();
    for (let count = 0; count < 5_000; count++)
      home.broker.publish("pis/devices/pump/set", count < 300 || count % 2 === 0 ? "ON" : off);
    await home.clock.advance(1_000);
    expect(home.operated.slice(199)).toEqual(["pump=on", "pump=0"]);
  });

  it("sent after a flood are not overridden by its last OFF", async () => {
    const home = new BridgeFixture(device("pump"));
    await home.start();
    for (let count = 0; count < 200; count++) home.broker.publish("pis/devices/pump/set", "ON");
    await home.clock.advance(40);
    await home.command("pump", "OFF");
    await home.clock.advance(20);
    await home.command("pump", "ON");
    await home.clock.advance(1_000);
    expect(home.operated.slice(200)).toEqual(["pump=0", "pump=on"]);
  });

  it("for one device are not blocked by a flood for another", async () => {
    const home = new BridgeFixture(device("pump"), device("lamp"));
    await home.start();
    for (let count = 0; count < 5_000; count++) home.broker.publish("pis/devices/pump/set", "ON");
    await home.command("lamp", "ON");
    expect(home.operated).toHaveLength(201);
    expect(home.operated.at(-1)).toBe("lamp=on");
  });
});

it("reports access rules that keep commands from it, for as long as they apply", async () => {
  const home = new BridgeFixture(device("pump"));
  const bridge = await home.start();
  home.broker.unreadable = /\/set$/;
  await home.clock.advance(35_000);
  expect(bridge.status()).toMatchObject({
    devices: 1,
    problem: expect.stringContaining("Commands on pis/devices/+/set do not reach this node"),
  });
  home.broker.unreadable = undefined;
  await home.clock.advance(35_000);
  expect(bridge.status().problem).toBeNull();
});

it("reconnects when its heartbeats stop coming back", async () => {
  const home = new BridgeFixture();
  const bridge = await home.start();
  home.broker.freeze();
  await home.clock.advance(17_000);
  expect(bridge.status()).toMatchObject({
    state: "failed",
    problem: "no heartbeat was received on pis/nodes/a/heartbeat",
  });
  home.broker.thaw();
  await home.clock.advance(5_000);
  expect(bridge.status().state).toBe("connected");
  expect(home.broker.retained.get("pis/nodes/a/status")).toBe("online");
});

it("accepts only OFF commands until the node has caught up with the mesh", async () => {
  const home = new BridgeFixture(device("pump"));
  home.isCaughtUp = false;
  const bridge = await home.start();
  await home.command("pump", "ON");
  await home.command("pump", "OFF");
  expect(bridge.status().lastRefusal?.reason).toContain("just started");
  home.isCaughtUp = true;
  await home.command("pump", "ON");
  expect(home.operated).toEqual(["pump=0", "pump=on"]);
});

it("keeps the entities and topics of a renamed device, beside a new device of its old name", async () => {
  const home = new BridgeFixture(device("pump"));
  await home.start();
  const before = componentsOf(home, "pump");
  home.devices = [device("pump", { topicName: "pump-2" }), device("well", { topicName: "pump" })];
  await home.changed();
  await home.command("pump", "ON");
  await home.command("pump-2", "OFF");
  expect([componentsOf(home, "pump"), home.operated]).toEqual([before, ["well=on", "pump=0"]]);
  expect(home.topicsWith("well")).toEqual([]);
});
