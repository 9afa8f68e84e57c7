import {
  type DeviceSettings,
  deleteDevice,
  liftBlocks,
  reportValues,
  updateDevice,
} from "@pi-controller/devices/contract";
import { stopPins } from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { deleteRule, disableRule, type RuleInput, updateRule } from "@pi-controller/rules/contract";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

type Body = Omit<RuleInput, "name">;
const node = { id: nodeIdOf(0) };
const hot = { device: "air", above: 28 };
const guard: Body = { while: hot, block: ["pump"] };
const isOn = (home: Home, gpio = 17) => home.pins().level(gpio) === "high";

async function homeWith(rule: Body = {}, pump: Partial<DeviceSettings> = {}, nodes = 1): Promise<Home> {
  const home = await Home.start(nodes, { isGuarded: true });
  await home.add("pump", { kind: "switch", gpio: 17, ...pump });
  await home.add("timer", { kind: "switch", virtual: true });
  await home.add("air", { kind: "sensor", chip: "bme280", intervalSeconds: 2 }, nodes - 1);
  await read(home, 20);
  await home.addRule("guard", { ...guard, ...rule });
  await read(home, 20);
  return home;
}

async function read(home: Home, temperature: number | "unplugged"): Promise<void> {
  home.setTemperature(temperature);
  await home.run(temperature === "unplugged" ? 30_000 : 4_000);
}

async function keepOn(home: Home): Promise<void> {
  await home.addRule("run", {
    while: { device: "timer", is: "off" },
    keep: [{ device: "pump", value: "on" }],
  });
}

describe("a blocked output", () => {
  it.each([{ type: "user" }, { type: "mqtt" }, { type: "rule", name: "water" }] as const)(
    "refuses $type with the reason",
    async (actor) => {
      const home = await homeWith({ displayName: "Overheating" });
      await read(home, 30);
      await expect(home.finish(home.directory().operate("pump", { value: "on" }, actor))).rejects.toThrow(
        /pump is blocked by rule Overheating while .*air is above 28/,
      );
      expect(isOn(home)).toBe(false);
    },
  );

  it("accepts off", async () => {
    const home = await homeWith();
    await read(home, 30);
    expect((await home.set("pump", "off")).reason?.source).toBe("block");
  });

  it("does not return to a person's command", async () => {
    const home = await homeWith();
    await home.set("pump", "on");
    const changes = home.recordSwitching();
    await read(home, 30);
    await read(home, 20);
    expect(changes).toEqual(["pump 0"]);
  });

  it("returns to a standing rule", async () => {
    const home = await homeWith();
    await keepOn(home);
    const changes = home.recordSwitching();
    await read(home, 30);
    await read(home, 20);
    expect(changes).toEqual(["pump 0", "pump 1"]);
  });

  it("does not make the rule that it refuses fail", async () => {
    const home = await homeWith();
    await home.addRule("water", {
      when: { type: "change", device: "timer" },
      actions: [{ type: "set", device: "pump", value: "on" }],
    });
    await read(home, 30);
    await home.set("timer", "on");
    expect(await home.rule("water")).toMatchObject({ status: "active", lastFiredAt: expect.any(String) });
  });

  it("follows a rule that the end of the block's condition triggers", async () => {
    const home = await homeWith();
    await home.addRule("water", {
      when: { type: "change", device: "timer", to: "on" },
      actions: [{ type: "set", device: "pump", value: "on", forSeconds: 60 }],
    });
    await home.addRule("wait", { while: { device: "timer", is: "off" }, block: ["pump"] });
    await home.set("timer", "on");
    expect(isOn(home)).toBe(true);
  });

  it("leaves its interlock to the other output", async () => {
    const home = await homeWith({}, { interlock: "well" });
    await home.add("spare", { kind: "switch", gpio: 18, interlock: "well" });
    await home.set("spare", "on");
    await read(home, 30);
    await keepOn(home);
    expect(isOn(home, 18)).toBe(true);
  });

  it("is not announced as resuming after an emergency stop", async () => {
    const home = await homeWith();
    await keepOn(home);
    await read(home, 30);
    await home.call(stopPins, node);
    expect((await home.state("pump")).reason).toEqual({ source: "stop", text: expect.any(String) });
  });

  it("is still blocked on the node to which it is moved", async () => {
    const home = await homeWith({}, {}, 2);
    await read(home, 30);
    await home.call(updateDevice, { name: "pump", node: nodeIdOf(1) });
    await expect(home.set("pump", "on")).rejects.toThrow("guard");
  });
});

