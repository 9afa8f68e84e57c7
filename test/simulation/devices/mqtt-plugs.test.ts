// A plug has its own power, state and limits, unlike a pin.
import { type DeviceSettings, deleteDevice, updateDevice } from "@pi-controller/devices/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { describe, expect, it } from "vitest";
import type { TasmotaPlug } from "../../support/tasmota-plug.ts";
import { Home } from "./home.ts";

const FREEZER = { afterRestart: "on", unattendedSeconds: "forever" } as const;
const HEATER = { class: "heater" } as const;
const name = "load";
type Act = (home: Home) => Promise<unknown>;

async function homeWith(settings: Partial<DeviceSettings>, found: Partial<TasmotaPlug> = {}, nodes = 1) {
  const home = await Home.start(nodes);
  const plug = Object.assign(home.broker.addPlug("plug", home.clock), found);
  await home.add(name, { kind: "switch", mqtt: { tasmota: "plug" }, ...settings });
  await home.run(1_000);
  return { home, plug };
}

async function loseBroker(home: Home): Promise<void> {
  home.broker.setRunning(false);
  await home.run(200_000);
  home.broker.setRunning(true);
}

/** Lets a node that has started load its code, and then lets any timer run out. */
async function settle(home: Home): Promise<void> {
  await home.finish(Promise.resolve());
  await home.run(120_000);
}

const harmless: [string, Act][] = [
  ["a planned restart", (home) => home.restart(70_000)],
  [
    "an edit of its address",
    (home) => home.call(updateDevice, { name, mqtt: { tasmota: "plug", timer: false } }),
  ],
  ["joining an interlock", (home) => home.call(updateDevice, { name, interlock: "pair" })],
];

describe.each([
  ["without settings", {}],
  ["with a freezer's settings", FREEZER],
  ["that keeps its last state", { afterRestart: "last" }],
] as const)("a running plug that is added %s", (_how, settings) => {
  it.each<[string, Act]>([
    ...harmless,
    ["a power cut of its node", (home) => home.reboot(() => home.run(200_000))],
    ["a shutdown of its node", (home) => home.reboot(() => home.run(200_000), "shutdown")],
    [
      "a start without the broker",
      (home) => home.reboot(async () => home.broker.setRunning(false)).then(() => loseBroker(home)),
    ],
    ["its deletion", (home) => home.call(deleteDevice, { name })],
  ])("stays on through %s", async (_what, act) => {
    const { home, plug } = await homeWith(settings, { isOn: true });
    await act(home);
    await settle(home);
    expect(plug.switchings).toEqual([]);
  });
});

describe("a freezer's plug", () => {
  it("is switched on again after a retained command has reached it at a reconnection", async () => {
    const { home, plug } = await homeWith(FREEZER, { isOn: true });
    plug.setOnline(true);
    await home.run(500);
    plug.onMessage("cmnd/plug/POWER", "OFF");
    await home.run(100);
    expect(plug.isOn).toBe(true);
  });

  it("is not switched off because it has not confirmed an on", async () => {
    const { home, plug } = await homeWith(FREEZER, { isOn: true });
    plug.isOnline = false;
    await expect(home.set(name, "on")).rejects.toThrow("repeated until the device confirms");
    plug.isOnline = true;
    await settle(home);
    expect(plug.switchings).toEqual([]);
    expect(await home.state(name)).toMatchObject({ status: "ok", values: { on: 1 } });
  });
});

const move: Act = (home) => home.call(updateDevice, { name, node: nodeIdOf(1) });

describe("a freezer's plug that a rule can block", () => {
  async function blockable(nodes = 1) {
    const { home, plug } = await homeWith({}, { isOn: true }, nodes);
    await home.add("flood", { kind: "switch", virtual: true });
    await home.addRule("dry", { while: { device: "flood", is: "on" }, block: [name] });
    await home.set(name, "on");
    await settle(home);
    return { home, plug };
  }

  it.each<[string, Act]>([
    ["an outage of the broker", loseBroker],
    ["a power cut of its node", (home) => home.reboot(() => home.run(200_000))],
    ["a shutdown of its node", (home) => home.reboot(() => home.run(200_000), "shutdown")],
    [
      "a start without the broker",
      (home) => home.reboot(async () => home.broker.setRunning(false)).then(() => loseBroker(home)),
    ],
  ])("goes off during %s, and then comes back on", async (_what, act) => {
    const { home, plug } = await blockable();
    await act(home);
    await settle(home);
    expect(plug.switchings.map(({ isOn }) => isOn)).toEqual([false, true]);
  });

  it("is said to be off after a move off a dead node", async () => {
    const { home } = await blockable(2);
    home.kill(0);
    await home.run(60_000);
    const { warnings } = await home.call(updateDevice, { name, node: nodeIdOf(1) }, { at: 1 });
    expect(warnings).toEqual([expect.stringContaining("Switch it on if it should run")]);
  });

  it("is not switched on at a new address that it gets in a move", async () => {
    const { home } = await blockable(2);
    await home.call(updateDevice, { name, node: nodeIdOf(1), mqtt: { tasmota: "other" } });
    await settle(home);
    expect((await home.state(name)).problem).not.toContain("did not switch on");
  });

  it("is on again after a move", async () => {
    const { home, plug } = await blockable(2);
    await move(home);
    await settle(home);
    expect(plug.isOn).toBe(true);
  });

  it.each([
    [name, "off"],
    ["flood", "on"],
  ] as const)("stays off after a power cut once %s was switched %s", async (device, value) => {
    const { home, plug } = await blockable();
    await home.set(device, value);
    await settle(home);
    await home.reboot();
    await settle(home);
    expect(plug.switchings.map(({ isOn }) => isOn)).toEqual([false]);
  });
});

