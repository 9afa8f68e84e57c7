import { type DeviceSettings } from "@pi-controller/devices/contract";
import { clearStop, stopPins } from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import type { RuleInput } from "@pi-controller/rules/contract";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

type Body = Omit<RuleInput, "name">;
const node = { id: nodeIdOf(0) };
const hot = { device: "air", above: 28 };
const keep = (value: "on" | "off"): Body => ({ while: hot, keep: [{ device: "fan", value }] });
const isOn = (home: Home) => home.pins().level(17) === "high";

async function homeWith(rules: Record<string, Body>, fan: Partial<DeviceSettings> = {}): Promise<Home> {
  const home = await Home.start();
  await home.add("fan", { kind: "switch", gpio: 17, ...fan });
  await home.add("air", { kind: "sensor", chip: "bme280", intervalSeconds: 2 });
  await isOnAt(home, 20);
  for (const [name, rule] of Object.entries(rules)) await home.addRule(name, rule);
  return home;
}

async function isOnAt(home: Home, ...temperatures: number[]): Promise<boolean[]> {
  const states: boolean[] = [];
  for (const temperature of temperatures) {
    home.setTemperature(temperature);
    await home.run(4_000);
    states.push(isOn(home));
  }
  return states;
}

/** Unplugs the sensor until its last reading is stale. */
async function loseSensor(home: Home): Promise<void> {
  home.setTemperature("unplugged");
  await home.run(30_000);
}

describe("an output that a rule keeps on", () => {
  it("stays on afterwards if it was switched on by hand", async () => {
    const home = await homeWith({ hot: keep("on") });
    await home.set("fan", "on");
    expect(await isOnAt(home, 30, 20)).toEqual([true, true]);
  });

  it("stays off until the condition next begins if it is switched off by hand", async () => {
    const home = await homeWith({ hot: keep("on") });
    await isOnAt(home, 30);
    await home.set("fan", "off");
    expect(await isOnAt(home, 31, 20, 30, 20)).toEqual([false, false, true, false]);
  });

  it("stays off after its maximum on-time until the condition next begins", async () => {
    const home = await homeWith({ hot: keep("on") }, { maxOnSeconds: 6 });
    expect(await isOnAt(home, 30, 30, 30, 20, 30)).toEqual([true, false, false, false, true]);
  });

  it("does not go off when a timed command ends", async () => {
    const home = await homeWith({ hot: keep("on") });
    await isOnAt(home, 30);
    await home.set("fan", "on", 1);
    const switching = home.recordSwitching();
    await home.run(2_000);
    expect([switching, isOn(home)]).toEqual([[], true]);
  });

  it("is off while another rule keeps it off", async () => {
    const home = await homeWith({ on: keep("on"), off: { ...keep("off"), while: { ...hot, above: 40 } } });
    expect(await isOnAt(home, 30, 45, 30)).toEqual([true, false, true]);
  });

  it("resumes after a stop is cleared, and after a crash", async () => {
    const home = await homeWith({ hot: keep("on") });
    await isOnAt(home, 30);
    await home.call(stopPins, node);
    expect(isOn(home)).toBe(false);
    await home.call(clearStop, node);
    expect(await isOnAt(home, 30)).toEqual([true]);
    await home.crash();
    expect(await isOnAt(home, 30)).toEqual([true]);
  });
});

it("keeps a thermostat's output off while the condition holds", async () => {
  const thermostat = { sensor: "air", output: "fan", target: 50, minOnSeconds: 600, minOffSeconds: 0 };
  const home = await homeWith({ heating: { thermostat }, hot: keep("off") });
  expect(await isOnAt(home, 20, 30, 20)).toEqual([true, false, true]);
});

it("ends a command to be on when a lost sensor returns with a reading that keeps the output off", async () => {
  const home = await homeWith({ hot: keep("off") });
  await loseSensor(home);
  await home.set("fan", "on");
  expect(isOn(home)).toBe(true);
  expect(await isOnAt(home, 30, 20)).toEqual([false, false]);
});

describe("a rule that keeps the output of a thermostat without a sensor on", () => {
  async function boostedHome(onStale: "off" | "keep"): Promise<Home> {
    const home = await homeWith({});
    const settings = { sensor: "air", output: "fan", target: 10, minOnSeconds: 0, minOffSeconds: 0 };
    await home.add("climate", { kind: "thermostat", ...settings, onStale });
    await home.add("boost", { kind: "switch", virtual: true });
    await home.addRule("boost", { ...keep("on"), while: { device: "boost", is: "on" } });
    await loseSensor(home);
    await home.set("boost", "on");
    await home.run(1_000);
    return home;
  }

  it.each(["off", "keep"] as const)("has no effect with onStale: %s", async (onStale) => {
    const home = await boostedHome(onStale);
    expect(isOn(home)).toBe(false);
    expect(await isOnAt(home, 20)).toEqual([true]);
  });

  it("has no effect after the thermostat is switched off", async () => {
    const home = await boostedHome("off");
    await home.set("climate", "off");
    await home.run(1_000);
    expect(isOn(home)).toBe(false);
  });
});

