// What outputs and thermostats do for an owner who sets nothing but a class.
import { createDevice, type DeviceSettings, updateDevice } from "@pi-controller/devices/contract";
import { contextOf, nodeIdOf } from "@pi-controller/pins/testing";
import { HOUR_MS, MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

const OUTAGES = ["power cut", "shutdown"] as const;
const COMPRESSOR_REST_MS = 5 * MINUTE_MS;
const name = "load";
const isOn = (home: Home) => home.pins().level(17) === "high";
const titles = async (home: Home) => (await home.problems()).map(({ title }) => title);
const LEFT_OFF = [expect.stringContaining("may need switching on")];

/** The simulated guard outlasts a power cut, and would keep the output on by itself. */
async function running(settings: Partial<DeviceSettings>, isGuarded = false): Promise<Home> {
  const home = await Home.start(1, { isGuarded });
  await home.add(name, { kind: "switch", gpio: 17, ...settings });
  await home.set(name, "on");
  await home.run(1_000);
  return home;
}

async function reboot(home: Home, how: (typeof OUTAGES)[number], meanwhile = () => {}): Promise<void> {
  await home.reboot(() => home.run(2 * HOUR_MS).then(meanwhile), how);
  await home.finish(Promise.resolve());
  await home.run(10_000);
}

describe.each(OUTAGES)("after a %s, a wired output", (how) => {
  it.each(["cooler", "outlet", "light", "fan"] as const)("of the class %s is as it was", async (each) => {
    const home = await running({ class: each });
    await reboot(home, how);
    expect([isOn(home), await titles(home)]).toEqual([true, []]);
    await home.set(name, "off");
    await reboot(home, how);
    expect(isOn(home)).toBe(false);
  });

  it.each([undefined, "heater", "pump", "valve"] as const)(
    "of the class %s is off, and a problem until somebody sets it",
    async (each) => {
      const home = await running({ class: each });
      await reboot(home, how);
      await reboot(home, how);
      expect([isOn(home), await titles(home)]).toEqual([false, LEFT_OFF]);
      const advice =
        each === undefined ? /give it a class such as cooler or outlet\.$/ : /switched on again\.$/;
      expect((await home.problems())[0]?.text).toMatch(advice);
      await home.set(name, "off");
      await reboot(home, how);
      expect(await titles(home)).toEqual([]);
    },
  );

  it("stays off without a problem if its owner has asked for that", async () => {
    const home = await running({ class: "cooler", afterRestart: "off" });
    await reboot(home, how);
    expect([isOn(home), await titles(home)]).toEqual([false, []]);
  });

  it("comes back if it got its class while it was on", async () => {
    const home = await running({});
    await home.call(updateDevice, { name, class: "outlet" });
    await reboot(home, how);
    expect(isOn(home)).toBe(true);
  });
});

it("does not keep a cooler that a rule has switched on waiting for the time", async () => {
  const home = await running({ class: "cooler" });
  await home.directory().operate(name, { value: "on" }, { type: "rule", name: "morning" });
  await reboot(home, "power cut", () => {
    home.isClockSet = false;
  });
  expect(isOn(home)).toBe(true);
});

describe("a light that a rule has switched on", () => {
  it.each([
    ["is not saved at once", 1_000, false, false],
    ["is saved within minutes", 6 * MINUTE_MS, false, true],
    ["is saved once a person confirms it", 1_000, true, true],
  ])("%s", async (_title, forMs, isConfirmed, expected) => {
    const home = await running({ class: "light" });
    await home.set(name, "off");
    await home.directory().operate(name, { value: "on" }, { type: "rule", name: "motion" });
    if (isConfirmed) await home.set(name, "on");
    await home.run(forMs);
    await reboot(home, "power cut");
    expect(isOn(home)).toBe(expected);
  });
});

it("keeps a wired cooler on through a long hang", async () => {
  const home = await running({ class: "cooler" }, true);
  await home.hang(10 * MINUTE_MS);
  await home.run(1_000);
  expect(isOn(home)).toBe(true);
});

describe("a plug that its node finds off", () => {
  it.each([
    ["cooler", "power cut", true, []],
    ["cooler", "shutdown", true, []],
    ["outlet", "power cut", true, []],
    ["outlet", "shutdown", false, []],
    [undefined, "power cut", false, LEFT_OFF],
  ] as const)("as a %s after a %s is on: %s", async (each, how, expected, problems) => {
    const home = await Home.start();
    const plug = home.broker.addPlug("plug", home.clock);
    await home.add(name, { kind: "switch", class: each, mqtt: { tasmota: "plug" } });
    await home.set(name, "on");
    await home.run(1_000);
    await reboot(home, how, () => plug.switch(false));
    if (each === "cooler") await home.run(COMPRESSOR_REST_MS);
    expect([plug.isOn, await titles(home)]).toEqual([expected, problems]);
  });
});

describe("an output on MQTT", () => {
  const ESPHOME = { esphome: "shed/switch/load" };
  const refusal = (field: string) => ({ details: { fields: [{ field }] } });

  it.each([
    ["heater", 0],
    ["cooler", 3],
  ] as const)("of the class %s ends up with PowerOnState %i", async (each, expected) => {
    const home = await Home.start();
    const plug = Object.assign(home.broker.addPlug("plug", home.clock), { powerOnState: 3 });
    await home.add(name, { kind: "switch", class: each, mqtt: { tasmota: "plug" } });
    await home.run(1_000);
    expect(plug.powerOnState).toBe(expected);
  });

  it("that was found on as a cooler comes back after its own power cut, although it starts off", async () => {
    const home = await Home.start();
    const plug = home.broker.addPlug("plug", home.clock);
    plug.switch(true);
    await home.add(name, { kind: "switch", class: "cooler", mqtt: { tasmota: "plug" } });
    await home.run(10_000);
    plug.setOnline(false);
    plug.switch(false);
    await home.run(MINUTE_MS);
    plug.setOnline(true);
    await home.run(COMPRESSOR_REST_MS + 10_000);
    expect([plug.powerOnState, plug.isOn]).toEqual([0, true]);
  });

  it.each<Partial<DeviceSettings>>([
    { class: "heater", mqtt: ESPHOME },
    { class: "valve", mqtt: { zigbee2mqtt: "load" } },
    { maxOnSeconds: 60, mqtt: { topic: "load", commandTopic: "load/set" } },
  ])("is refused with %j, because it has no timer", async (settings) => {
    const home = await Home.start();
    await expect(home.add(name, { kind: "switch", ...settings })).rejects.toMatchObject(
      refusal("mqtt.timer"),
    );
    await home.add(name, { kind: "switch", ...settings, unattendedSeconds: "forever" });
  });

  it("without a timer is refused as a heater in a dry run too", async () => {
    const home = await Home.start();
    const heater = { name, node: nodeIdOf(0), kind: "switch", class: "heater", mqtt: ESPHOME } as const;
    const context = { ...contextOf(), isDryRun: true } as const;
    await expect(home.call(createDevice, heater, { context })).rejects.toMatchObject(refusal("mqtt.timer"));
  });

  it("without a timer cannot become a heater, or get a thermostat", async () => {
    const home = await Home.start();
    await home.add(name, { kind: "switch", mqtt: ESPHOME });
    await home.add("air", { kind: "sensor", chip: "bme280" });
    await expect(home.call(updateDevice, { name, class: "heater" })).rejects.toMatchObject(
      refusal("mqtt.timer"),
    );
    const thermostat = { kind: "thermostat", sensor: "air", heat: name, target: 20 } as const;
    await expect(home.add("climate", thermostat)).rejects.toMatchObject(refusal("heat"));
  });
});

describe.each(["device", "rule"] as const)("a thermostat %s", (type) => {
  async function regulated(settings: Partial<DeviceSettings>, mode: "heat" | "cool"): Promise<Home> {
    const home = await Home.start();
    const thermostat = { sensor: "air", output: name, mode, target: mode === "heat" ? 20 : 5 };
    home.setTemperature(15);
    await home.add(name, { kind: "switch", gpio: 17, ...settings });
    await home.add("air", { kind: "sensor", chip: "bme280" });
    if (type === "rule") await home.addRule("climate", { thermostat });
    else await home.add("climate", { kind: "thermostat", ...thermostat });
    await home.run(2 * MINUTE_MS);
    return home;
  }

  it.each([
    ["cooler", false],
    [undefined, false],
    ["fan", true],
  ] as const)("has a %s on four minutes after a power cut: %s", async (each, expected) => {
    const home = await regulated({ class: each }, "cool");
    await home.reboot();
    await home.finish(Promise.resolve());
    await home.run(4 * MINUTE_MS);
    expect(isOn(home)).toBe(expected);
    await home.run(2 * MINUTE_MS);
    expect(isOn(home)).toBe(true);
  });

  it("keeps heating without a rise, but has a critical problem until there is one", async () => {
    const home = await regulated({}, "heat");
    await home.run(1.9 * HOUR_MS);
    expect(await home.problems()).toEqual([]);
    await home.run(0.2 * HOUR_MS);
    expect(await home.problems()).toMatchObject([{ severity: "critical", alert: { topic: "rules" } }]);
    expect(isOn(home)).toBe(true);
    home.setTemperature(16);
    await home.run(MINUTE_MS);
    expect(await home.problems()).toEqual([]);
  });
});
