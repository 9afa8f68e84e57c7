import { type DeviceUpdate, deleteDevice, updateDevice } from "@pi-controller/devices/contract";
import { contextOf, nodeIdOf } from "@pi-controller/pins/testing";
import { type RuleInput, updateRule } from "@pi-controller/rules/contract";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

type Body = Omit<RuleInput, "name">;
const air = { kind: "sensor", chip: "bme280", intervalSeconds: 2 } as const;
const fahrenheit = { temperature: { scale: 1.8, offset: 32, unit: "°F" } };
const thermostat = { sensor: "air", output: "heater", minOnSeconds: 0, minOffSeconds: 0 };
const toCelsius: DeviceUpdate = { name: "air", unset: ["calibration"] };

const isOn = (home: Home) => home.pins().level(17) === "high";

/** The air is at 68 °F. */
async function homeWith(rule: Body, sensorNode = 0): Promise<Home> {
  const home = await Home.start(sensorNode + 1);
  await home.add("heater", { kind: "switch", gpio: 17 });
  await home.add("air", { ...air, calibration: fahrenheit }, sensorNode);
  await home.run(1_000);
  await home.addRule("warm", rule);
  await home.run(3_000);
  return home;
}

describe("a new unit for a sensor", () => {
  it.each([0, 1])("on node %i suspends its thermostat, which never heats by the old target", async (node) => {
    const home = await homeWith({ thermostat: { ...thermostat, target: 60 } }, node);
    const changes = home.recordSwitching();
    await home.call(updateDevice, { ...toCelsius, node: nodeIdOf(node) });
    await home.run(31_000);
    expect(changes).toEqual([]);
    expect(await home.rule("warm")).toMatchObject({
      status: "suspended",
      problem: expect.stringContaining("air was a sensor of temperature in °F when the rule was saved"),
    });
    expect(home.events.filter(({ type }) => type === "rules.rule.failed")).toHaveLength(1);
  });

  it("is not misread on another node that gets the readings before the new settings", async () => {
    const home = await Home.start(2);
    await home.add("heater", { kind: "switch", gpio: 17 });
    await home.add("air", { ...air, serial: "28-0316a279b1ff", calibration: fahrenheit }, 1);
    await home.run(1_000);
    await home.addRule("warm", { thermostat: { ...thermostat, target: 60 } });
    const changes = home.recordSwitching();
    // The cut hides the edit from the thermostat, and the stalled disk holds the new settings back.
    const mend = home.mesh.hub.links.cutOneWay(nodeIdOf(1), nodeIdOf(0));
    home.mesh.stallDisk(1, 20_000);
    const updated = home.mesh
      .peer(1)
      .procedures.call(updateDevice, toCelsius, contextOf("ada", { timeoutMs: 30_000 }));
    await home.run(8_000);
    mend();
    await home.finish(updated);
    await home.run(5_000);
    expect([changes, (await home.rule("warm")).status]).toEqual([[], "suspended"]);
  });

  it("keeps the rule suspended across a restart, until it is saved", async () => {
    const home = await homeWith({ thermostat: { ...thermostat, target: 60 } });
    await home.call(updateDevice, toCelsius);
    await home.crash();
    expect((await home.rule("warm")).status).toBe("suspended");
    await home.call(updateRule, { name: "warm", thermostat: { ...thermostat, target: 25 } });
    expect(isOn(home)).toBe(true);
  });

  it("can be undone, which resumes the rule without a reading in the wrong unit", async () => {
    const home = await homeWith({ thermostat: { ...thermostat, target: 60 } });
    const changes = home.recordSwitching();
    await home.call(updateDevice, toCelsius);
    await home.run(3_000);
    await home.call(updateDevice, { name: "air", calibration: fahrenheit });
    await home.run(3_000);
    expect([changes, (await home.rule("warm")).status]).toEqual([[], "active"]);
  });

  it("is detected for a rule that was stored without the meanings of its devices", async () => {
    const home = await homeWith({ thermostat: { ...thermostat, target: 60 } });
    const { rulesFile } = home.machine();
    rulesFile.text = rulesFile.text?.replace(/"meanings":\{.*?\},/, "");
    expect(rulesFile.text).not.toContain("°F");
    await home.crash();
    await home.call(updateDevice, toCelsius);
    await home.crash();
    expect((await home.rule("warm")).status).toBe("suspended");
  });

  it("is detected if the sensor is deleted and added again", async () => {
    const home = await homeWith({ thermostat: { ...thermostat, target: 60 } });
    await home.call(deleteDevice, { name: "air" });
    await home.add("air", air);
    await home.run(3_000);
    expect([isOn(home), (await home.rule("warm")).status]).toEqual([false, "suspended"]);
  });

  it("sets a triggered rule's outputs as onStale says", async () => {
    const actions = [{ type: "set", device: "heater", value: "on" } as const];
    const home = await homeWith({ when: { type: "reading", device: "air", below: 70 }, actions });
    expect(isOn(home)).toBe(true);
    await home.call(updateDevice, toCelsius);
    expect(isOn(home)).toBe(false);
  });
});