it("keeps a thermostat's output off without a glitch when the rule's lost sensor returns", async () => {
  const thermostat = { sensor: "air", output: "fan", target: 50, minOnSeconds: 0, minOffSeconds: 0 };
  const home = await homeWith({ heating: { thermostat, onStale: "on" }, hot: keep("off") });
  await loseSensor(home);
  const switching = home.recordSwitching();
  expect([await isOnAt(home, 30), switching]).toEqual([[false], []]);
});

describe("with a thermostat device, a virtual switch and a number", () => {
  const targetOf = async (home: Home) => (await home.state("climate")).values["target"];

  async function holidayHome(): Promise<Home> {
    const home = await homeWith({});
    await home.add("climate", { kind: "thermostat", sensor: "air", output: "fan", target: 21 });
    await home.add("holiday", { kind: "switch", virtual: true });
    await home.add("away", { kind: "number", min: 5, max: 20, unit: "°C" });
    await home.set("away", 8);
    return home;
  }

  it("a standing rule keeps the target at the number while the switch is on", async () => {
    const home = await holidayHome();
    await home.addRule("lower", {
      while: { device: "holiday", is: "on" },
      keep: [{ device: "climate", value: "away" }],
    });
    const targets: unknown[] = [];
    for (const change of [
      () => home.set("holiday", "on"),
      () => home.set("away", 10),
      () => home.crash(),
      () => home.set("holiday", "off"),
    ]) {
      await change();
      await home.run(3_000);
      targets.push(await targetOf(home));
    }
    expect(targets).toEqual([8, 10, 10, 21]);
  });

  it("a standing rule keeps the switch and the number only while it holds", async () => {
    const home = await holidayHome();
    await home.addRule("hot", {
      while: hot,
      keep: [
        { device: "holiday", value: "on" },
        { device: "away", value: 15 },
      ],
    });
    const values = async () => [(await home.state("holiday")).values, (await home.state("away")).values];
    await isOnAt(home, 30);
    expect(await values()).toEqual([{ on: 1 }, { value: 15 }]);
    await isOnAt(home, 20);
    expect(await values()).toEqual([{ on: 0 }, { value: 8 }]);
  });

  it("a triggered rule sets the target to the number", async () => {
    const home = await holidayHome();
    await home.addRule("leave", {
      when: { type: "change", device: "holiday", to: "on" },
      actions: [{ type: "set", device: "climate", value: "away" }],
    });
    await home.set("holiday", "on");
    await home.run(100);
    expect(await targetOf(home)).toBe(8);
  });

  it("a rule that would keep the thermostat on is refused", async () => {
    const home = await holidayHome();
    const rule = home.addRule("hot", { while: hot, keep: [{ device: "climate", value: "on" }] });
    await expect(rule).rejects.toThrow("keep[0].value: must be off, a number or");
  });
});

describe("a sequence of actions", () => {
  const when = { type: "reading", ...hot } as const;
  const set = (value: "on" | "off") => ({ type: "set", device: "fan", value }) as const;
  const wait = { type: "wait", forSeconds: 60 } as const;

  it("switches an output off on time after a crash, although it restores its last value", async () => {
    const home = await homeWith(
      { once: { when, actions: [set("on"), wait, set("off")] } },
      { afterRestart: "last" },
    );
    expect(await isOnAt(home, 30, 20)).toEqual([true, true]);
    await home.crash();
    expect(await isOnAt(home, 20)).toEqual([true]);
    await home.run(50_000);
    expect(await isOnAt(home, 20)).toEqual([false]);
  });

  it("ends when its sensor is lost", async () => {
    const home = await homeWith({ late: { when, actions: [wait, set("on")] } });
    await isOnAt(home, 30);
    await loseSensor(home);
    await home.run(60_000);
    expect(isOn(home)).toBe(false);
  });

  it("ends with an emergency stop", async () => {
    const home = await homeWith({ late: { when, actions: [wait, set("on")] } });
    await isOnAt(home, 30);
    await home.call(stopPins, node);
    await home.call(clearStop, node);
    await home.run(90_000);
    expect(isOn(home)).toBe(false);
  });
});
