import { type DeviceSettings, deleteDevice, updateDevice } from "@pi-controller/devices/contract";
import { clearStop, stopPins } from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import {
  deleteRule,
  disableRule,
  enableRule,
  type RuleInput,
  updateRule,
} from "@pi-controller/rules/contract";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

const COLD = 10;
const WARM = 30;
const basic = {
  sensor: "air",
  output: "heater",
  target: 20,
  hysteresis: 2,
  minOnSeconds: 0,
  minOffSeconds: 0,
};

interface Options {
  readonly heater?: Partial<DeviceSettings>;
  readonly thermostat?: Partial<RuleInput["thermostat"]>;
  readonly onStale?: RuleInput["onStale"];
}

async function homeAt(temperature: number, { heater, onStale, thermostat }: Options = {}): Promise<Home> {
  const home = await Home.start();
  home.setTemperature(temperature);
  await home.add("heater", { kind: "switch", gpio: 17, ...heater });
  await home.add("air", { kind: "sensor", chip: "bme280", intervalSeconds: 2 });
  await home.addRule("frost", { thermostat: { ...basic, ...thermostat }, onStale }, "bea");
  await home.run(10);
  return home;
}

const isOn = (home: Home) => home.pins().level(17) === "high";

async function isOnAt(home: Home, temperature: number | "unplugged", seconds = 2): Promise<boolean> {
  home.setTemperature(temperature);
  await home.run(seconds * 1_000);
  return isOn(home);
}

/** How many whole seconds it takes until the heater switches. */
async function secondsToSwitch(home: Home): Promise<number> {
  const before = isOn(home);
  let seconds = 0;
  for (; isOn(home) === before && seconds < 300; seconds++) await home.run(1_000);
  return seconds;
}

describe("a thermostat", () => {
  it("heats from the bottom of its band to the top, and is recorded as the cause", async () => {
    const home = await homeAt(19.1);
    const states: boolean[] = [];
    for (const reading of [19.1, 19, 20.9, 21, 19.1, 18]) states.push(await isOnAt(home, reading));
    expect(states).toEqual([false, true, true, false, false, true]);
    expect(await home.state("heater")).toMatchObject({
      changedBy: { type: "rule", name: "frost" },
      reason: { source: "thermostat", text: "thermostat frost wants it on" },
    });
    expect(await home.rule("frost")).toMatchObject({
      activity: "Heating at 18 °C",
      lastFiredAt: expect.any(String),
    });
  });

  it("respects its minimum on and off times, however the clock jumps", async () => {
    const home = await homeAt(COLD, { thermostat: { minOnSeconds: 30, minOffSeconds: 90 } });
    home.setTemperature(WARM);
    home.machine().clockErrorMs = 1e11;
    expect(await secondsToSwitch(home)).toBe(30);
    home.setTemperature(COLD);
    home.machine().clockErrorMs = -home.clock.now();
    expect(await secondsToSwitch(home)).toBe(90);
  });

  it("reports that it is waiting for a minimum time", async () => {
    const home = await homeAt(COLD, { thermostat: { minOnSeconds: 600 } });
    await isOnAt(home, WARM);
    expect((await home.rule("frost")).activity).toBe(
      "Heating at 30 °C; its minimum on time ends in 10 minutes",
    );
    expect((await home.state("heater")).reason).toMatchObject({
      source: "shortest-time",
      overruled: { text: "thermostat frost wants it off", value: 0 },
    });
  });

  it("keeps its output and its minimum time when it or its output is edited", async () => {
    const home = await homeAt(COLD, { thermostat: { minOnSeconds: 30 } });
    const changes = home.recordSwitching();
    await home.run(10_000);
    await home.call(updateRule, { name: "frost", thermostat: { ...basic, minOnSeconds: 30, target: 5 } });
    await home.call(updateDevice, { name: "heater", maxOnSeconds: 3_600 });
    expect([await secondsToSwitch(home), changes]).toEqual([20, ["heater 0"]]);
  });

  it("switches off during its minimum on time when its sensor is lost", async () => {
    const home = await homeAt(COLD, { thermostat: { minOnSeconds: 600, minOffSeconds: 60 } });
    home.setTemperature("unplugged");
    expect(await secondsToSwitch(home)).toBeLessThan(20);
    home.setTemperature(COLD);
    expect(await secondsToSwitch(home)).toBe(60);
  });

  it.each([
    ["on", WARM],
    ["keep", COLD],
  ] as const)("is on without a sensor if onStale is %s", async (onStale, temperature) => {
    expect(await isOnAt(await homeAt(temperature, { onStale }), "unplugged", 20)).toBe(true);
  });

  it("stays off for its minimum off time after the heater's maximum on time", async () => {
    const home = await homeAt(COLD, { heater: { maxOnSeconds: 10 }, thermostat: { minOffSeconds: 5 } });
    expect([await secondsToSwitch(home), await secondsToSwitch(home)]).toEqual([10, 5]);
  });

  it("resumes after an emergency stop, and says so beforehand", async () => {
    const home = await homeAt(COLD);
    await home.call(stopPins, { id: nodeIdOf(0) });
    expect(await isOnAt(home, COLD, 20)).toBe(false);
    expect((await home.rule("frost")).problem).toBe("heater is blocked by an emergency stop");
    expect((await home.state("heater")).reason).toMatchObject({ source: "stop", overruled: { value: 1 } });
    await home.call(clearStop, { id: nodeIdOf(0) });
    expect(await isOnAt(home, COLD)).toBe(true);
  });

  it("controls an output that was deleted and added again", async () => {
    const home = await homeAt(COLD);
    await home.call(deleteDevice, { name: "heater" });
    await home.add("heater", { kind: "switch", gpio: 17 });
    expect(isOn(home)).toBe(true);
  });

  it("writes nothing to the card as it switches", async () => {
    const home = await homeAt(WARM, { heater: { afterRestart: "last" } });
    const { writes } = home.machine().statesFile;
    for (const temperature of [COLD, WARM, COLD]) await isOnAt(home, temperature);
    expect([isOn(home), home.machine().statesFile.writes]).toEqual([true, writes]);
  });

  it.each([disableRule, deleteRule])("switches its output off permanently on $name", async (definition) => {
    const home = await homeAt(COLD, { heater: { afterRestart: "last" }, thermostat: { minOnSeconds: 600 } });
    await home.call(definition as typeof deleteRule, { name: "frost" });
    expect(isOn(home)).toBe(false);
    await home.crash();
    expect(await isOnAt(home, COLD)).toBe(false);
  });
});