describe("a freezer's plug with a thermostat", () => {
  async function regulated(nodes = 1) {
    const { home, plug } = await homeWith({}, { isOn: true }, nodes);
    await home.add("air", { kind: "sensor", chip: "bme280" });
    const control = { sensor: "air", output: name, target: 4, minOnSeconds: 0, minOffSeconds: 0 };
    await home.addRule("cold", { thermostat: { ...control, mode: "cool" } });
    await settle(home);
    return { home, plug };
  }

  it.each<[string, Act]>([
    ["an outage of the broker", loseBroker],
    ["a power cut of its node", (home) => home.reboot(() => home.run(200_000))],
  ])("cools again after %s", async (_what, act) => {
    const { home, plug } = await regulated();
    await act(home);
    await settle(home);
    expect(plug.isOn).toBe(true);
  });

  it("goes on cooling after a move", async () => {
    const { home, plug } = await regulated(2);
    await move(home);
    await settle(home);
    expect((await home.problems()).filter(({ key }) => key === "rule cold")).toEqual([]);
    expect([plug.isOn, (await home.state(name)).reason?.source]).toEqual([true, "thermostat"]);
  });
});

describe("a plug without a class that a rule switches off", () => {
  async function ruled(forSeconds?: number, nodes = 1) {
    const { home, plug } = await homeWith({}, { isOn: true }, nodes);
    await home.add("warm", { kind: "switch", virtual: true });
    await home.addRule("enough", {
      when: { type: "change", device: "warm", to: "on" },
      actions: [{ type: "set", device: name, value: "off", forSeconds }],
    });
    await settle(home);
    return { home, plug };
  }

  it.each([
    ["goes off when its node dies", undefined, false],
    ["stays on without its node if the rule only pauses it", 10, true],
  ])("%s", async (_claim, forSeconds, isOn) => {
    const { home, plug } = await ruled(forSeconds);
    expect(plug.isOn).toBe(true);
    home.kill();
    await home.run(91_000);
    expect(plug.isOn).toBe(isOn);
  });

  it.each([
    ["comes back on after a short reboot", 60_000, true],
    ["stays off after a long shutdown", 900_000, false],
  ])("%s", async (_claim, downMs, isOn) => {
    const { home, plug } = await ruled();
    await home.reboot(() => home.run(downMs), "shutdown");
    await settle(home);
    expect(plug.isOn).toBe(isOn);
  });

  it("stays on through a move if no rule has switched it on", async () => {
    const { home, plug } = await ruled(undefined, 2);
    await home.call(updateDevice, { name, node: nodeIdOf(1) });
    await settle(home);
    expect(plug.switchings).toEqual([]);
    await home.set("warm", "on");
    await settle(home);
    expect(plug.isOn).toBe(false);
  });

  it("says why it was switched off after a power cut", async () => {
    const { home } = await ruled();
    await home.reboot();
    await settle(home);
    expect(await home.state(name)).toMatchObject({
      values: { on: 0 },
      warning: expect.stringContaining("outage"),
    });
  });
});

describe("a plug that is found off without a saved state", () => {
  it("is a problem until somebody operates it", async () => {
    const { home } = await homeWith({});
    const problemsAfterReboot = async (meanwhile?: () => Promise<void>) => {
      await home.reboot(meanwhile);
      await settle(home);
      return (await home.problems()).filter(({ text }) => text?.includes("upgrade"));
    };
    expect(await problemsAfterReboot()).toEqual([]);
    const forgetStates = () => home.machine().statesFile.write("{}");
    expect(await problemsAfterReboot(forgetStates)).toMatchObject([{ alert: { topic: "sensors" } }]);
    expect(await problemsAfterReboot()).toHaveLength(1);
    await home.set(name, "off");
    await settle(home);
    expect(await problemsAfterReboot()).toEqual([]);
  });

  it("is not switched off again by the timer that was left running", async () => {
    const { home, plug } = await homeWith({ afterRestart: "on" });
    await home.reboot(async () => {
      plug.onMessage("cmnd/plug/TimedPower1", "90000");
      plug.switch(false);
    });
    await settle(home);
    expect(plug.isOn).toBe(true);
  });
});

