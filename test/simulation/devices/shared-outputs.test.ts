import { type DeviceSettings, deleteDevice } from "@pi-controller/devices/contract";
import type { Action } from "@pi-controller/rules/contract";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

const on = (device: string, forSeconds?: number): Action => ({
  type: "set",
  device,
  value: "on",
  forSeconds,
});
const off = (device: string): Action => ({ type: "set", device, value: "off" });
const zone = (device: string, forSeconds: number): Action => ({
  type: "set",
  device,
  value: "on",
  forSeconds,
  wait: true,
});

/** A device's value after each of these times, which follow each other. */
async function valuesAfter(home: Home, device: string, ...seconds: number[]): Promise<number[]> {
  const values: number[] = [];
  for (const each of seconds) {
    await home.run(each * 1_000);
    values.push(...Object.values((await home.state(device)).values));
  }
  return values;
}

async function garden(
  sequences: Record<string, Action[]>,
  valve: Partial<DeviceSettings> = {},
): Promise<Home> {
  const home = await Home.start(1, { isGuarded: true });
  await home.add("pump", { kind: "switch", class: "pump", gpio: 17 });
  await home.add("lawn", { kind: "switch", class: "valve", gpio: 22, ...valve });
  await home.add("beds", { kind: "switch", class: "valve", gpio: 23, ...valve });
  await home.add("rain", { kind: "switch", virtual: true });
  const closed = ["lawn", "beds"].map((device) => ({ device, is: "off" }));
  await home.addRule("closed", { while: { all: closed }, block: ["pump"] });
  for (const [name, actions] of Object.entries(sequences))
    await home.addRule(name, { kind: "sequence", actions });
  await home.run(1_000);
  return home;
}

describe("a pump that is blocked while its valves are closed", () => {
  const watering = [on("pump"), zone("lawn", 20), zone("beds", 20), off("pump")];

  it("runs without a break from the first valve to the last", async () => {
    const home = await garden({ watering });
    const switching = home.recordSwitching();
    await home.set("watering", "on");
    expect(await valuesAfter(home, "pump", 10, 20, 20)).toEqual([1, 1, 0]);
    expect(switching.filter((change) => change.startsWith("pump"))).toEqual(["pump 1", "pump 0"]);
    expect(await home.problems()).toEqual([]);
  });

  it("is off only during the dead time between interlocked valves", async () => {
    const home = await garden({ watering }, { interlock: "zones", deadTimeMs: 1_000 });
    await home.set("watering", "on");
    expect(await valuesAfter(home, "pump", 10, 10.5, 2)).toEqual([1, 0, 1]);
  });

  it("starts with a scene's valve, but not when that is opened again later", async () => {
    const home = await garden({ scene: [on("pump"), on("lawn", 3)] });
    await home.set("scene", "on");
    expect(await valuesAfter(home, "pump", 1, 3)).toEqual([1, 0]);
    await home.set("lawn", "on");
    expect(await valuesAfter(home, "pump", 1)).toEqual([0]);
  });

  it("gives up on a scene whose valve does not open, and reports that", async () => {
    const home = await garden({ scene: [on("pump"), off("lawn")] });
    await home.set("scene", "on");
    await home.run(11_000);
    await home.set("lawn", "on");
    expect(await valuesAfter(home, "pump", 1)).toEqual([0]);
    expect((await home.state("scene")).warning).toContain("pump is blocked");
  });

  it("is a problem if a triggered rule's programme has run without it", async () => {
    const home = await garden({});
    await home.addRule("wet", { while: { device: "rain", is: "on" }, block: ["pump"] });
    await home.addRule("water", { when: { type: "change", device: "rain" }, actions: watering });
    await home.set("rain", "on");
    await home.run(60_000);
    expect(await home.problems()).toMatchObject([{ text: expect.stringContaining("A step was refused") }]);
  });

  it("is a problem until the next run if another block has refused it", async () => {
    const home = await garden({ watering });
    await home.addRule("dry", { while: { device: "rain", is: "off" }, block: ["pump"] });
    await home.set("watering", "on");
    await home.set("rain", "on");
    expect(await valuesAfter(home, "pump", 5, 60)).toEqual([0, 0]);
    expect(await home.problems()).toMatchObject([{ text: expect.stringContaining("blocked by rule dry") }]);
    await home.set("watering", "on");
    expect(await home.problems()).toEqual([]);
  });
});