describe("a command for a thermostat's output", () => {
  const thermostat = { overrideSeconds: 120 };

  it("lasts for the override time", async () => {
    const home = await homeAt(WARM, { thermostat });
    const { reason } = await home.set("heater", "on");
    expect(reason).toMatchObject({
      text: "set by ada",
      overruled: { text: "thermostat frost wants it off" },
    });
    expect((await home.rule("frost")).activity).toBe("Overridden for another 2 minutes");
    expect(await secondsToSwitch(home)).toBe(120);
  });

  it("overrides the thermostat even if it did not change the value", async () => {
    const home = await homeAt(WARM, { thermostat });
    await home.set("heater", "off");
    home.setTemperature(COLD);
    expect(await secondsToSwitch(home)).toBe(120);
  });

  it("expires as usual if a rule gave it during an emergency stop", async () => {
    const home = await homeAt(COLD, { thermostat });
    await home.call(stopPins, { id: nodeIdOf(0) });
    const refused = home.directory().operate("heater", { value: "off" }, { type: "rule", name: "window" });
    await expect(home.finish(refused)).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    await home.call(clearStop, { id: nodeIdOf(0) });
    expect(await secondsToSwitch(home)).toBe(120);
  });

  it("reaches the pin even if the override time is zero", async () => {
    const home = await homeAt(WARM, { thermostat: { overrideSeconds: 0, minOnSeconds: 5 } });
    await home.set("heater", "on");
    expect([isOn(home), await secondsToSwitch(home)]).toEqual([true, 5]);
  });

  it("to switch on ends when the sensor is lost", async () => {
    const home = await homeAt(WARM, { thermostat });
    await home.set("heater", "on");
    expect(await isOnAt(home, "unplugged", 20)).toBe(false);
  });

  it("to switch off outlasts a loss of the sensor", async () => {
    const home = await homeAt(COLD, { thermostat });
    await home.set("heater", "off");
    await isOnAt(home, "unplugged", 20);
    expect(await isOnAt(home, COLD, 10)).toBe(false);
  });

  it("heats for the override time while the sensor is lost", async () => {
    const home = await homeAt(COLD, { thermostat });
    await isOnAt(home, "unplugged", 20);
    await home.set("heater", "on");
    expect(await secondsToSwitch(home)).toBe(120);
  });
});