it.each([
  ["fails if it was renamed while its node was down", "cellar", "other", "failed"],
  ["keeps working if the bridge lists it", "leak", "other", "ok"],
  ["keeps working if it is a group", "cellar", "leak", "ok"],
])("a silent Zigbee device %s", async (_claim, device, group, status) => {
  const { home } = await homeWith({ kind: "button", mqtt: { zigbee2mqtt: "leak" } });
  await home.reboot(async () => {
    home.broker.publish("zigbee2mqtt/bridge/devices", [{ friendly_name: device }], true);
    home.broker.publish("zigbee2mqtt/bridge/groups", [{ friendly_name: group }], true);
  });
  await settle(home);
  expect((await home.state(name)).status).toBe(status);
});

describe.each([30, 200])("a Shelly valve with an auto_off of %d s", (seconds) => {
  it.each(["its button", "a command"])(
    "closes in time without its node after %s has opened it",
    async (by) => {
      const home = await Home.start();
      const relay = home.broker.addShelly("valve", home.clock);
      relay.autoOffSeconds = seconds;
      await home.add(name, { kind: "switch", class: "valve", mqtt: { shelly: "valve" } });
      await home.run(10_000);
      if (by === "its button") relay.switch(true);
      else await home.set(name, "on");
      await home.run((seconds - 2) * 1_000);
      expect(relay.isOn).toBe(true);
      home.kill();
      await home.run(3_000);
      expect(relay.isOn).toBe(false);
    },
  );
});

describe("a plug", () => {
  it.each([
    ["resumes", { unattendedSeconds: 60 }, true],
    ["as a heater, drops", HEATER, false],
  ])("%s a command that its timer has ended during an outage", async (_what, settings, isOn) => {
    const { home, plug } = await homeWith(settings);
    await home.set(name, "on");
    await loseBroker(home);
    expect(plug.isOn).toBe(false);
    await settle(home);
    expect(plug.isOn).toBe(isOn);
  });

  it("does not turn a timed command into a lasting one at a power cut", async () => {
    const { home, plug } = await homeWith({}, { hasTimedPower: false });
    await home.set(name, "on", 60);
    await home.reboot();
    await settle(home);
    expect(plug.isOn).toBe(false);
  });

  it("shows no value until it has reported one", async () => {
    const { home } = await homeWith({}, { isOnline: false });
    await settle(home);
    expect((await home.state(name)).values).toEqual({});
  });

  it("is no longer shown as off after an on that may come from Zigbee2MQTT's cache", async () => {
    const { home } = await homeWith({ mqtt: { zigbee2mqtt: "plug" } });
    home.broker.publish("zigbee2mqtt/plug", { state: "OFF" });
    await home.run(100);
    home.broker.publish("zigbee2mqtt/bridge/state", { state: "online" });
    home.broker.publish("zigbee2mqtt/plug", { state: "ON", linkquality: null });
    await home.run(100);
    expect((await home.state(name)).values).toEqual({});
  });

  it("works again although its Online was lost", async () => {
    const { home, plug } = await homeWith({});
    plug.setOnline(false);
    plug.isOnline = true;
    await settle(home);
    expect((await home.state(name)).status).toBe("ok");
  });
});