describe("a block", () => {
  it("has no gap while its rule is edited", async () => {
    const condition = { ...hot, hysteresis: 5 };
    const home = await homeWith({ while: condition });
    await read(home, 30);
    await read(home, 26);
    await keepOn(home);
    const changes = home.recordSwitching();
    await home.call(updateRule, { name: "guard", ...guard, while: { ...condition, above: 27 } });
    expect(changes).toEqual([]);
  });

  it.each(["disabled", "deleted"])("ends for good once its rule is %s", async (change) => {
    const home = await homeWith();
    await read(home, 30);
    if (change === "deleted") await home.call(deleteRule, { name: "guard" });
    else await home.call(disableRule, { name: "guard" });
    await home.crash();
    expect((await home.set("pump", "on")).protection).toBeUndefined();
  });

  it("lasts for its off delay", async () => {
    const home = await homeWith({ offDelaySeconds: 6 });
    await keepOn(home);
    await read(home, 30);
    await read(home, 20);
    expect(isOn(home)).toBe(false);
    await home.run(5_000);
    expect(isOn(home)).toBe(true);
  });

  it("applies while its rule is suspended", async () => {
    const home = await homeWith();
    await home.set("pump", "on");
    home.removeAsStolen("ada");
    await home.run(100);
    expect(isOn(home)).toBe(false);
  });

  it("applies once a new unit of its sensor has suspended its rule", async () => {
    const home = await homeWith();
    await home.set("pump", "on");
    const calibration = { temperature: { scale: 1.8, offset: 32, unit: "°F" } };
    await home.call(updateDevice, { name: "air", calibration });
    await home.run(100);
    expect(isOn(home)).toBe(false);
    await expect(home.set("pump", "on")).rejects.toThrow("blocked by rule guard, which is suspended");
  });

  it("applies on each node of its outputs", async () => {
    const home = await homeWith({}, {}, 2);
    await home.add("far", { kind: "switch", gpio: 17 }, 1);
    await read(home, 30);
    await home.call(updateRule, { name: "guard", while: hot, block: ["pump", "far"] });
    for (const name of ["pump", "far"]) await expect(home.set(name, "on")).rejects.toThrow("is blocked");
  });

  it.each([
    [{ block: ["air"] }, "block[0]: must be an output"],
    [{ block: ["pump", "pump"] }, "block[1]: pump appears twice"],
    [{ block: [{ device: "pump", value: "open" }] }, "leave out the value"],
    [{ keep: [{ device: "pump", value: "on" }] }, "both kept and blocked"],
    [{ onStale: "on" }, "use whileUnknown"],
    [
      { block: undefined, alert: { title: "Hot" }, reset: "manual" },
      "reset: applies only to a rule with block",
    ],
  ] as [Body, string][])("refuses %j", async (fields, message) => {
    await expect(homeWith(fields)).rejects.toThrow(message);
  });
});

