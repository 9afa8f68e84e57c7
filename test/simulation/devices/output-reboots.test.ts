import type { DeviceSettings } from "@pi-controller/devices/contract";
import { clearStop, stopPins } from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

const id = nodeIdOf(0);
const isOn = (home: Home): boolean => home.pins().level(17) === "high";

async function homeWith(settings: Partial<DeviceSettings> = {}, isGuarded = false): Promise<Home> {
  const home = await Home.start(1, { isGuarded });
  await home.add("load", { kind: "switch", gpio: 17, ...settings });
  return home;
}

/** The node comes back without knowing the time. */
function boot(home: Home, downSeconds = 30, how: "shutdown" | "power cut" = "shutdown"): Promise<void> {
  return home.reboot(async () => {
    home.isClockSet = false;
    await home.run(downSeconds * 1_000);
  }, how);
}

async function confirmTime(home: Home): Promise<void> {
  home.confirmTime();
  await home.run(100);
}

async function reboot(...parameters: Parameters<typeof boot>): Promise<void> {
  await boot(...parameters);
  await confirmTime(parameters[0]);
}

/** How long the load stays as it is, to the nearest ten seconds. */
async function secondsUntilItSwitches(home: Home): Promise<number> {
  const wasOn = isOn(home);
  let seconds = 0;
  for (; isOn(home) === wasOn && seconds < 1_000; seconds++) await home.run(1_000);
  return Math.round(seconds / 10) * 10;
}

describe("a timed command", () => {
  async function watering(settings: Partial<DeviceSettings> = {}, seconds = 3_600): Promise<Home> {
    const home = await homeWith({ class: "valve", ...settings });
    await home.set("load", "on", seconds);
    return home;
  }

  it("ends at its original time after two reboots", async () => {
    const home = await watering({}, 200);
    await reboot(home);
    await reboot(home);
    expect([isOn(home), await secondsUntilItSwitches(home)]).toEqual([true, 140]);
  });

  it("survives the pause with which a reboot makes the outputs safe", async () => {
    const home = await watering();
    home.mesh.peer(0).parts.pins.beforeStop({ comesBack: false });
    await home.run(3_000);
    expect(isOn(home)).toBe(false);
    await reboot(home);
    expect(isOn(home)).toBe(true);
  });

  it("still obeys the maximum on-time from before the reboot", async () => {
    const home = await watering({ maxOnSeconds: 100 });
    await reboot(home);
    expect(await secondsUntilItSwitches(home)).toBe(70);
  });

  it.each<[string, Partial<DeviceSettings>, number, boolean]>([
    ["a valve after a long outage", {}, 601, false],
    ["a light after the same outage", { class: "light" }, 601, true],
    ["an output with an explicit afterRestart: off", { afterRestart: "off" }, 30, false],
  ])("resumes by the class of %s", async (_title, settings, downSeconds, resumes) => {
    const home = await watering(settings);
    await reboot(home, downSeconds);
    expect(isOn(home)).toBe(resumes);
  });

  it.each<[string, (home: Home) => unknown]>([
    ["an off", (home) => home.set("load", "off")],
    [
      "an emergency stop",
      (home) => home.call(stopPins, { id, reason: "test" }).then(() => home.call(clearStop, { id })),
    ],
    ["a long wait", (home) => home.run(600_000)],
    ["a clock that has gone back", (home) => Object.assign(home.machine(), { clockErrorMs: -60_000 })],
    ["a copied card", (home) => home.feature().oldCardPart?.applyChangedCard?.()],
  ])("does not resume after %s before the time is confirmed", async (_title, happen) => {
    const home = await watering();
    await boot(home);
    expect(isOn(home)).toBe(false);
    await happen(home);
    await home.run(2_000);
    await confirmTime(home);
    expect(isOn(home)).toBe(false);
  });

  it("does not come back from a snapshot that an earlier boot has used", async () => {
    const home = await watering();
    await reboot(home);
    await home.set("load", "off");
    await reboot(home, 30, "power cut");
    expect(isOn(home)).toBe(false);
  });

  it.each([
    ["resumes if the peer took a while to stop", 20, true],
    ["does not resume if another peer has run since", 300, false],
  ])("%s", async (_title, seconds, resumes) => {
    const home = await watering();
    await home.end();
    await home.run(seconds * 1_000);
    home.lastRanAtMs = home.clock.now();
    await home.begin();
    expect(isOn(home)).toBe(resumes);
  });

  it.each([
    [undefined, false],
    [3_600, true],
  ])("restarts a pump only together with its valve (open for %s s)", async (seconds, resumes) => {
    const home = await watering({ class: "pump" });
    await home.add("valve", { kind: "switch", class: "valve", gpio: 18 });
    await home.set("valve", "on", seconds);
    await reboot(home);
    expect(isOn(home)).toBe(resumes);
  });

  it("costs one write, when the peer stops", async () => {
    const home = await watering();
    await home.end();
    expect(home.machine().snapshotsFile.writes + home.machine().statesFile.writes).toBe(1);
  });
});

describe.each(["a person", "a rule"])("a watering that %s has started", (starter) => {
  async function watering(): Promise<Home> {
    const home = await homeWith({ class: "valve" });
    await home.add("start", { kind: "switch", virtual: true });
    await home.addRule("water", {
      when: { type: "change", device: "start", to: "on" },
      actions: [
        { type: "set", device: "load", value: "on" },
        { type: "wait", forSeconds: 3_600 },
        { type: "set", device: "load", value: "off" },
      ],
    });
    await (starter === "a rule" ? home.set("start", "on") : home.set("load", "on", 3_600));
    await home.run(1_000);
    return home;
  }

  it.each([
    ["ends with a person's off", "user", { value: "off" }, false],
    ["ends with a rule's off", "rule", { value: "off" }, false],
    ["ends with a rule's pause", "rule", { value: "off", forSeconds: 600 }, false],
    ["outlasts a person's on", "user", { value: "on" }, true],
  ] as const)("%s while the node shuts down", async (_title, type, command, resumes) => {
    const home = await watering();
    home.mesh.peer(0).parts.pins.beforeStop({ comesBack: false });
    await home.run(1_000);
    const late = home.directory().operate("load", command, { type, name: "other" });
    await expect(home.finish(late)).rejects.toThrow(/shutting down/);
    await reboot(home);
    expect(isOn(home)).toBe(resumes);
  });
});

