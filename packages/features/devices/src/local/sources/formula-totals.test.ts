import { DAY_MS, HOUR_MS, MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import type { DeviceSettings } from "../../contract/index.ts";
import { DeviceMesh } from "../../testing/device-mesh.ts";

const POWER: DeviceSettings = { kind: "sensor", source: "api", unit: "W", staleAfterSeconds: null };
const PUMP: DeviceSettings = { kind: "switch", virtual: true, afterRestart: "last" };

async function homeWith(formula: string, input = POWER, settings = {}) {
  const home = await DeviceMesh.start({ input, total: { kind: "sensor", formula, ...settings } });
  return { home, total: () => home.state("total").values["value"] };
}

async function runToMidnight(home: DeviceMesh): Promise<void> {
  await home.run(DAY_MS - (home.mesh.clock.now() % DAY_MS));
}

describe("energy()", () => {
  it("rises while a constant power is not reported again", async () => {
    const { home, total } = await homeWith("energy(input)");
    await home.report("input", 500);
    await home.run(2 * HOUR_MS);
    expect(total()).toBeCloseTo(1, 2);
  });

  it("counts a load that follows a quiet night only from when it begins", async () => {
    const { home, total } = await homeWith("energy(input)");
    await home.report("input", 0);
    await home.run(8 * HOUR_MS);
    await home.report("input", 2_000);
    await home.run(3 * MINUTE_MS);
    await home.report("input", 0);
    expect(total()).toBeCloseTo(0.1, 3);
  });

  it("counts nothing while its input is unknown, and goes on afterwards", async () => {
    const { home, total } = await homeWith("energy(input)", { ...POWER, staleAfterSeconds: 360 });
    await home.report("input", 1_000);
    await home.run(HOUR_MS);
    expect(total()).toBeUndefined();
    await home.report("input", 0);
    expect(total()).toBeCloseTo(0.1, 3);
  });

  it.each([
    ["energy(input)", 0],
    ["energy(-input)", 2],
  ])("%s is %d kWh after an hour at -2 kW", async (formula, expected) => {
    const { home, total } = await homeWith(formula, { ...POWER, unit: "kW" });
    await home.report("input", -2);
    await home.run(HOUR_MS);
    expect(total()).toBeCloseTo(expected, 2);
  });

  it("makes a meter in kWh", async () => {
    const { home } = await homeWith("energy(input)", POWER, { meter: "energy" });
    await runToMidnight(home);
    await home.report("input", 1_000);
    await home.run(HOUR_MS);
    expect(home.directory().get("total")?.channels).toMatchObject([{ type: "total", unit: "kWh" }]);
    expect(home.state("total")).toMatchObject({
      consumed: expect.closeTo(1, 2),
      today: expect.closeTo(1, 2),
    });
  });

  it("refuses a product that hides the unit kW", async () => {
    await expect(homeWith("energy(input * 0.5)", { ...POWER, unit: "kW" })).rejects.toThrow(
      "hides the unit kW",
    );
  });

  it("accepts a power in kW that is only compared", async () => {
    const { home, total } = await homeWith("energy(if(input > 0.1, 2000, 0))", { ...POWER, unit: "kW" });
    await home.report("input", 1);
    await home.run(HOUR_MS);
    expect(total()).toBeCloseTo(2, 1);
  });

  it("refuses an input that is not a power", async () => {
    await expect(homeWith("energy(input)", { ...POWER, unit: "kWh" })).rejects.toThrow(
      "needs a power in W or kW, not kWh",
    );
  });
});

it.each([
  ["L/min", "L", 120],
  ["A", "Ah", 2],
  ["", "", 2],
])("integral() turns %j into %j", async (inputUnit, unit, expected) => {
  const { home, total } = await homeWith("integral(input)", { ...POWER, unit: inputUnit || undefined });
  await home.report("input", 2);
  await home.run(HOUR_MS);
  expect([total(), home.directory().get("total")?.channels[0]?.unit]).toEqual([
    expect.closeTo(expected, 0),
    unit,
  ]);
});

describe("today(runtime())", () => {
  it("counts only the hours since midnight of a run that began before it", async () => {
    const { home, total } = await homeWith("today(runtime(input))", PUMP);
    await home.set("input", "on");
    await runToMidnight(home);
    await home.run(90 * MINUTE_MS);
    await home.set("input", "off");
    await home.run(HOUR_MS);
    expect(total()).toBeCloseTo(1.5, 2);
  });

  it("is zero after a node was off over midnight", async () => {
    const { home, total } = await homeWith("today(runtime(input))", PUMP);
    await runToMidnight(home);
    await home.set("input", "on", 3_600);
    await home.run(2 * HOUR_MS);
    await home.crash(DAY_MS);
    expect(total()).toBe(0);
  });
});

describe("a running total", () => {
  async function afterAnHour() {
    const { home, total } = await homeWith("runtime(input)", PUMP);
    await home.set("input", "on");
    await home.run(HOUR_MS);
    return { home, total };
  }

  it("loses at most five minutes in a power cut, and counts nothing for the outage", async () => {
    const { home, total } = await afterAnHour();
    await home.crash(HOUR_MS);
    expect(total()).toBeGreaterThanOrEqual(1 - 5.2 / 60);
    expect(total()).toBeLessThanOrEqual(1);
  });

  it("keeps its own sum when a total before it is removed from the formula", async () => {
    const { home, total } = await afterAnHour();
    await home.add("other", PUMP);
    await home.update("total", { formula: "runtime(input) + runtime(other)" });
    await home.update("total", { formula: "runtime(other)" });
    expect(total()).toBe(0);
  });

  it("is saved while the input of another total in its formula is lost", async () => {
    const { home, total } = await homeWith("runtime(input)", PUMP);
    await home.add("plug", { ...POWER, staleAfterSeconds: 60 });
    await home.update("total", { formula: "runtime(input) + runtime(plug)" });
    await home.set("input", "on");
    await home.run(4 * HOUR_MS);
    await home.crash();
    await home.report("plug", 0);
    expect(total()).toBeGreaterThan(3.8);
  });

  it("is not counted twice when it moves to another place in the formula", async () => {
    const { home, total } = await afterAnHour();
    for (const name of ["old", "new"]) await home.add(name, PUMP);
    await home.update("total", { formula: "runtime(old) + runtime(input)" });
    await home.update("total", { formula: "runtime(input) + runtime(new)" });
    expect(total()).toBeCloseTo(1, 1);
  });

  it("takes over no reading from an earlier formula if it is a daily one", async () => {
    const { home, total } = await homeWith("input * 1", POWER, { channels: { value: { type: "total" } } });
    await home.report("input", 1_234);
    await home.update("total", { formula: "today(runtime(input))", unset: ["channels"] });
    expect(total()).toBe(0);
  });

  it("starts at zero when its function is replaced", async () => {
    const { home, total } = await afterAnHour();
    await home.update("total", { formula: "integral(input)" });
    expect(total()).toBe(0);
  });

  it("writes nothing to the card while it stands still", async () => {
    const { home } = await homeWith("runtime(input)", PUMP);
    await runToMidnight(home);
    await home.run(HOUR_MS);
    const { writes } = home.machine().statesFile;
    await home.run(6 * HOUR_MS);
    expect(home.machine().statesFile.writes).toBe(writes);
  });
});
