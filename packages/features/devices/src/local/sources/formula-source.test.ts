import { HOUR_MS, MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import {
  createDevice,
  type DeviceSettings,
  deleteDevice,
  operating,
  reportValues,
  seeing,
  updateDevice,
} from "../../contract/index.ts";
import { DeviceMesh } from "../../testing/device-mesh.ts";

const PROBE: DeviceSettings = { kind: "sensor", source: "api", unit: "°C", staleAfterSeconds: 300 };
const NUMBER: DeviceSettings = { kind: "number", initial: 10 };
const METER: DeviceSettings = {
  kind: "sensor",
  source: "api",
  meter: "water",
  staleAfterSeconds: null,
  channels: { value: { type: "total", unit: "L" } },
};

function formula(text: string): DeviceSettings {
  return { kind: "sensor", formula: text };
}

function readingOf(home: DeviceMesh, name: string): number | undefined {
  return home.state(name).values["value"];
}

function valuesSeen(home: DeviceMesh, name: string): Set<number | undefined> {
  const seen = new Set<number | undefined>();
  home.directory().watch([name], (_name, { values }) => seen.add(values["value"]));
  return seen;
}

async function solarHome(): Promise<DeviceMesh> {
  const home = await DeviceMesh.start({ collector: PROBE, tank: PROBE, gain: formula("collector - tank") });
  await home.report("collector", 46.1);
  await home.report("tank", 40.1);
  return home;
}

describe("a formula sensor", () => {
  it("has no value from when an input is stale until it reports again", async () => {
    const home = await solarHome();
    await home.run(4 * MINUTE_MS);
    await home.report("collector", 50);
    await home.run(MINUTE_MS + 1);
    expect(home.state("gain")).toMatchObject({ status: "failed", problem: "Its input tank has no value" });
    await home.report("tank", 45);
    expect(readingOf(home, "gain")).toBe(5);
  });

  it("keeps working when an input is renamed", async () => {
    const home = await solarHome();
    await home.update("tank", { displayName: "Buffer", channels: { value: { displayName: "Top" } } });
    expect(readingOf(home, "gain")).toBe(6);
  });

  it("fails when an input is deleted", async () => {
    const home = await solarHome();
    await home.mesh.call(deleteDevice, { name: "tank" });
    await home.run();
    expect(home.state("gain").problem).toContain("there is no device named tank");
  });

  it("fails when its inputs no longer have one unit", async () => {
    const home = await solarHome();
    await home.update("tank", { unit: "°F" });
    await home.report("tank", 104);
    expect(home.state("gain").problem).toContain("tank has changed from °C to °F");
    await expect(home.update("gain", {})).rejects.toThrow("mixes °F with °C");
  });

  it("drops its old value when it is edited to read a sensor that has none", async () => {
    const home = await solarHome();
    await home.add("roof", PROBE);
    await home.update("gain", { formula: "roof - tank" });
    expect(readingOf(home, "gain")).toBeUndefined();
  });

  it("has no value while the node of an input is down", async () => {
    const home = await DeviceMesh.start({}, { nodes: 2 });
    await home.add("roof", { kind: "sensor", chip: "ds18b20", serial: "28-1" }, "b");
    await home.add("double", formula("roof * 2"));
    await home.run(1_000);
    expect(readingOf(home, "double")).toBe(30);
    home.mesh.crash("b");
    await home.run(101_000);
    expect(home.state("double").status).toBe("failed");
    await home.mesh.start("b");
    await home.run(MINUTE_MS);
    expect(readingOf(home, "double")).toBe(30);
  });

  it("never shows a result from half of a report", async () => {
    const home = await DeviceMesh.start({
      pipe: { kind: "sensor", source: "api", channels: { flow: {}, back: {} } },
      spread: formula("pipe.flow - pipe.back"),
    });
    const seen = valuesSeen(home, "spread");
    for (const flow of [30, 60])
      await home.mesh.call(reportValues, { name: "pipe", values: { flow, back: flow - 5 } });
    expect([...seen]).toEqual([undefined, 5]);
  });

  it("waits for the formulas that it reads", async () => {
    const home = await DeviceMesh.start({
      x: NUMBER,
      one: formula("x + 1"),
      two: formula("one + 1"),
      gap: formula("two - x"),
    });
    const seen = valuesSeen(home, "gap");
    await home.set("x", 50);
    expect([...seen]).toEqual([2]);
  });

  it("is binary if its formula is a comparison", async () => {
    const home = await DeviceMesh.start({ x: NUMBER, high: formula("x > 5") });
    expect(home.directory().get("high")?.channels).toMatchObject([{ type: "binary" }]);
  });

  it("refuses an edit that closes a cycle", async () => {
    const home = await DeviceMesh.start({ x: NUMBER, one: formula("x + 1"), two: formula("one + 1") });
    await expect(home.update("one", { formula: "x + two" })).rejects.toThrow(
      "formula: two depends on one, which makes a cycle (at character 5)",
    );
  });

  it("can replace a sensor that a script has fed", async () => {
    const home = await DeviceMesh.start({ x: NUMBER, fed: PROBE });
    await home.update("fed", { formula: "x * 2" });
    expect(readingOf(home, "fed")).toBe(20);
  });

  it("starts a meter's total for today again at midnight", async () => {
    const home = await DeviceMesh.start({ water: METER, used: formula("today(water)") });
    for (const litres of [1_000, 1_120]) await home.report("water", litres);
    expect(readingOf(home, "used")).toBe(120);
    await home.run(24 * HOUR_MS);
    expect(readingOf(home, "used")).toBe(0);
  });

  it("does not take a meter's restart for a change", async () => {
    const home = await DeviceMesh.start({ water: METER, used: formula("change(water, 1h)") });
    for (const litres of [1_000, 1_120, 0, 5]) await home.report("water", litres);
    expect(readingOf(home, "used")).toBe(125);
  });

  it("lets a rate fall to zero while its input stands still", async () => {
    const home = await DeviceMesh.start({ x: NUMBER, rise: formula("rate(x, 10m)") });
    await home.set("x", 12);
    expect(readingOf(home, "rise")).toBe(12);
    await home.run(11 * MINUTE_MS);
    expect(readingOf(home, "rise")).toBe(0);
  });

  it("remembers a day's window through a power cut", async () => {
    const home = await DeviceMesh.start({ x: NUMBER, peak: formula("highest(x, 24h)") });
    await home.set("x", 3);
    await home.run(2 * HOUR_MS);
    await home.crash(20 * HOUR_MS);
    expect(readingOf(home, "peak")).toBe(10);
    await home.run(3 * HOUR_MS);
    expect(readingOf(home, "peak")).toBe(3);
  });

  it("does not hide from a thermostat that one input has stopped reporting", async () => {
    const home = await DeviceMesh.start({
      fed: { ...PROBE, staleAfterSeconds: null },
      wired: { kind: "sensor", chip: "ds18b20", serial: "28-1" },
      mean: { ...formula("(fed + wired) / 2"), unit: "°C" },
      heater: { kind: "switch", virtual: true },
      room: { kind: "thermostat", sensor: "mean", output: "heater", target: 20 },
    });
    await home.report("fed", 15);
    await home.run(14 * MINUTE_MS);
    expect(home.state("heater").values).toEqual({ on: 1 });
    await home.run(3 * MINUTE_MS);
    expect(home.state("heater").values).toEqual({ on: 0 });
  });
});

describe("the unit of a formula sensor", () => {
  async function convertedHome(own: Partial<DeviceSettings> = {}): Promise<DeviceMesh> {
    const home = await DeviceMesh.start({ air: PROBE, smooth: { ...formula("average(air, 2s)"), ...own } });
    await home.update("air", { unit: "°F" });
    await home.report("air", 28);
    return home;
  }

  it("is that of its result by default", async () => {
    expect((await solarHome()).directory().get("gain")?.channels).toMatchObject([{ unit: "°C" }]);
  });

  it("follows a converted input only when the sensor is saved again", async () => {
    const home = await convertedHome();
    expect(home.state("smooth").status).toBe("failed");
    expect((await home.update("smooth", {})).channels).toMatchObject([{ unit: "°F" }]);
    expect(readingOf(home, "smooth")).toBe(28);
  });

  it("cannot be saved as the unit that its input no longer has", async () => {
    const home = await convertedHome({ unit: "°C" });
    await expect(home.update("smooth", { room: "Shed" })).rejects.toThrow("now gives °F");
  });

  it("has to be checked before the sensor can move to another node", async () => {
    const home = await DeviceMesh.start({ air: PROBE, frost: formula("air < 3") }, { nodes: 2 });
    await home.update("air", { unit: "°F" });
    await expect(home.update("frost", { node: home.id("b") })).rejects.toThrow("from °C to °F");
    await home.update("frost", { formula: "air < 37" });
    await home.update("frost", { node: home.id("b") });
    expect(home.directory().get("frost")?.node).toBe(home.id("b"));
  });

  it("is right again when the input is converted back", async () => {
    const home = await convertedHome();
    const seen = valuesSeen(home, "smooth");
    await home.update("air", { unit: "°C" });
    await home.report("air", -2);
    expect([...seen]).toEqual([undefined, -2]);
  });

  it("is checked against an input that was converted while its own node was down", async () => {
    const home = await DeviceMesh.start({}, { nodes: 2 });
    await home.add("air", PROBE, "b");
    await home.add("double", formula("air * 2"));
    home.mesh.crash("a");
    await home.mesh.call(updateDevice, { name: "air", unit: "°F" }, { at: "b" });
    await home.mesh.call(reportValues, { name: "air", values: { value: 28 } }, { at: "b" });
    await home.mesh.start("a");
    const seen = valuesSeen(home, "double");
    await home.run(MINUTE_MS);
    expect(home.state("double").problem).toContain("from °C to °F");
    expect([...seen]).toEqual([undefined]);
  });

  it("is checked against a channel that a function picks", async () => {
    const channels = { humidity: { unit: "%" }, temperature: { unit: "°C" } };
    const home = await DeviceMesh.start({
      air: { kind: "sensor", source: "api", channels },
      dew: formula("dewPoint(air)"),
    });
    await home.update("air", { channels: { ...channels, temperature: { unit: "°F" } } });
    expect(home.state("dew").problem).toContain("air.temperature has changed");
  });
});

describe.each([
  "change(weather.rain, 24h)",
  "change(weather.rain * 10, 24h) / 10",
  "change(weather.snow, 24h)",
  "today(weather)",
  "today(weather.snow)",
])("%s of a total without a meter", (text) => {
  it.each([
    ["counts the rises before and after a restart", [0, 3, 5, 0, 3], 8],
    ["does not count the return from a wrong zero", [900, 902, 0, 903], 3],
    ["takes back a spike", [900, 902, 5_000, 903], 3],
  ])("%s", async (_claim, readings, sum) => {
    const total = { type: "total", unit: "mm" } as const;
    const weather: DeviceSettings = {
      kind: "sensor",
      source: "api",
      channels: { wind: {}, rain: total, snow: total },
    };
    const home = await DeviceMesh.start({ weather, sum: formula(text) });
    for (const value of readings) {
      const values = { rain: 1, snow: 1, [text.includes("snow") ? "snow" : "rain"]: value };
      await home.mesh.call(reportValues, { name: "weather", values });
      await home.run(MINUTE_MS);
    }
    expect(readingOf(home, "sum")).toBe(sum);
  });
});

it("stops a thief's formula although its user is enabled again, until that user saves it", async () => {
  const home = await DeviceMesh.start({ x: NUMBER });
  await home.mesh.call(createDevice, { name: "copy", node: home.id(), ...formula("x") }, { user: "kim" });
  home.stolenUntilMs.set("kim", home.mesh.clock.now());
  await home.run(1_000);
  await home.crash();
  expect(home.state("copy").problem).toContain("stolen");
  await home.update("copy", {}, "kim");
  expect(readingOf(home, "copy")).toBe(10);
});

describe("a formula sensor whose author may no longer see an input", () => {
  async function suspendedHome(): Promise<DeviceMesh> {
    const home = await DeviceMesh.start({ x: NUMBER });
    await home.mesh.call(createDevice, { name: "copy", node: home.id(), ...formula("x") }, { user: "kim" });
    await home.update("copy", { room: "Hall" });
    home.userWithout(seeing("x"));
    await home.run();
    return home;
  }

  it("has no value, even after a restart", async () => {
    const home = await suspendedHome();
    expect(readingOf(home, "copy")).toBeUndefined();
    await home.crash();
    expect(home.state("copy").problem).toContain("Its author");
  });

  it("runs again when the right is back", async () => {
    const home = await suspendedHome();
    home.mesh.users.setRights("kim", () => true);
    await home.run();
    expect(readingOf(home, "copy")).toBe(10);
  });

  it("can be taken over only by a user who has the right", async () => {
    const home = await suspendedHome();
    await expect(home.update("copy", {}, "kim")).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
    await home.update("copy", {});
    expect(readingOf(home, "copy")).toBe(10);
  });
});

describe("the rights to a formula", () => {
  it.each(["tank * 1", "'tank'.wrong", "fallback(1, tank)", "absent + 1"])(
    "refuse %s alike if its author may not see the device",
    async (text) => {
      const home = await solarHome();
      const user = home.userWithout(seeing(text.includes("tank") ? "tank" : "absent"));
      await expect(
        home.mesh.call(createDevice, { name: "copy", node: home.id(), ...formula(text) }, { user }),
      ).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
    },
  );

  it("protect a rule from edits of the devices behind its formula sensor", async () => {
    const home = await solarHome();
    home.ruleUses.push({
      label: "the rule solar",
      inputs: ["gain"],
      outputs: ["pump"],
      rights: [operating("pump")],
    });
    await expect(
      home.update("tank", { calibration: { value: { offset: -50 } } }, home.userWithout(operating("pump"))),
    ).rejects.toThrow("affects the rule solar");
  });
});