describe("a block whose condition is unknown", () => {
  it("pauses a command until the sensor is back", async () => {
    const home = await homeWith();
    await home.set("pump", "on");
    const changes = home.recordSwitching();
    await read(home, "unplugged");
    await read(home, 20);
    expect(changes).toEqual(["pump 0", "pump 1"]);
  });

  it("does not resume a timed command that has run out", async () => {
    const home = await homeWith();
    await home.set("pump", "on", 25);
    const changes = home.recordSwitching();
    await read(home, "unplugged");
    await read(home, 20);
    expect(changes).toEqual(["pump 0"]);
  });

  it("does not renew the longest time on", async () => {
    const home = await homeWith({}, { class: "pump", maxOnSeconds: 60 });
    await home.set("pump", "on");
    await home.run(40_000);
    await read(home, "unplugged");
    await read(home, 20);
    await home.run(25_000);
    expect((await home.state("pump")).reason?.source).toBe("trip");
  });

  it("does not renew the longest time on of a thermostat that has to rest", async () => {
    const home = await homeWith({ staleAfterSeconds: 5 }, { class: "heater", maxOnSeconds: 60 });
    const regulation = {
      sensor: "air",
      output: "pump",
      target: 25,
      minOffSeconds: 40,
      onStale: "on",
    } as const;
    await home.add("climate", { kind: "thermostat", ...regulation });
    await home.run(40_000);
    await read(home, "unplugged");
    await read(home, 20);
    await home.run(40_000);
    expect((await home.state("pump")).reason?.source).toBe("trip");
  });

  it("stays if the sensor returns beyond the threshold", async () => {
    const home = await homeWith({ while: { ...hot, forSeconds: 120 } });
    await keepOn(home);
    await read(home, "unplugged");
    await read(home, 30);
    expect(isOn(home)).toBe(false);
  });

  it("applies within its sensor's own limit once that sensor's node is gone", async () => {
    const home = await homeWith({ whileUnknown: "allow" }, {}, 2);
    await home.add("probe", { kind: "sensor", source: "api", staleAfterSeconds: 20 }, 1);
    await home.run(1_000);
    await home.call(reportValues, { name: "probe", values: { value: 70 } });
    await home.addRule("overheat", { while: { device: "probe", above: 110 }, block: ["pump"] });
    await home.run(1_000);
    await home.set("pump", "on");
    home.kill(1);
    await home.run(60_000);
    expect(isOn(home)).toBe(false);
  });

  it("does not apply if its author allows that", async () => {
    const home = await homeWith({ whileUnknown: "allow" });
    await read(home, "unplugged");
    await home.set("pump", "on");
    expect(isOn(home)).toBe(true);
  });

  it("does not cycle an output that its own condition reads", async () => {
    const home = await homeWith({ while: { all: [{ device: "pump", is: "on" }, hot] }, reset: "manual" });
    await keepOn(home);
    const changes = home.recordSwitching();
    await read(home, "unplugged");
    expect(changes).toEqual(["pump 0"]);
  });
});

describe("a block after a start", () => {
  it("keeps the output off while its sensor's node is down", async () => {
    const home = await homeWith({}, { afterRestart: "on" }, 2);
    home.kill(1);
    await home.crash();
    const changes = home.recordSwitching();
    await home.run(60_000);
    expect(changes).not.toContain("pump 1");
    expect(await home.state("pump")).toMatchObject({ values: { on: 0 }, reason: { source: "block" } });
  });

  it("waits for the first reading if it held, although it allows an unknown condition", async () => {
    const home = await homeWith({ whileUnknown: "allow" });
    await keepOn(home);
    await read(home, 30);
    home.readers.set("", () => new Promise(() => {}));
    await home.restart();
    await home.run(2_000);
    expect(isOn(home)).toBe(false);
  });

  it("does not interrupt a kept output to learn the state of a switch on its node", async () => {
    const home = await homeWith({ while: { device: "timer", is: "on" } });
    const { changedAt } = await home.set("pump", "on");
    await home.restart();
    expect(await home.state("pump")).toMatchObject({ values: { on: 1 }, changedAt });
  });

  it("lets the output come on once its condition is known to be false", async () => {
    const home = await homeWith({}, { afterRestart: "on" });
    home.setTemperature("unplugged");
    await home.crash();
    await home.run(60_000);
    await read(home, 20);
    expect(isOn(home)).toBe(true);
  });

  it.each([
    ["within its hysteresis", { while: { ...hot, hysteresis: 5 } }, 26],
    ["while its duration counts again", { while: { ...hot, forSeconds: 20 } }, 30],
    ["for its off delay", { offDelaySeconds: 600 }, 20],
  ] as [string, Body, number][])("still holds %s", async (_when, rule, temperature) => {
    const home = await homeWith(rule);
    await keepOn(home);
    await read(home, 30);
    await home.run(30_000);
    await read(home, temperature);
    await home.crash(200_000);
    await home.run(10_000);
    expect(await home.state("pump")).toMatchObject({ values: { on: 0 }, reason: { source: "block" } });
  });
});

