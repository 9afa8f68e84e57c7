import type { DeviceSettings } from "@pi-controller/devices/contract";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

const MIN_OFF_MS = 30_000;
const PROBE_WILL = "tele/probe/LWT";

/** A thermostat that is heating, with its sensor and its plug on the broker. */
async function heatedTank(settings: Partial<DeviceSettings> = {}, minOffMs = MIN_OFF_MS) {
  const home = await Home.start();
  const plug = home.broker.addPlug("plug", home.clock);
  const measure = (celsius: number) => home.broker.publish("tele/probe/SENSOR", { Temperature: celsius });
  await home.add("heater", { kind: "switch", mqtt: { tasmota: "plug" }, ...settings });
  await home.add("water", {
    kind: "sensor",
    channels: { temperature: { unit: "°C" } },
    mqtt: { tasmota: "probe", field: "Temperature" },
  });
  measure(20);
  const times = { minOnSeconds: 0, minOffSeconds: minOffMs / 1_000 };
  await home.addRule("warm", { thermostat: { sensor: "water", output: "heater", target: 25, ...times } });
  await home.run(10_000);
  expect(plug.isOn).toBe(true);
  plug.switchings.length = 0;
  async function firstRestMs(): Promise<number> {
    await home.run(2 * MIN_OFF_MS);
    const [off, on] = plug.switchings;
    return (on?.atMs ?? -Infinity) - (off?.atMs ?? 0);
  }
  return { home, plug, measure, firstRestMs };
}

async function loseBroker(home: Home, forMs: number): Promise<void> {
  home.broker.setRunning(false);
  await home.run(forMs);
  home.broker.setRunning(true);
}

describe.each([{}, { unattendedSeconds: "forever" }] as const)("a thermostat's plug with %j", (settings) => {
  it.each([25_000, 65_000])("rests for minOff after ignoring an off for %i ms", async (deafMs) => {
    const { home, plug, measure, firstRestMs } = await heatedTank(settings);
    plug.isOnline = false;
    measure(30);
    await home.run(deafMs);
    plug.isOnline = true;
    await home.run(10_000);
    measure(20);
    expect(await firstRestMs()).toBeGreaterThanOrEqual(MIN_OFF_MS);
  });

  it("rests for minOff after its own power cut", async () => {
    const { plug, firstRestMs } = await heatedTank(settings);
    plug.isOnline = false;
    plug.switch(false);
    plug.setOnline(true);
    expect(await firstRestMs()).toBeGreaterThanOrEqual(MIN_OFF_MS);
  });
});

describe("a heater whose sensor is on the same broker", () => {
  it.each([1_000, 40_000])("stays on if the broker sends all wills and stops for %i ms", async (downMs) => {
    const { home, plug } = await heatedTank();
    plug.setOnline(false);
    home.broker.publish(PROBE_WILL, "Offline", true);
    await home.run(50);
    await loseBroker(home, downMs);
    await home.run(3_000);
    plug.setOnline(true);
    await home.run(7_000);
    home.broker.publish(PROBE_WILL, "Online", true);
    await home.run(90_000);
    expect(plug.switchings).toEqual([]);
  });

  it("goes off 30 seconds after the broker's return if the sensor stays away", async () => {
    const { home, plug } = await heatedTank();
    home.broker.publish(PROBE_WILL, "Offline", true);
    await loseBroker(home, 5_000);
    await home.run(29_000);
    expect(plug.isOn).toBe(true);
    await home.run(2_000);
    expect(plug.isOn).toBe(false);
  });

  it("goes off a second after only the sensor has dropped out", async () => {
    const { home, plug } = await heatedTank();
    home.broker.publish(PROBE_WILL, "Offline", true);
    await home.run(1_100);
    expect(plug.isOn).toBe(false);
  });

  it("gets its timer once after reconnecting", async () => {
    const { home, plug } = await heatedTank();
    home.broker.sent.length = 0;
    plug.setOnline(true);
    await home.run(10_000);
    expect(home.broker.sent.filter((message) => message.includes("TimedPower"))).toHaveLength(1);
  });

  it("does not blame a stop for an outage", async () => {
    const { home } = await heatedTank({}, 0);
    const reasons: unknown[] = [];
    home.directory().watchLocal((_name, { reason }) => void reasons.push(reason?.text));
    await loseBroker(home, 100_000);
    await home.run(60_000);
    expect(reasons.join()).not.toMatch(/outputs (are|were) stopped/);
  });

  it("names its block when it refuses an on, although it has not confirmed the off", async () => {
    const { home, plug, measure } = await heatedTank();
    await home.addRule("overheat", { while: { device: "water", above: 28 }, block: ["heater"] });
    plug.isOnline = false;
    measure(30);
    await home.run(10_000);
    await expect(home.set("heater", "on")).rejects.toThrow("overheat");
  });
});

it("does not credit MQTT with ending the pause of a plug that was found on", async () => {
  const home = await Home.start();
  home.broker.addPlug("plug", home.clock).isOn = true;
  await home.add("filter", { kind: "switch", mqtt: { tasmota: "plug" } });
  await home.run(1_000);
  const { changedBy } = await home.set("filter", "off", 20);
  await home.run(21_000);
  expect(await home.state("filter")).toMatchObject({ values: { on: 1 }, changedBy });
});

describe("a leak sensor that does not retain its state", () => {
  const TOPIC = "zigbee2mqtt/leak";

  async function reporting(isWet: boolean): Promise<Home> {
    const home = await Home.start();
    await home.add("leak", { kind: "contact", class: "leak", mqtt: { zigbee2mqtt: "leak" } });
    await home.addRule("flood", {
      when: { type: "change", device: "leak", to: "wet" },
      actions: [{ type: "alert", title: "Flood" }],
    });
    home.broker.publish(TOPIC, { water_leak: isWet, linkquality: 90 });
    await home.run(1_000);
    return home;
  }

  it.each<[string, (home: Home) => Promise<void>]>([
    ["a planned restart", (home) => home.restart()],
    ["a quick reboot", (home) => home.reboot(() => home.run(60_000), "shutdown")],
  ])("is still wet after %s, without a second alert", async (_what, act) => {
    const home = await reporting(true);
    await act(home);
    await home.run(5_000);
    expect((await home.state("leak")).values).toEqual({ closed: 1 });
    expect(home.events.filter(({ type }) => type === "alert")).toHaveLength(1);
  });

  it.each<[string, (home: Home) => Promise<void>]>([
    ["a long shutdown", (home) => home.reboot(() => home.run(200_000), "shutdown")],
    [
      "a restart and a long wait for the broker",
      (home) => home.restart().then(() => loseBroker(home, 200_000)),
    ],
    [
      "a restart, a leak and a crash",
      async (home) => {
        await home.restart();
        await home.run(5_000);
        home.broker.publish(TOPIC, { water_leak: true, linkquality: 90 });
        await home.run(1_000);
        await home.crash();
      },
    ],
  ])("no longer counts as dry after %s", async (_what, act) => {
    const home = await reporting(false);
    await act(home);
    await home.run(5_000);
    expect((await home.state("leak")).status).toBe("unknown");
  });
});