describe.each<[string, (seconds: number) => Action[]]>([
  ["on and later off", (forSeconds) => [on("pump"), { type: "wait", forSeconds }, off("pump")]],
  ["on for a time", (seconds) => [on("pump", seconds)]],
])("a pump that two programmes switch %s", (_how, programme) => {
  async function running(order = ["long", "short"]): Promise<Home> {
    const home = await garden({ long: programme(60), short: programme(20), halt: [off("pump")] });
    for (const name of ["lawn", ...order]) await home.set(name, "on");
    return home;
  }

  it.each([
    ["long", "short"],
    ["short", "long"],
  ])("runs until both have finished if the %s one starts first", async (...order) => {
    const home = await running(order);
    const switching = home.recordSwitching();
    expect(await valuesAfter(home, "pump", 30, 40)).toEqual([1, 0]);
    expect(switching.filter((change) => change.startsWith("pump"))).toEqual(["pump 0"]);
  });

  it("is still shared after a restart", async () => {
    const home = await running();
    await home.restart(2_000);
    expect(await valuesAfter(home, "pump", 30, 40)).toEqual([1, 0]);
  });

  it("runs on if the shorter one ends during a restart", async () => {
    const home = await running();
    await home.run(15_000);
    await home.restart(10_000);
    expect(await valuesAfter(home, "pump", 1, 40)).toEqual([1, 0]);
  });

  it("runs until both are stopped", async () => {
    const home = await running();
    await home.set("long", "off");
    expect(await valuesAfter(home, "pump", 1)).toEqual([1]);
    await home.set("short", "off");
    expect(await valuesAfter(home, "pump", 1)).toEqual([0]);
  });

  it.each([
    ["a person", "pump", "off"],
    ["a third rule", "halt", "on"],
  ] as const)("stays off once %s has switched it off", async (_who, device, value) => {
    const home = await running();
    await home.set(device, value);
    expect(await valuesAfter(home, "pump", 1, 30)).toEqual([0, 0]);
  });
});

describe("a thermostat", () => {
  async function room(climate: Partial<DeviceSettings>): Promise<Home> {
    const home = await Home.start();
    await home.add("air", { kind: "sensor", chip: "bme280", intervalSeconds: 2 });
    await home.add("heater", { kind: "switch", class: "heater", gpio: 17 });
    await home.add("fan", { kind: "dimmer", class: "fan", gpio: 18 });
    await home.add("climate", {
      kind: "thermostat",
      sensor: "air",
      target: 19,
      minOnSeconds: 0,
      minOffSeconds: 0,
      ...climate,
    });
    return home;
  }
  const minimum = { while: { device: "air", above: 0 }, keep: [{ device: "fan", value: 15 }] };

  it("raises a fan above a rule's minimum speed, and returns to that", async () => {
    const home = await room({ cool: "fan", target: 24, pid: { band: 4 } });
    await home.addRule("minimum", minimum);
    home.setTemperature(35);
    expect(await valuesAfter(home, "fan", 30)).toEqual([100]);
    home.setTemperature(15);
    expect(await valuesAfter(home, "fan", 30)).toEqual([15]);
  });

  it("heats while its fan runs at a rule's minimum speed", async () => {
    const home = await room({ heat: "heater", cool: "fan", pid: { band: 4 } });
    await home.addRule("minimum", minimum);
    home.setTemperature(5);
    expect(await valuesAfter(home, "heater", 30)).toEqual([1]);
  });

  it.each([
    ["on", "off"],
    ["off", "off"],
    ["on", "toggle"],
  ] as const)("that was %s ends a command for its heater when it gets %s", async (before, command) => {
    const home = await room({ heat: "heater" });
    await home.set("climate", before);
    await home.set("heater", "on");
    await home.set("climate", command);
    expect(await valuesAfter(home, "heater", 1)).toEqual([0]);
  });

  it("leaves its block to its heater when it is deleted, even across a reboot", async () => {
    const home = await room({ heat: "heater" });
    await home.addRule("overheat", { while: { device: "air", above: 35 }, block: ["climate"] });
    await home.call(deleteDevice, { name: "climate" });
    await home.run(5_000);
    await home.reboot();
    await home.run(5_000);
    await home.set("heater", "on");
    home.setTemperature(40);
    expect(await valuesAfter(home, "heater", 5)).toEqual([0]);
  });
});