describe.each(["shutdown", "power cut"] as const)("a pause, after a %s,", (how) => {
  async function paused(): Promise<Home> {
    const home = await homeWith({ afterRestart: "last" });
    await home.set("load", "on");
    await home.set("load", "off", 100);
    return home;
  }

  it("ends at its original time", async () => {
    const home = await paused();
    await reboot(home, 30, how);
    expect([isOn(home), await secondsUntilItSwitches(home)]).toEqual([false, 70]);
  });

  it("ends even if the time is never confirmed", async () => {
    const home = await paused();
    await boot(home, 30, how);
    expect([isOn(home), await secondsUntilItSwitches(home)]).toEqual([false, 100]);
  });

  it("switches a plug on MQTT back on at its end", async () => {
    const home = await Home.start();
    const plug = home.broker.addPlug("plug", home.clock);
    await home.add("freezer", { kind: "switch", mqtt: { tasmota: "plug" } });
    await home.set("freezer", "on");
    await home.set("freezer", "off", 100);
    await reboot(home, 30, how);
    await home.run(60_000);
    expect(plug.isOn).toBe(false);
    await home.run(20_000);
    expect(plug.isOn).toBe(true);
  });

  it("does not switch a plug on from a copied card", async () => {
    const home = await Home.start();
    const plug = home.broker.addPlug("plug", home.clock);
    await home.add("iron", { kind: "switch", mqtt: { tasmota: "plug" } });
    await home.set("iron", "on");
    await home.set("iron", "off", 100);
    await reboot(home, 30, how);
    await home.run(5_000);
    await home.feature().oldCardPart?.applyChangedCard?.();
    await home.run(120_000);
    expect(plug.isOn).toBe(false);
  });

  it("does not return once it is over", async () => {
    const home = await paused();
    await home.run(101_000);
    await boot(home, 30, how);
    expect(isOn(home)).toBe(true);
  });
});

describe("a thermostat", () => {
  async function room(
    temperature: number,
    settings: Partial<DeviceSettings> = {},
    isGuarded = false,
  ): Promise<Home> {
    const home = await homeWith({ class: "heater" }, isGuarded);
    const times = { minOnSeconds: 0, minOffSeconds: 0, overrideSeconds: 200 };
    home.setTemperature(temperature);
    await home.add("air", { kind: "sensor", chip: "bme280", intervalSeconds: 2 });
    await home.add("climate", {
      kind: "thermostat",
      sensor: "air",
      output: "load",
      target: 20,
      ...times,
      ...settings,
    });
    await home.run(100);
    return home;
  }

  it.each([
    ["off", 15],
    ["on", 25],
  ] as const)("leaves its output %s for the rest of a manual override", async (value, temperature) => {
    const home = await room(temperature);
    await home.set("load", value);
    await reboot(home);
    expect([isOn(home), await secondsUntilItSwitches(home)]).toEqual([value === "on", 170]);
  });

  it("keeps its minimum off time before an override resumes", async () => {
    const home = await room(25, { minOffSeconds: 60 });
    await home.set("load", "on");
    await reboot(home);
    expect([await secondsUntilItSwitches(home), await secondsUntilItSwitches(home)]).toEqual([60, 110]);
  });

  it("respects a person's pause of its output after a power cut", async () => {
    const home = await room(15);
    await home.set("load", "off", 100);
    await reboot(home, 30, "power cut");
    expect([isOn(home), await secondsUntilItSwitches(home)]).toEqual([false, 70]);
  });

  it("counts the heating without a rise from before an upgrade", async () => {
    const home = await room(15, { riseWithinSeconds: 300 }, true);
    await home.run(200_000);
    await home.restart();
    await home.run(110_000);
    expect((await home.state("load")).protection?.trip?.cause).toBe("no-rise");
  });
});

it("a person's off overrules a standing rule through a reboot, until its condition begins again", async () => {
  const home = await homeWith();
  await home.add("party", { kind: "switch", virtual: true });
  await home.addRule("lights", {
    while: { device: "party", is: "on" },
    keep: [{ device: "load", value: "on" }],
  });
  await home.set("party", "on");
  await home.set("load", "off");
  await reboot(home);
  expect(isOn(home)).toBe(false);
  await home.set("party", "off");
  await home.set("party", "on");
  await home.run(100);
  expect(isOn(home)).toBe(true);
});

it("a guard's snapshot that has no time switches nothing early", async () => {
  const home = await homeWith({ class: "valve" }, true);
  await home.set("load", "on", 100);
  const edges = home.board.record();
  await home.end(0, { comesBack: true });
  const guard = home.board.guard.connect(home.clock);
  await guard.open(() => undefined);
  for (const [name, { dueMs, note = "" }] of [...guard.inherited]) {
    const undated = note.replace(/,"at":\{[^}]*\},"lastStopMs":0/, "");
    expect(undated).not.toBe(note);
    guard.watch(name, { dueMs, graceMs: Infinity, note: undated });
  }
  await home.run(10_000);
  await home.begin();
  await home.run(100_000);
  expect(edges()).toEqual(["17 off at 100 s"]);
});