describe("a lifted block", () => {
  async function liftedHome(): Promise<Home> {
    const home = await homeWith();
    await read(home, 30);
    await home.call(liftBlocks, { name: "pump", forSeconds: 60 });
    await home.set("pump", "on");
    return home;
  }

  it("applies again when its time is up, whatever the clock says", async () => {
    const home = await liftedHome();
    home.machine().clockErrorMs = -3_600_000;
    await home.run(59_000);
    expect(isOn(home)).toBe(true);
    await home.run(1_100);
    expect(isOn(home)).toBe(false);
  });

  it("applies again when an admin ends the lift", async () => {
    const home = await liftedHome();
    expect((await home.call(liftBlocks, { name: "pump", forSeconds: 0 })).values).toEqual({ on: 0 });
  });

  it("is recorded", async () => {
    const { events } = await liftedHome();
    expect(events).toContainEqual({
      type: "devices.block.lifted",
      data: { name: "pump", rule: "guard", seconds: 60, by: "ada" },
    });
  });

  it("leaves other rules free to block", async () => {
    const home = await liftedHome();
    await home.addRule("leak", { while: { device: "timer", is: "on" }, block: ["pump"] });
    await home.set("timer", "on");
    expect(isOn(home)).toBe(false);
  });
});

describe.each<[string, Body]>([
  ["blocks", { block: ["climate"] }],
  ["keeps off", { keep: [{ device: "climate", value: "off" }] }],
])("a thermostat that a rule %s", (_how, effect) => {
  async function airedHome(): Promise<Home> {
    const home = await Home.start();
    home.timeZone = "UTC";
    await home.add("heater", { kind: "switch", gpio: 17 });
    await home.add("window", { kind: "switch", virtual: true });
    await home.add("air", { kind: "sensor", chip: "bme280", intervalSeconds: 2 });
    await home.add("climate", {
      kind: "thermostat",
      sensor: "air",
      output: "heater",
      minOffSeconds: 0,
      schedule: [{ at: "07:00", target: 20 }],
    });
    await home.addRule("airing", { while: { device: "window", is: "on" }, ...effect });
    await home.set("climate", 23);
    await read(home, 15);
    await home.set("window", "on");
    return home;
  }

  it("ends a boost on time, even if someone switches it on meanwhile", async () => {
    const home = await airedHome();
    await home.set("climate", 24, 60);
    await home.set("climate", "on");
    await home.set("window", "off");
    await home.run(61_000);
    expect((await home.state("climate")).values["target"]).toBe(20);
  });

  it("returns to a person's target", async () => {
    const home = await airedHome();
    await home.set("window", "off");
    expect((await home.state("climate")).values).toMatchObject({ target: 23, active: 1 });
  });

  it("takes a new target without heating", async () => {
    const home = await airedHome();
    await home.set("climate", 21);
    expect((await home.state("climate")).values).toMatchObject({ target: 21, active: 0 });
  });
});

it("keeps blocking the heater of a deleted thermostat, also after a crash", async () => {
  const home = await Home.start();
  await home.add("heater", { kind: "switch", gpio: 17 });
  await home.add("window", { kind: "switch", virtual: true });
  await home.add("air", { kind: "sensor", chip: "bme280" });
  await home.add("climate", { kind: "thermostat", sensor: "air", output: "heater", target: 25 });
  await home.addRule("airing", { while: { device: "window", is: "on" }, block: ["climate"] });
  await home.set("window", "on");
  await home.call(deleteDevice, { name: "climate" });
  await expect(home.set("heater", "on")).rejects.toThrow("blocked by rule airing");
  await home.crash();
  await expect(home.set("heater", "on")).rejects.toThrow("blocked by rule airing");
});

it("keeps a block until the pending deletion of its output has succeeded", async () => {
  const home = await Home.start(2);
  await home.add("pump", { kind: "switch", gpio: 17 }, 1);
  await home.add("dry", { kind: "switch", virtual: true });
  await home.addRule("dry-run", { while: { device: "dry", is: "off" }, block: ["pump"] });
  home.kill(1);
  await home.run(30_000);
  await home.call(deleteDevice, { name: "pump", force: true });
  home.machine(1).definitionsFile.isFull = true;
  await home.begin(1);
  await home.mesh.connectAll();
  await home.run(30_000);
  await expect(home.call(deleteRule, { name: "dry-run" })).rejects.toThrow("keeps blocking pump");
  home.machine(1).definitionsFile.isFull = false;
  await home.run(120_000);
  await home.call(deleteRule, { name: "dry-run" });
});
