import { MINUTE_MS } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { type DeviceSettings, operating, resetDevice } from "../../contract/index.ts";
import { DeviceMesh } from "../../testing/device-mesh.ts";
import { heating, probe, virtualSwitch } from "../../testing/samples.ts";

/** The probe reads 15 °C. */
const start = (settings: Partial<DeviceSettings>) =>
  DeviceMesh.start({
    probe,
    heater: virtualSwitch,
    cooler: virtualSwitch,
    climate: { kind: "thermostat", sensor: "probe", heat: "heater", target: 20, ...settings },
  });
const outputsOf = (home: DeviceMesh) => ["heater", "cooler"].map((name) => home.state(name).values["on"]);

it.each<[string, Partial<DeviceSettings>]>([
  ["cool: must differ", { cool: "heater" }],
  ["cool: must be a switch", { cool: "probe" }],
  ["output: cannot be combined", { output: "cooler" }],
  ["deadBand: needs both", { deadBand: 1 }],
  ["hysteresis: must be less than the dead band", { cool: "cooler", hysteresis: 2 }],
  ["onStale: cannot be on", { cool: "cooler", onStale: "on" }],
  ["onStale: cannot be keep", { pid: { band: 1 }, onStale: "keep" }],
  ["pid.cycleSeconds: must be at least", { pid: { band: 1, cycleSeconds: 10 }, minOffSeconds: 60 }],
])("refuses a thermostat with “%s”", async (message, settings) => {
  await expect(start(settings)).rejects.toThrow(message);
});

it("waits for the heater's shortest time on before it cools", async () => {
  const home = await start({ cool: "cooler", minOnSeconds: 600 });
  await home.run(2 * MINUTE_MS);
  await home.set("climate", 10);
  expect(outputsOf(home)).toEqual([1, 0]);
  await home.run(10 * MINUTE_MS);
  expect(outputsOf(home)).toEqual([0, 1]);
  expect(home.state("climate").thermostat?.activity).toBe("cooling");
});

it("stops heating while someone runs the cooler by hand", async () => {
  const home = await start({ cool: "cooler" });
  await home.run(2 * MINUTE_MS);
  await home.set("cooler", "on");
  expect(outputsOf(home)).toEqual([0, 1]);
});

it("shows and resets a trip of its second output", async () => {
  const home = await start({ cool: "cooler", target: 10, riseWithinSeconds: 60 });
  await home.run(5 * MINUTE_MS);
  expect(home.state("climate").protection?.trip?.text).toContain("did not fall");
  await home.mesh.call(resetDevice, { name: "climate" });
  expect(home.state("cooler").protection?.trip).toBeUndefined();
});

it("gets a cooler only from a user who may operate that", async () => {
  const home = await DeviceMesh.start({ ...heating, cooler: virtualSwitch });
  await expect(
    home.update("climate", { cool: "cooler" }, home.userWithout(operating("cooler"))),
  ).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  expect((await home.update("climate", { cool: "cooler" })).settings).toMatchObject({
    heat: "heater",
    cool: "cooler",
  });
});

it("saves up pulses that would be shorter than the shortest time on", async () => {
  const home = await start({ target: 16, pid: { band: 10 }, minOnSeconds: 180 });
  let minutes = "";
  await home.run(MINUTE_MS / 2);
  while (minutes.length < 60) {
    await home.run(MINUTE_MS);
    minutes += String(outputsOf(home)[0]);
  }
  expect(minutes.match(/1+/g)).toEqual(["111", "111"]);
});

it.each(["heater", "climate"])("does not wind up while someone keeps %s off", async (name) => {
  const home = await start({ target: 16, pid: { band: 4, integralSeconds: 600 } });
  await home.set(name, "off", 1_200);
  await home.run(21 * MINUTE_MS);
  expect(home.state("climate").values["power"]).toBe(25);
});

it("cools in proportion to the distance from its dead band", async () => {
  const home = await start({ cool: "cooler", target: 12, pid: { band: 4 } });
  await home.run(2 * MINUTE_MS);
  expect(home.state("climate")).toMatchObject({ values: { power: 50 }, thermostat: { activity: "cooling" } });
});

it("eases off while the reading rises, if it has a derivative time", async () => {
  const home = await start({ pid: { band: 10, derivativeSeconds: 600 } });
  home.read = async () => ({ temperature: 16 });
  await home.run(MINUTE_MS);
  expect(home.state("climate").values["power"]).toBeLessThan(20);
  await home.run(20 * MINUTE_MS);
  expect(home.state("climate").values["power"]).toBe(40);
});
