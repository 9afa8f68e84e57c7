import { describe, expect, it } from "vitest";
import { deleteRule, disableRule, type RuleInput, updateRule } from "../contract/index.ts";
import { HOUSE, TestHome } from "../testing/test-home.ts";
import { FIRST_VALUE_WITHIN_MS } from "./input.ts";

const basic = {
  sensor: "air",
  output: "heater",
  target: 20,
  hysteresis: 2,
  minOnSeconds: 0,
  minOffSeconds: 0,
};
const mona = { type: "user", name: "mona" } as const;

async function homeWith(
  thermostat: Partial<RuleInput["thermostat"]> = {},
  rule: Partial<RuleInput> = {},
): Promise<TestHome> {
  const home = await TestHome.start();
  await home.create({ thermostat: { ...basic, ...thermostat }, ...rule });
  return home;
}

async function statesAt(home: TestHome, ...readings: number[]): Promise<boolean[]> {
  const states: boolean[] = [];
  for (const reading of readings) {
    await home.feed("air", reading);
    states.push(home.isOn("heater"));
  }
  return states;
}

/** How many seconds at this temperature it takes until the output switches. */
async function secondsToSwitch(home: TestHome, celsius: number): Promise<number> {
  const before = home.isOn("heater");
  let seconds = 0;
  for (; home.isOn("heater") === before && seconds < 1_000; seconds++) await home.hold(celsius, 1);
  return seconds;
}

describe("a thermostat", () => {
  it("heats from the bottom of its band to the top, in its own name", async () => {
    const home = await homeWith();
    expect(await statesAt(home, 19.1, 19, 20.9, 21, 19.1, 18)).toEqual([
      false,
      true,
      true,
      false,
      false,
      true,
    ]);
    expect(home.devices.stateOf("heater").changedBy).toEqual({ type: "rule", name: "rule" });
    expect(await home.rule()).toMatchObject({
      status: "active",
      activity: "Heating at 18 °C",
      lastFiredAt: "2026-01-05T00:00:05.000Z",
    });
  });

  it("cools from the top of its band to the bottom", async () => {
    expect(await statesAt(await homeWith({ mode: "cool" }), 20.9, 21, 19.1, 19)).toEqual([
      false,
      true,
      true,
      false,
    ]);
  });

  it("keeps its shortest times, however the clock jumps", async () => {
    const home = await homeWith({ minOnSeconds: 30, minOffSeconds: 90 });
    await home.hold(10, 1);
    home.clock.jumpTo(Date.parse("2030-01-01"));
    expect(await secondsToSwitch(home, 30)).toBe(29);
    home.clock.jumpTo(0);
    expect(await secondsToSwitch(home, 10)).toBe(90);
  });

  it("waits for the shortest time off after a restart into 1970", async () => {
    const home = await homeWith({ minOffSeconds: 90 });
    await home.hold(30, 100);
    home.clock.jumpTo(0);
    await home.boot(HOUSE);
    expect(await secondsToSwitch(home, 10)).toBe(90);
  });

  it("keeps its output and its shortest time when it is edited", async () => {
    const home = await homeWith({ minOnSeconds: 30 });
    await home.hold(10, 10);
    const thermostat = { ...basic, minOnSeconds: 30, target: 5 };
    await home.callsAt(HOUSE).call(updateRule, { name: "rule", thermostat }, home.as("ada"));
    expect([home.isOn("heater"), await secondsToSwitch(home, 10)]).toEqual([true, 20]);
  });

  it("goes off at once when its sensor fails, and resumes after the shortest time off", async () => {
    const home = await homeWith({ minOnSeconds: 600, minOffSeconds: 20 });
    await home.hold(10, 1);
    await home.fail("air");
    expect(home.isOn("heater")).toBe(false);
    expect(await home.rule()).toMatchObject({
      status: "failing",
      problem: "air has failed: check its wiring",
    });
    expect(await secondsToSwitch(home, 10)).toBe(20);
    expect(await home.rule()).toMatchObject({ status: "active" });
  });

  it("goes off when readings stop, even if the last one is delivered again", async () => {
    const home = await homeWith();
    await home.hold(10, 1);
    await home.clock.advance(38_000);
    home.setState("air", { ...home.devices.stateOf("air") });
    expect(home.isOn("heater")).toBe(true);
    await home.clock.advance(1_000);
    expect(home.isOn("heater")).toBe(false);
    expect((await home.rule()).problem).toBe("air has sent no reading for 40 seconds");
  });

  it("does not heat by an old reading", async () => {
    const home = await TestHome.start();
    await home.feed("air", 10);
    await home.clock.advance(60_000);
    await home.create({ thermostat: basic });
    expect(home.isOn("heater")).toBe(false);
  });

  it("switches off an output that was on if its sensor never answers", async () => {
    const home = await TestHome.start();
    home.report("heater", 1, { type: "restart" });
    await home.create({ thermostat: basic });
    expect(home.isOn("heater")).toBe(true);
    await home.clock.advance(FIRST_VALUE_WITHIN_MS);
    expect(home.isOn("heater")).toBe(false);
  });

  it.each([
    ["on", 30],
    ["keep", 10],
  ] as const)("is on without a sensor if onStale is %s", async (onStale, celsius) => {
    const home = await homeWith({}, { onStale });
    await home.hold(celsius, 1);
    await home.fail("air");
    expect(home.isOn("heater")).toBe(true);
  });

  it("yields to a person for a while, but not when its sensor fails", async () => {
    const home = await homeWith({ overrideSeconds: 120 });
    await home.hold(30, 1);
    home.report("heater", 1, mona);
    expect((await home.rule()).activity).toBe("Overridden for another 2 minutes");
    expect(await secondsToSwitch(home, 30)).toBe(120);
    home.report("heater", 1, mona);
    await home.fail("air");
    expect(home.isOn("heater")).toBe(false);
  });

  it("waits out an emergency stop", async () => {
    const home = await homeWith();
    await home.hold(10, 1);
    home.setState("heater", { status: "stopped", values: { on: 0 }, changedBy: { type: "stop" } });
    await home.hold(10, 20);
    expect(await home.rule()).toMatchObject({ status: "failing", problem: "An emergency stop holds heater" });
    home.report("heater", 0, { type: "stop" });
    expect(await statesAt(home, 10)).toEqual([true]);
  });

  it.each([disableRule, deleteRule])("switches its output off for good on $name", async (definition) => {
    const home = await homeWith({ minOnSeconds: 600 });
    await home.hold(10, 1);
    await home.callsAt(HOUSE).call(definition as typeof deleteRule, { name: "rule" }, home.as("ada"));
    await home.boot(HOUSE);
    expect(await statesAt(home, 10)).toEqual([false]);
  });
});
