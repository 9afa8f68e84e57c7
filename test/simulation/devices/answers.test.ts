import { type DeviceSettings, type DeviceValue, liftBlocks } from "@pi-controller/devices/contract";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

const control = { sensor: "air", target: 20, minOnSeconds: 0, minOffSeconds: 0 };

/** It is 15 °C. */
async function room(heater: Partial<DeviceSettings> = { gpio: 17 }): Promise<Home> {
  const home = await Home.start();
  home.setTemperature(15);
  home.broker.addPlug("plug", home.clock);
  await home.add("heater", { kind: "switch", ...heater });
  await home.add("air", { kind: "sensor", chip: "bme280" });
  return home;
}

/** A thermostat with two plugs is heating at 20 °C. The plugs ignore all further commands. */
async function roomWithLockedPlugs(): Promise<Home> {
  const home = await Home.start();
  const plugs = ["heater", "fan"].map((name) => home.broker.addPlug(name, home.clock));
  await home.add("heater", { kind: "switch", class: "heater", mqtt: { tasmota: "heater" } });
  await home.add("fan", { kind: "switch", class: "fan", mqtt: { tasmota: "fan" } });
  await home.add("air", { kind: "sensor", chip: "bme280" });
  await home.add("climate", { kind: "thermostat", heat: "heater", cool: "fan", ...control, target: 25 });
  await home.run(10_000);
  for (const plug of plugs) plug.isLocked = true;
  return home;
}

/** Sends each value to the thermostat, and returns the activity that each answer reports. */
async function activitiesAfter(
  home: Home,
  values: readonly DeviceValue[],
  name = "climate",
): Promise<unknown[]> {
  const activities = [];
  for (const value of values) {
    await home.run(10_000);
    activities.push((await home.set(name, value)).thermostat?.activity);
  }
  return activities;
}

describe("the answer to a command", () => {
  it.each<[string, Partial<DeviceSettings>]>([
    ["a pin", { gpio: 17 }],
    ["a plug", { mqtt: { tasmota: "plug" } }],
  ])("shows what a thermostat has done to %s", async (_what, heater) => {
    const home = await room(heater);
    await home.add("climate", { kind: "thermostat", output: "heater", ...control });
    expect(await activitiesAfter(home, ["off", "on", 10, 25])).toEqual(["off", "heating", "idle", "heating"]);
  });

  it("shows what a thermostat rule has done to its output", async () => {
    const home = await room();
    await home.addRule("climate", { thermostat: { output: "heater", ...control } });
    expect(await activitiesAfter(home, ["off", "on"], "climate-thermostat")).toEqual(["off", "heating"]);
  });

  it("shows that a thermostat has changed between heating and cooling", async () => {
    const home = await room();
    await home.add("fan", { kind: "switch", class: "fan", gpio: 27 });
    await home.add("climate", { kind: "thermostat", heat: "heater", cool: "fan", ...control });
    expect(await activitiesAfter(home, [10, 25])).toEqual(["cooling", "heating"]);
  });

  it("says that a thermostat's plug has not followed", async () => {
    const home = await roomWithLockedPlugs();
    expect((await home.set("climate", "off")).reason?.overruled?.text).toBe("heater may be on or off");
  });

  it("waits at most five seconds for a thermostat's plugs", async () => {
    const home = await roomWithLockedPlugs();
    const startMs = home.clock.monotonic();
    await home.set("climate", 10);
    expect(home.clock.monotonic() - startMs).toBeLessThan(5_100);
  });

  it("shows that a thermostat heats once its block is lifted", async () => {
    const home = await room();
    await home.add("climate", { kind: "thermostat", output: "heater", ...control });
    await home.addRule("guard", { while: { device: "air", above: 10 }, block: ["climate"] });
    await home.run(10_000);
    const { thermostat } = await home.call(liftBlocks, { name: "climate", forSeconds: 60 });
    expect(thermostat?.activity).toBe("heating");
  });

  it("shows a number as a rule has corrected it", async () => {
    const home = await Home.start();
    await home.add("level", { kind: "number", min: 0, max: 100 });
    await home.addRule("limit", {
      when: { type: "reading", device: "level", above: 50 },
      actions: [{ type: "set", device: "level", value: 50 }],
    });
    await home.set("level", 10);
    expect((await home.set("level", 80)).values).toEqual({ value: 50 });
  });
});
