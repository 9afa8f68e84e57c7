import {
  createDevice,
  type DeviceSettings,
  deleteDevice,
  listDevices,
  updateDevice,
} from "@pi-controller/devices/contract";
import { clearStop, stopPins } from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { deleteRule, updateRule } from "@pi-controller/rules/contract";
import { HOUR_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { Home, userWith } from "./home.ts";

const wiring = { sensor: "air", output: "heater", minOnSeconds: 0, minOffSeconds: 0 };
const dayAndNight = [
  { at: "07:00", target: 20 },
  { at: "20:00", target: 12 },
];

/** It is 15 °C. */
async function room(sensorNode = 0): Promise<Home> {
  const home = await Home.start(sensorNode + 1);
  home.timeZone = "Europe/Berlin";
  setClock(home, "2026-01-05T12:00+01:00");
  home.setTemperature(15);
  await home.add("heater", { kind: "switch", gpio: 17 });
  await home.add("air", { kind: "sensor", chip: "bme280", intervalSeconds: 2 }, sensorNode);
  return home;
}

async function roomWith(settings: Partial<DeviceSettings>, sensorNode = 0): Promise<Home> {
  const home = await room(sensorNode);
  await home.add("climate", { kind: "thermostat", ...wiring, ...settings });
  await home.run(100);
  return home;
}

function setClock(home: Home, time: string): void {
  for (const index of [0, 1]) home.machine(index).clockErrorMs = Date.parse(time) - home.clock.now();
}

async function targetAt(home: Home, time: string): Promise<number | undefined> {
  setClock(home, time);
  await home.run(30_000);
  return target(home);
}

const target = (home: Home, name = "climate") => home.directory().stateOf(name).values["target"];
const isOn = (home: Home) => home.pins().level(17) === "high";
const keep = (home: Home, value?: number | "off") =>
  home
    .directory()
    .demand("climate", "holiday", value === undefined ? undefined : { type: "standing", value });

describe("a thermostat device", () => {
  it("heats with a sensor on another node, and says why", async () => {
    const home = await roomWith({ target: 20 }, 1);
    await home.run(3_000);
    expect(await home.state("climate")).toMatchObject({
      values: { target: 20, temperature: 15, active: 1 },
      thermostat: { mode: "manual", activity: "heating" },
      reason: { text: "target 20 °C, as in its settings" },
    });
    expect((await home.state("heater")).reason?.text).toBe("thermostat climate wants it on");
    home.kill(1);
    await home.run(20_000);
    expect(isOn(home)).toBe(false);
    expect((await home.state("climate")).reason?.overruled?.text).toBe("heater is off for lack of a reading");
  });

  it.each([
    ["off", [false, false, true]],
    ["on", [true, true, false]],
    ["auto", [true, false, false]],
  ])("lets a rule's condition ask whether it is %s", async (is, expected) => {
    const home = await roomWith({ schedule: dayAndNight });
    await home.add("lamp", { kind: "switch", gpio: 27 });
    await home.addRule("mode", { while: { device: "climate", is }, keep: [{ device: "lamp", value: "on" }] });
    const lamp: boolean[] = [];
    for (const mode of ["auto", "manual", "off"] as const) {
      await home.set("climate", mode);
      await home.run(2_000);
      lamp.push(home.pins().level(27) === "high");
    }
    expect(lamp).toEqual(expected);
  });

  it("keeps its target and mode through a crash", async () => {
    const home = await roomWith({ target: 20 });
    await home.set("climate", 22.5);
    await home.set("climate", "off");
    await home.crash(1_000);
    expect([isOn(home), (await home.state("climate")).thermostat?.mode]).toEqual([false, "off"]);
    await home.set("climate", "on");
    await home.run(100);
    expect([isOn(home), target(home)]).toEqual([true, 22.5]);
  });

  it("does not restart its shortest time when the target changes", async () => {
    const home = await roomWith({ target: 20, minOnSeconds: 60 });
    await home.run(40_000);
    await home.set("climate", 10);
    await home.run(15_000);
    expect(isOn(home)).toBe(true);
    await home.run(6_000);
    expect(isOn(home)).toBe(false);
  });

  it("takes a changed target setting, but keeps a person's target through other edits", async () => {
    const home = await roomWith({ target: 20 });
    await home.set("climate", 22);
    await home.call(updateDevice, { name: "climate", hysteresis: 2 });
    expect(target(home)).toBe(22);
    await home.call(updateDevice, { name: "climate", target: 18 });
    await home.call(updateDevice, { name: "climate", target: 20 });
    expect(target(home)).toBe(20);
  });

  it("refuses a target beyond its limits", async () => {
    const home = await roomWith({ target: 20, min: 16, max: 23 });
    await expect(home.set("climate", 24)).rejects.toThrow("must be a target from 16 to 23");
  });

  it("overrides its schedule until the next switch point, even across a restart", async () => {
    const home = await roomWith({ schedule: dayAndNight });
    expect(await home.set("climate", 23)).toMatchObject({ until: "2026-01-05T19:00:00.000Z" });
    await home.crash();
    expect(await targetAt(home, "2026-01-05T19:59+01:00")).toBe(23);
    expect(await targetAt(home, "2026-01-05T20:00+01:00")).toBe(12);
  });

  it("holds its target in the mode manual", async () => {
    const home = await roomWith({ schedule: dayAndNight });
    await home.set("climate", "manual");
    expect(await targetAt(home, "2026-01-05T21:00+01:00")).toBe(20);
    expect((await home.set("climate", "auto")).values["target"]).toBe(12);
  });

  it("keeps its last target after a power cut, until the time is known", async () => {
    const home = await roomWith({ schedule: dayAndNight });
    expect(await targetAt(home, "2026-01-05T12:00+01:00")).toBe(20);
    home.isClockSet = false;
    await home.crash();
    await targetAt(home, "2026-01-05T23:00+01:00");
    expect(await home.state("climate")).toMatchObject({
      values: { target: 20 },
      warning: expect.stringContaining("clock"),
    });
    home.confirmTime();
    expect((await home.state("climate")).values["target"]).toBe(12);
  });

  it("uses its lowest target without a time zone", async () => {
    const home = await roomWith({ schedule: dayAndNight });
    home.timeZone = undefined;
    await home.run(30_000);
    expect(await home.state("climate")).toMatchObject({
      values: { target: 12 },
      warning: expect.stringContaining("time zone"),
    });
  });

  it("follows a standing demand, which a person can override for a while", async () => {
    const home = await roomWith({ target: 20, min: 16 });
    keep(home, 8);
    expect(target(home)).toBe(8);
    const { until = "" } = await home.set("climate", 21);
    await home.crash();
    keep(home, 8);
    expect(target(home)).toBe(21);
    expect(await targetAt(home, until)).toBe(8);
    keep(home);
    expect(target(home)).toBe(20);
  });

  it("ends an override when a demand begins", async () => {
    const home = await roomWith({ target: 20 });
    await home.set("climate", 25, HOUR_MS / 1_000);
    keep(home, "off");
    await home.run(100);
    expect([isOn(home), (await home.state("climate")).reason?.text]).toEqual([
      false,
      "kept off by rule holiday",
    ]);
  });

  it("resumes after an emergency stop", async () => {
    const home = await roomWith({ target: 20 });
    await home.call(stopPins, { id: nodeIdOf(0), reason: "test" });
    await home.run(2_000);
    expect((await home.state("climate")).reason?.overruled?.text).toBe("heater is off: outputs are stopped");
    await home.call(clearStop, { id: nodeIdOf(0) });
    await home.run(2_000);
    expect(isOn(home)).toBe(true);
  });

  it("stays off after its sensor's unit changes, until it is saved again", async () => {
    const home = await roomWith({ target: 20, onStale: "on" });
    await home.call(updateDevice, { name: "air", calibration: { temperature: { unit: "°F" } } });
    await home.run(5_000);
    expect([isOn(home), (await home.state("climate")).status]).toEqual([false, "failed"]);
    await home.call(updateDevice, { name: "climate" });
    await home.run(5_000);
    expect(isOn(home)).toBe(true);
  });

  it("fails while its output is deleted", async () => {
    const home = await roomWith({ target: 20 });
    await home.call(deleteDevice, { name: "heater" });
    expect((await home.state("climate")).problem).toBe("Its output, heater, is no longer on its node");
    await home.add("heater", { kind: "switch", gpio: 17 });
    await home.run(100);
    expect(isOn(home)).toBe(true);
  });

  it("switches its output off when it is deleted", async () => {
    const home = await roomWith({ target: 20 });
    await home.call(deleteDevice, { name: "climate" });
    await home.run(100);
    expect(isOn(home)).toBe(false);
  });

  it("waits for a person if a newer copy of its card has it switched off", async () => {
    const home = await roomWith({ target: 20 });
    const { statesFile } = home.machine();
    const card = statesFile.text;
    await home.set("climate", "off");
    await home.run(100);
    const { own } = home.mesh.peer(0).documents;
    const { oldCardPart } = home.feature();
    const newer = new Map(
      (oldCardPart?.collections ?? []).map((each) => [each.name, own.collection(each as never).all()]),
    );
    await home.end();
    statesFile.text = card;
    await home.begin();
    await home.finish(
      home.feature().oldCardPart?.applyNewerCopy?.({ all: ({ name }) => newer.get(name) as never }) ??
        Promise.resolve(),
    );
    await home.run(100);
    expect(isOn(home)).toBe(false);
    await home.set("climate", 21);
    await home.run(100);
    expect(isOn(home)).toBe(true);
  });

  it("shares its output with no other thermostat", async () => {
    const home = await roomWith({ target: 20 });
    const refusal = "The thermostat climate already controls heater";
    await expect(home.add("second", { kind: "thermostat", ...wiring, target: 5 })).rejects.toThrow(refusal);
    await expect(home.addRule("frost", { thermostat: { ...wiring, target: 5 } })).rejects.toThrow(refusal);
  });

  it("cannot be created without the right to operate its output", async () => {
    const home = await room();
    const context = userWith([{ verbs: ["*"], resources: ["devices"] }]);
    const device = { name: "climate", node: nodeIdOf(0), kind: "thermostat", ...wiring, target: 20 } as const;
    await expect(home.call(createDevice, device, { context })).rejects.toMatchObject({
      code: "PERMISSION_DENIED",
    });
  });
});

describe("the device of a thermostat rule", () => {
  const rule = { name: "heater", thermostat: { ...wiring, target: 20 } };

  it("keeps a person's target through a crash, until the rule's target changes", async () => {
    const home = await room();
    await home.addRule("heater", rule);
    await home.set("heater-thermostat", 10);
    await home.crash();
    await home.run(3_000);
    expect((await home.rule("heater")).activity).toBe("Idle at 15 °C; its target is now 10 °C");
    await home.call(updateRule, { ...rule, thermostat: { ...wiring, target: 19 } });
    await home.run(100);
    expect([isOn(home), target(home, "heater-thermostat")]).toEqual([true, 19]);
  });

  it("avoids a name that is taken", async () => {
    const home = await room(1);
    await home.add("heater-thermostat", { kind: "contact", gpio: 4 });
    await home.addRule("heater", rule);
    await home.run(1_000);
    const { items } = await home.call(listDevices, {}, { at: 1 });
    expect(items.at(-1)).toMatchObject({ name: "heater-thermostat-2", definedByRule: "heater" });
  });

  it("is not backed up, and goes only with its rule", async () => {
    const home = await room();
    await home.addRule("heater", rule);
    expect(await home.feature().backupParts?.[0]?.save()).toMatchObject([
      { name: "air" },
      { name: "heater" },
    ]);
    await expect(home.call(deleteDevice, { name: "heater-thermostat" })).rejects.toThrow(
      "stands for the rule heater",
    );
    await home.call(deleteRule, { name: "heater" });
    expect(home.directory().get("heater-thermostat")).toBeUndefined();
  });
});