it.each<Omit<DeviceUpdate, "name">>([
  { calibration: { temperature: { ...fahrenheit.temperature, offset: 31.5 } } },
  { intervalSeconds: 60 },
  { address: 0x77 },
])("keeps a thermostat heating when its sensor gets %o", async (change) => {
  const home = await homeWith({ thermostat: { ...thermostat, target: 75 } });
  const changes = home.recordSwitching();
  await home.call(updateDevice, { name: "air", ...change });
  await home.run(120_000);
  expect([isOn(home), changes]).toEqual([true, []]);
});

it.each<Omit<DeviceUpdate, "name">>([{ pulseMs: 500 }, { kind: "dimmer" }])(
  "suspends a rule whose output gets %o",
  async (change) => {
    const home = await homeWith({ thermostat: { ...thermostat, target: 75 } });
    await home.call(updateDevice, { name: "heater", ...change });
    await home.run(3_000);
    expect([(await home.rule("warm")).status, Object.values((await home.state("heater")).values)]).toEqual([
      "suspended",
      [0],
    ]);
  },
);

it.each([
  [{ kind: "contact", gpio: 27 }, { activeLow: false }],
  [{ kind: "counter", gpio: 27 }, { startCount: 500 }],
] as const)("fires no rule when %o gets %o", async (settings, change) => {
  const home = await Home.start();
  await home.add("input", settings);
  await home.addRule("tell", {
    when: { type: "change", device: "input" },
    actions: [{ type: "alert", title: "Look" }],
  });
  const { values } = await home.state("input");
  await home.call(updateDevice, { name: "input", ...change });
  await home.run(1_000);
  expect((await home.state("input")).values).not.toEqual(values);
  expect((await home.rule("tell")).lastFiredAt).toBeNull();
});

it("switches a pump off if its float switch reads open after a correction", async () => {
  const home = await Home.start();
  await home.add("pump", { kind: "switch", gpio: 17 });
  await home.add("float", { kind: "contact", gpio: 27, activeLow: false });
  const actions = [{ type: "set", device: "pump", value: "off" } as const];
  await home.addRule("empty", { when: { type: "change", device: "float", to: "off" }, actions });
  await home.set("pump", "on");
  await home.call(updateDevice, { name: "float", activeLow: true });
  expect(isOn(home)).toBe(false);
});

it.each<Omit<DeviceUpdate, "name">>([{ unattendedSeconds: "forever" }, { class: "heater" }])(
  "leaves an output on when %o changes how long it may be unattended",
  async (change) => {
    const home = await Home.start();
    await home.add("heater", { kind: "switch", gpio: 17 });
    await home.set("heater", "on");
    const changes = home.recordSwitching();
    const { settings } = await home.call(updateDevice, { name: "heater", ...change });
    await home.run(3_000);
    expect(settings).toMatchObject(change);
    expect([changes, isOn(home)]).toEqual([[], true]);
  },
);