describe("a heater's plug", () => {
  it.each(harmless)("stays on through %s", async (_what, act) => {
    const { home, plug } = await homeWith(HEATER, { isOn: true });
    await act(home);
    await settle(home);
    expect(plug.switchings).toEqual([]);
  });

  it("stays on through a move to another node", async () => {
    const { home, plug } = await homeWith(HEATER, { isOn: true }, 2);
    await home.call(updateDevice, { name, node: nodeIdOf(1) });
    await settle(home);
    expect(plug.switchings).toEqual([]);
  });

  it("gets its state for a restart when it can first be reached", async () => {
    const { home, plug } = await homeWith({ ...HEATER, afterRestart: "on" });
    await home.reboot(async () => plug.setOnline(false));
    await settle(home);
    plug.setOnline(true);
    await settle(home);
    expect(plug.isOn).toBe(true);
  });

  it.each([30, 200])("ends a run after its PulseTime of %d s", async (pulseSeconds) => {
    const { home, plug } = await homeWith(HEATER, { pulseSeconds });
    plug.switch(true);
    await home.run((pulseSeconds - 2) * 1_000);
    expect(plug.isOn).toBe(true);
    home.kill();
    await home.run(3_000);
    expect(plug.isOn).toBe(false);
  });

  it("is not switched on by a late repeat of an old report", async () => {
    const { home, plug } = await homeWith(HEATER);
    home.broker.publish("stat/plug/POWER", "ON");
    await settle(home);
    expect(plug.switchings).toEqual([]);
  });

  it("is switched off although the report of its going on was lost", async () => {
    const { home, plug } = await homeWith(HEATER);
    plug.isOn = true;
    await settle(home);
    expect(plug.isOn).toBe(false);
  });

  it("is not said to stay off after a trip that it has not obeyed", async () => {
    const { home, plug } = await homeWith({ ...HEATER, maxOnSeconds: 30 }, { isOn: true });
    plug.isLocked = true;
    await settle(home);
    const trip = (await home.problems()).find(({ key }) => key === "trip load");
    expect(trip?.remedy).toContain("may still be on");
  });

  it("is a critical problem while it does not switch off", async () => {
    const { home, plug } = await homeWith(HEATER, { isOn: true });
    plug.isLocked = true;
    await expect(home.set(name, "off")).rejects.toThrow("did not switch off");
    await settle(home);
    const problem = (await home.problems()).find(({ key }) => key === "device load");
    expect(problem).toMatchObject({
      severity: "critical",
      title: expect.stringContaining("may be stuck on"),
    });
  });

  it.each([
    { timer: false, isOn: true, severity: "critical" },
    { timer: true, isOn: true, severity: "warning" },
    { timer: false, isOn: false, severity: "warning" },
  ])("is $severity if it goes offline, with timer $timer and on $isOn", async ({ isOn, severity, timer }) => {
    const { home, plug } = await homeWith({ ...HEATER, mqtt: { tasmota: "plug", timer } }, { isOn });
    plug.setOnline(false);
    await settle(home);
    expect((await home.problems()).find(({ key }) => key === "device load")).toMatchObject({ severity });
  });

  it("is not called off by its thermostat while it does not switch off", async () => {
    const { home, plug } = await homeWith(HEATER, { isOn: true });
    plug.isLocked = true;
    await home.add("air", { kind: "sensor", chip: "bme280" });
    await home.add("climate", { kind: "thermostat", sensor: "air", output: name, target: 10 });
    await home.run(600_000);
    expect((await home.state("climate")).reason?.overruled?.text).toBe("load may be on or off");
  });

  it("is shown as on while it is being told to go off again", async () => {
    const { home, plug } = await homeWith(HEATER);
    Object.assign(plug, { isOn: true, isLocked: true }).setOnline(true);
    await home.run(500);
    expect((await home.state(name)).values).toEqual({ on: 1 });
  });

  it("warns if it refuses to start off after a power cut", async () => {
    const { home, plug } = await homeWith(HEATER, { powerOnState: 3, isLocked: true });
    plug.isLocked = false;
    expect((await home.set(name, "on")).warning).toContain("PowerOnState 0");
  });

  it("warns that it may be unattended forever", async () => {
    const { home } = await homeWith({ ...HEATER, unattendedSeconds: "forever" });
    expect((await home.state(name)).warning).toContain("nothing switches it off");
  });

  it("is switched off when it announces itself on Zigbee, and is on", async () => {
    const { home } = await homeWith({ ...HEATER, mqtt: { zigbee2mqtt: "plug", timer: false } });
    home.broker.publish("zigbee2mqtt/plug", { state: "OFF" });
    await settle(home);
    home.broker.sent.length = 0;
    home.broker.publish("zigbee2mqtt/bridge/event", {
      type: "device_announce",
      data: { friendly_name: "plug" },
    });
    for (const state of ["OFF", "ON"]) home.broker.publish("zigbee2mqtt/plug", { state });
    await home.run(100);
    expect(home.broker.sent).toContain('zigbee2mqtt/plug/set {"state":"OFF"}');
  });
});

it("dims one of Tasmota's separate channels", async () => {
  const { home } = await homeWith({ kind: "dimmer", mqtt: { tasmota: "strip", part: 2 } });
  const report = (level: number): void =>
    home.broker.publish("stat/strip/RESULT", { POWER1: "ON", Channel1: 100, POWER2: "ON", Channel2: level });
  report(10);
  await home.run(100);
  home.clock.setTimer(() => report(40), 200);
  expect((await home.set(name, 40)).values).toEqual({ level: 40 });
  expect(home.broker.sent).toContain("cmnd/strip/Channel2 40");
});
