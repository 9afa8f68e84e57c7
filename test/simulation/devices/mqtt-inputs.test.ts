import type { DeviceSettings } from "@pi-controller/devices/contract";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

const TOPIC = "zigbee2mqtt/Hall";
const AIR = { kind: "sensor", channels: { temperature: { unit: "°C" } } } as const;

async function homeWith(settings: DeviceSettings, retained?: object) {
  const home = await Home.start();
  const presses: string[] = [];
  home.directory().watchLocal((_name, { press }) => void (press && presses.push(press)));
  if (retained !== undefined) home.broker.publish(TOPIC, retained, true);
  await home.add("hall", { mqtt: { zigbee2mqtt: "Hall" }, ...settings });
  await home.run(100);
  async function send(payload: string | object, topic = TOPIC) {
    home.broker.publish(topic, payload);
    await home.run(100);
    return home.state("hall");
  }
  return { home, presses, send };
}

describe("a sensor on MQTT", () => {
  it("takes no reading from a retained message", async () => {
    const { home } = await homeWith(AIR, { temperature: 20 });
    expect((await home.state("hall")).values).toEqual({});
  });

  it("takes no reading from the state that Zigbee2MQTT repeats when it starts", async () => {
    const { home, send } = await homeWith(AIR);
    const { at } = await send({ temperature: 20 });
    await send({ state: "online" }, "zigbee2mqtt/bridge/state");
    expect((await send({ temperature: 20 })).at).toBe(at);
    expect((await send({ temperature: 20 })).at).toBe(at);
    await home.run(60_000);
    expect((await send({ temperature: 20 })).at).not.toBe(at);
  });

  it("takes no reading from the cache that Zigbee2MQTT sends after Home Assistant's start", async () => {
    const { home, send } = await homeWith(AIR);
    await send("online", "homeassistant/status");
    const { at, values } = await send({ temperature: 20, linkquality: 80 });
    expect(values).toEqual({ temperature: 20 });
    await home.run(30_000);
    expect((await send({ temperature: 20 })).at).toBe(at);
  });

  it("takes no reading from the outdated cache of a Zigbee2MQTT that has crashed", async () => {
    const { send } = await homeWith(AIR);
    await send({ temperature: 20 });
    await send({ state: "online" }, "zigbee2mqtt/bridge/state");
    expect((await send({ temperature: 18 })).values).toEqual({ temperature: 20 });
  });

  it.each([
    ["renamed or removed", "Hall", ""],
    [
      'renamed to "Porch"',
      "bridge/response/device/rename",
      { status: "ok", data: { from: "Hall", to: "Porch" } },
    ],
    ["removed from", "bridge/response/device/remove", { status: "ok", data: { id: "Hall" } }],
    ["left the Zigbee network", "bridge/event", { type: "device_leave", data: { friendly_name: "Hall" } }],
  ])("fails with '%s' until it reports again", async (problem, topic, payload) => {
    const { send } = await homeWith(AIR);
    await send({ temperature: 20 });
    expect(await send(payload, `zigbee2mqtt/${topic}`)).toMatchObject({
      status: "failed",
      problem: expect.stringContaining(problem),
    });
    expect((await send({ temperature: 21 })).status).toBe("ok");
  });

  it("takes no reading from Zigbee2MQTT's cache when both start after a power cut", async () => {
    const { send } = await homeWith(AIR);
    await send({ state: "online" }, "zigbee2mqtt/bridge/state");
    expect((await send({ temperature: 20 })).values).toEqual({});
    expect((await send({ temperature: 5 })).values).toEqual({ temperature: 5 });
  });

  it("takes a first reading that comes long after Zigbee2MQTT has started", async () => {
    const { home, send } = await homeWith(AIR);
    await send({ state: "online" }, "zigbee2mqtt/bridge/state");
    await home.run(61_000);
    expect((await send({ temperature: 20 })).values).toEqual({ temperature: 20 });
  });

  it("ends a flood with its last value", async () => {
    const { home } = await homeWith(AIR);
    for (let temperature = 1; temperature <= 200; temperature++) home.broker.publish(TOPIC, { temperature });
    await home.run(1_500);
    expect((await home.state("hall")).values).toEqual({ temperature: 200 });
  });

  it("names the fields that it got instead of its own", async () => {
    const { send } = await homeWith(AIR);
    expect((await send({ local_temperature: 20 })).problem).toContain("local_temperature");
  });

  it.each([
    [false, "failed"],
    [true, "ok"],
  ])("with sleeps: %s, is %s while it is offline", async (sleeps, status) => {
    const { send } = await homeWith({ ...AIR, mqtt: { zigbee2mqtt: "Hall", sleeps } });
    await send({ temperature: 20 });
    expect((await send({ state: "offline" }, `${TOPIC}/availability`)).status).toBe(status);
  });

  it("meters a total", async () => {
    const { home, send } = await homeWith({
      kind: "sensor",
      meter: "energy",
      channels: { energy: { unit: "kWh", type: "total" } },
    });
    await send({ energy: 100 });
    await home.run(60_000);
    expect((await send({ energy: 100.02 })).today).toBe(0.02);
  });
});

describe("a contact on MQTT", () => {
  it("shows a retained state without a time", async () => {
    const { home } = await homeWith({ kind: "contact" }, { contact: false });
    expect(await home.state("hall")).toEqual({ status: "ok", values: { closed: 0 } });
  });

  it("keeps its state after nonsense, and says so", async () => {
    const { send } = await homeWith({ kind: "contact", class: "leak" }, { water_leak: true });
    expect(await send({ water_leak: "banana" })).toMatchObject({
      values: { closed: 1 },
      warning: expect.stringContaining("banana"),
    });
  });
});

describe("a button on MQTT", () => {
  it("reports each press once, and none for a retained message", async () => {
    const { presses, send } = await homeWith({ kind: "button" }, { action: "double" });
    for (const action of ["single", "", "single", null, "hold", "hold", "release", "double"])
      await send({ action });
    expect(presses).toEqual(["short", "short", "long", "double"]);
  });
});