describe.each([
  ["before", ["other", "frost"]],
  ["after", ["frost", "other"]],
])("a rule that was saved %s the thermostat of its output", (_when, names) => {
  const fahrenheit = { name: "air", calibration: { temperature: { scale: 1.8, offset: 32, unit: "°F" } } };

  /** The rule switches the heater off below 15 °C. */
  async function homeWithBoth(
    temperature: number,
    onStale: Record<"frost" | "other", RuleInput["onStale"]>,
    staleAfterSeconds?: number,
  ): Promise<Home> {
    const home = await Home.start();
    home.setTemperature(temperature);
    await home.add("heater", { kind: "switch", gpio: 17 });
    await home.add("air", { kind: "sensor", chip: "bme280", intervalSeconds: 2 });
    const other: Omit<RuleInput, "name"> = {
      when: { type: "reading", device: "air", below: 15 },
      actions: [{ type: "set", device: "heater", value: "off" }],
      onStale: onStale.other,
      staleAfterSeconds,
    };
    for (const name of names)
      await home.addRule(name, name === "other" ? other : { thermostat: basic, onStale: onStale.frost });
    await home.run(2_000);
    return home;
  }

  it("keeps its off when both resume together", async () => {
    const home = await homeWithBoth(COLD, { frost: "off", other: "off" });
    home.removeAsStolen("ada");
    home.restoreUser("ada");
    expect(await isOnAt(home, COLD)).toBe(false);
  });

  it.each([
    ["off", "on", 10],
    ["off", "on", undefined],
    ["off", "on", 20],
    ["on", "off", 10],
    ["on", "off", undefined],
    ["on", "off", 20],
  ] as const)(
    "leaves it off with onStale %s for the thermostat, and %s after %s s for the rule",
    async (frost, other, seconds) => {
      const home = await homeWithBoth(WARM, { frost, other }, seconds);
      expect(await isOnAt(home, "unplugged", 30)).toBe(false);
    },
  );

  it("does not switch on by onStale when a new unit suspends both", async () => {
    const home = await homeWithBoth(WARM, { frost: "off", other: "on" });
    await home.call(updateDevice, fahrenheit);
    expect(await isOnAt(home, WARM)).toBe(false);
  });

  it("does not switch on by onStale when the sensor of the suspended thermostat is deleted", async () => {
    const home = await homeWithBoth(WARM, { frost: "off", other: "on" });
    await home.call(updateDevice, fahrenheit);
    await home.run(2_000);
    await home.call(enableRule, { name: "other" });
    const changes = home.recordSwitching();
    await home.call(deleteDevice, { name: "air" });
    await home.run(40_000);
    expect(changes).toEqual([]);
  });

  it("keeps an output off by onStale that is deleted and added again", async () => {
    const home = await homeWithBoth(WARM, { frost: "on", other: "off" });
    await isOnAt(home, "unplugged", 30);
    await home.call(deleteDevice, { name: "heater" });
    await home.add("heater", { kind: "switch", gpio: 17 });
    expect(await isOnAt(home, "unplugged")).toBe(false);
  });
});

describe("after a restart, a thermostat's output", () => {
  it("waits for the minimum off time, even in 1970", async () => {
    const home = await homeAt(COLD, { heater: { afterRestart: "last" }, thermostat: { minOffSeconds: 90 } });
    home.machine().clockErrorMs = -home.clock.now();
    await home.crash();
    expect([isOn(home), await secondsToSwitch(home)]).toEqual([false, 90]);
  });

  it.each(["on", "last"] as const)(
    "stays off with %s if the thermostat is suspended",
    async (afterRestart) => {
      const home = await homeAt(COLD, { heater: { afterRestart } });
      home.kill();
      home.removeAsStolen("bea");
      await home.begin();
      expect(await isOnAt(home, COLD, 60)).toBe(false);
      expect((await home.state("heater")).reason?.text).toBe(
        "thermostat frost wants it off (it is suspended)",
      );
    },
  );

  it("stays off if the thermostat was deleted just before a power cut", async () => {
    const home = await homeAt(COLD, { heater: { afterRestart: "last" } });
    await home.set("heater", "on");
    home.kill();
    home.machine().rulesFile.text = undefined;
    await home.begin();
    expect(isOn(home)).toBe(false);
  });
});
