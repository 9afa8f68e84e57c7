// What rules do after their node was off, or has crashed, and has kept none of its outputs.
import { clearStop, stopPins } from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { type Action, deleteRule, disableRule, updateRule } from "@pi-controller/rules/contract";
import { MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

const DOOR = 4;
const node = { id: nodeIdOf(0) };
const alert: Action = { type: "alert", title: "Look", severity: "info" };
const closing = { type: "change", device: "door", to: "on" } as const;
const hot = { device: "air", above: 28, hysteresis: 2 };
const set = (device: string, value: string | number): Action => ({ type: "set", device, value });
const wait = (forSeconds: number): Action => ({ type: "wait", forSeconds });
const isOn = (home: Home, name: string): boolean => home.directory().stateOf(name).values["on"] === 1;
const eventsOf = (home: Home, wanted: string): unknown[] =>
  home.events.filter(({ type }) => type === wanted).map(({ data }) => data);

async function house(): Promise<Home> {
  const home = await Home.start();
  await home.add("door", { kind: "contact", gpio: DOOR });
  await home.add("air", { kind: "sensor", chip: "bme280", intervalSeconds: 10 });
  await home.add("fan", { kind: "switch", gpio: 17 });
  await home.add("fridge", { kind: "switch", gpio: 27, afterRestart: "last" });
  return home;
}

async function warmTo(home: Home, temperature: number): Promise<void> {
  home.setTemperature(temperature);
  await home.run(11_000);
}

describe.each(["power cut", "shutdown"] as const)("after a %s, a trigger", (how) => {
  it("fires once for a door that closed meanwhile", async () => {
    const home = await house();
    await home.addRule("rule", { when: closing, actions: [alert] });
    await home.reboot(() => home.setContact(DOOR, "closed"), how);
    await home.reboot(undefined, how);
    expect(eventsOf(home, "alert")).toHaveLength(1);
  });

  it("fires once for a threshold that was crossed meanwhile", async () => {
    const home = await house();
    await home.addRule("rule", { when: { type: "reading", ...hot }, actions: [alert] });
    await home.reboot(() => warmTo(home, 30), how);
    await home.reboot(undefined, how);
    expect(eventsOf(home, "alert")).toHaveLength(1);
  });

  it("switches its fan on again within the hysteresis, without a second alert", async () => {
    const home = await house();
    await home.addRule("rule", { when: { type: "reading", ...hot }, actions: [set("fan", "on"), alert] });
    await warmTo(home, 30);
    await home.reboot(() => warmTo(home, 27), how);
    expect([isOn(home, "fan"), eventsOf(home, "alert").length]).toEqual([true, 1]);
  });

  it("leaves off a fan that a person has switched off", async () => {
    const home = await house();
    await home.addRule("rule", { when: { type: "reading", ...hot }, actions: [set("fan", "on")] });
    await warmTo(home, 30);
    await home.set("fan", "off");
    await home.reboot(undefined, how);
    expect(isOn(home, "fan")).toBe(false);
  });
});

describe("after a power cut", () => {
  it("a trigger that still holds restores its outputs with their waits", async () => {
    const home = await house();
    await home.add("valve", { kind: "switch", gpio: 22 });
    const actions = [set("valve", "on"), wait(5), set("fan", "on")];
    await home.addRule("rule", { when: { type: "reading", ...hot }, actions });
    await warmTo(home, 30);
    await home.reboot();
    expect([isOn(home, "valve"), isOn(home, "fan")]).toEqual([true, false]);
    await home.run(5_000);
    expect(isOn(home, "fan")).toBe(true);
  });

  it("a momentary switch is pulsed only for a change that the rule sees", async () => {
    const home = await house();
    await home.add("gate", { kind: "switch", gpio: 22, pulseMs: 2_000 });
    await home.addRule("rule", { when: { type: "change", device: "door" }, actions: [set("gate", "on")] });
    await home.reboot(() => home.setContact(DOOR, "closed"));
    expect(isOn(home, "gate")).toBe(false);
    await home.setContact(DOOR, "open");
    expect(isOn(home, "gate")).toBe(true);
  });

  it("a motion sensor that powers up active fires nothing", async () => {
    const home = await house();
    await home.add("hall", { kind: "contact", class: "motion", gpio: 22, pull: "up" });
    await home.addRule("rule", { when: { type: "change", device: "hall" }, actions: [alert] });
    await home.reboot(() => home.setContact(22, "closed"));
    expect(eventsOf(home, "alert")).toEqual([]);
  });

  it("a standing rule still holds within its hysteresis", async () => {
    const home = await house();
    await home.addRule("rule", { while: hot, keep: [{ device: "fan", value: "on" }] });
    await warmTo(home, 30);
    await home.reboot(() => warmTo(home, 27));
    expect(isOn(home, "fan")).toBe(true);
  });
});

describe("a rule whose contact chatters", () => {
  async function chattering(changes: number): Promise<Home> {
    const home = await house();
    await home.addRule("rule", { when: { type: "change", device: "door" }, actions: [set("fan", "on")] });
    home.machine().rulesFile.writes = 0;
    for (let index = 0; index < changes; index++)
      await home.setContact(DOOR, index % 2 === 0 ? "closed" : "open");
    return home;
  }

  it("stops writing to the card", async () => {
    expect((await chattering(200)).machine().rulesFile.writes).toBe(21);
  });

  it.each([40, 41])("does not repeat the last of %i changes after a power cut", async (changes) => {
    const home = await chattering(changes);
    await home.reboot();
    expect(isOn(home, "fan")).toBe(false);
  });

  it.each([
    ["shutdown", 0],
    ["power cut", 21],
  ] as const)("notices a change during a %s after %i quiet minutes", async (how, minutes) => {
    const home = await chattering(40);
    await home.run(minutes * MINUTE_MS);
    await home.reboot(() => home.setContact(DOOR, "closed"), how);
    expect(isOn(home, "fan")).toBe(true);
  });
});

describe("an interrupted pause", () => {
  const pause = [set("fridge", "off"), wait(60), set("fridge", "on")];
  const reports = (home: Home): unknown[] => eventsOf(home, "rules.rule.interrupted");
  const leftOff = [{ name: "pause", reason: expect.stringContaining("It left fridge off") as string }];

  async function pausing(actions = pause, home?: Home): Promise<Home> {
    const ready = home ?? (await house());
    await ready.set("fridge", "on");
    await ready.addRule("pause", { when: closing, actions });
    await ready.setContact(DOOR, "closed");
    return ready;
  }

  async function rebootWithoutTime(home: Home): Promise<void> {
    home.isClockSet = false;
    await home.reboot(() => home.run(2 * MINUTE_MS));
  }

  it.each(["power cut", "shutdown"] as const)("ends on time after a %s, and a second one", async (how) => {
    const home = await pausing();
    await home.reboot(() => home.run(20_000), how);
    await home.reboot(() => home.run(35_000), how);
    expect(isOn(home, "fridge")).toBe(false);
    await home.run(5_000);
    expect([isOn(home, "fridge"), reports(home)]).toEqual([true, []]);
  });

  it("is finished after a planned reboot, which stops the outputs first", async () => {
    const home = await pausing();
    await home.finish(home.mesh.peer(0).parts.pins.pause("It is about to reboot"));
    await home.run(5_000);
    expect((await home.state("fridge")).status).toBe("stopped");
    await home.reboot(() => home.run(MINUTE_MS), "shutdown");
    expect([isOn(home, "fridge"), reports(home)]).toEqual([true, []]);
  });

  it("is reported if its rule was too busy to record the wait", async () => {
    const home = await pausing();
    for (let index = 0; index < 30; index++) await home.setContact(DOOR, index % 2 === 0 ? "open" : "closed");
    await home.reboot();
    expect(reports(home)).toEqual(leftOff);
    expect(await home.problems()).toMatchObject([{ title: "The rule pause was interrupted" }]);
    await home.set("fridge", "on");
    expect(await home.problems()).toEqual([]);
  });

  it("is not finished a second time", async () => {
    const home = await pausing();
    await home.reboot(() => home.run(2 * MINUTE_MS));
    await home.set("fridge", "off");
    await home.reboot();
    expect(isOn(home, "fridge")).toBe(false);
  });

  it("keeps the later waits of an overdue sequence", async () => {
    const home = await pausing([set("fan", "off"), ...pause, wait(10), set("fan", "on")]);
    await home.reboot(() => home.run(5 * MINUTE_MS));
    expect([isOn(home, "fridge"), isOn(home, "fan")]).toEqual([true, false]);
    await home.run(10_000);
    expect(isOn(home, "fan")).toBe(true);
  });

  it.each([
    ["off", "on"],
    [30, 18],
  ])("sets a thermostat back from %s to %s", async (during, after) => {
    const home = await house();
    await home.add("climate", { kind: "thermostat", sensor: "air", output: "fan", target: 18 });
    await pausing([set("climate", during), wait(60), set("climate", after)], home);
    await home.reboot(() => home.run(2 * MINUTE_MS));
    expect(await home.state("climate")).toMatchObject({
      values: { target: 18 },
      thermostat: { mode: "manual" },
    });
  });

  it("waits until the time is confirmed", async () => {
    const home = await pausing();
    await rebootWithoutTime(home);
    expect(isOn(home, "fridge")).toBe(false);
    home.confirmTime();
    await home.run(100);
    expect(isOn(home, "fridge")).toBe(true);
  });

  it("is reported after ten minutes without the time", async () => {
    const home = await pausing();
    await rebootWithoutTime(home);
    await home.run(10 * MINUTE_MS);
    expect(reports(home)).toEqual(leftOff);
  });

  it("yields to a command that came after its end", async () => {
    const home = await pausing();
    await rebootWithoutTime(home);
    await home.set("fridge", "off");
    home.confirmTime();
    await home.run(100);
    expect(isOn(home, "fridge")).toBe(false);
  });

  it("yields to a later time to switch off that was missed too", async () => {
    const home = await pausing();
    const at = new Date(home.clock.now() + 3 * MINUTE_MS).toISOString().slice(11, 16);
    await home.addRule("night", {
      when: { type: "time", at, timeZone: "UTC" },
      actions: [set("fridge", "off")],
    });
    await home.reboot(() => home.run(20 * MINUTE_MS));
    expect(isOn(home, "fridge")).toBe(false);
  });

  it("is only reported after a long outage if another output should be on with it", async () => {
    const home = await pausing([set("fan", "on"), ...pause]);
    await home.reboot(() => home.run(61 * MINUTE_MS));
    expect([isOn(home, "fridge"), reports(home)]).toEqual([false, leftOff]);
  });

  it.each<[string, (home: Home) => Promise<unknown>]>([
    [
      "an edit",
      (home) => home.call(updateRule, { name: "pause", when: closing, actions: [...pause, alert] }),
    ],
    ["disabling", (home) => home.call(disableRule, { name: "pause" })],
    ["deleting", (home) => home.call(deleteRule, { name: "pause" })],
    ["a suspension", async (home) => home.removeAsStolen("ada")],
    ["an outage of two days", (home) => home.reboot(() => home.run(48 * 60 * MINUTE_MS))],
    ["an emergency stop", (home) => home.call(stopPins, node).then(() => home.call(clearStop, node))],
  ])("is reported once, and never finished, after %s", async (_cause, interrupt) => {
    const home = await pausing();
    await interrupt(home);
    await home.run(100);
    await home.reboot(() => home.run(2 * MINUTE_MS));
    expect([isOn(home, "fridge"), reports(home)]).toEqual([false, leftOff]);
  });

  it("is not finished by a later reboot if it began during an emergency stop", async () => {
    const home = await house();
    await home.addRule("pause", { when: closing, actions: pause });
    await home.call(stopPins, node);
    await home.setContact(DOOR, "closed");
    await home.call(clearStop, node);
    await home.run(2_000);
    await home.reboot(() => home.run(2 * MINUTE_MS));
    expect([isOn(home, "fridge"), reports(home)]).toEqual([false, leftOff]);
  });

  it("is the rule's problem, across restarts, until someone sets the output", async () => {
    const home = await pausing();
    await home.call(disableRule, { name: "pause" });
    await home.reboot();
    expect((await home.rule("pause")).problem).toMatch("It left fridge off");
    await home.set("fridge", "off");
    expect((await home.rule("pause")).problem).toBeNull();
  });

  it("is not reported if someone has switched the output on already", async () => {
    const home = await pausing();
    await home.set("fridge", "on");
    await home.call(disableRule, { name: "pause" });
    expect(reports(home)).toEqual([]);
  });
});
