import { type DeviceSettings, reportValues, updateDevice } from "@pi-controller/devices/contract";
import { MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

const water: DeviceSettings = { kind: "counter", gpio: 27, meter: "water", unit: "L" };

function setClock(home: Home, time: string): void {
  home.machine().clockErrorMs = Date.parse(time) - home.clock.now();
}

async function meterAt(time: string, settings = water): Promise<Home> {
  const home = await Home.start();
  home.timeZone = "Europe/Berlin";
  setClock(home, time);
  await home.add("meter", settings);
  return home;
}

async function pulse(home: Home, count: number, periodMs = 1_500): Promise<void> {
  for (let index = 0; index < count; index++) {
    home.pins().set(27, "low");
    await home.run(10);
    home.pins().set(27, null);
    await home.run(periodMs - 10);
  }
}

const today = async (home: Home) => (await home.state("meter")).today;

describe("a meter's daily total", () => {
  it("starts again at the midnight that ends a day of 25 hours, without a reading", async () => {
    const home = await meterAt("2026-10-25T23:58:00+01:00", { ...water, intervalSeconds: 3_600 });
    await pulse(home, 3);
    expect(await today(home)).toBe(3);
    await home.run(2 * MINUTE_MS);
    expect(await today(home)).toBe(0);
  });

  it("is also kept by a rain gauge, which is no meter", async () => {
    const home = await Home.start();
    await home.add("meter", { kind: "counter", gpio: 27, unit: "mm", unitsPerPulse: 0.25 });
    await pulse(home, 3);
    expect(await today(home)).toBe(0.75);
  });

  it("survives a restart and a set count", async () => {
    const home = await meterAt("2026-06-01T12:00:00+02:00");
    await pulse(home, 3);
    await home.end();
    await home.begin();
    await home.call(updateDevice, { name: "meter", startCount: 5_000 });
    await pulse(home, 2);
    expect(await today(home)).toBe(5);
  });

  it("is absent while the clock is not set, and then has what was counted since the start", async () => {
    const home = await meterAt("2026-06-01T12:00:00+02:00");
    await pulse(home, 3);
    await home.end();
    home.isClockSet = false;
    await home.begin();
    await pulse(home, 2);
    expect(await today(home)).toBeUndefined();
    setClock(home, "2026-06-02T08:00:00+02:00");
    home.isClockSet = true;
    await home.run(MINUTE_MS);
    expect(await today(home)).toBe(2);
  });
});

describe("a meter's rate", () => {
  const rate = async (home: Home) => (await home.state("meter")).values["rate"];

  it("stays above zero between slow and uneven pulses", async () => {
    const home = await meterAt("2026-06-01T12:00:00+02:00");
    for (const minutes of [5, 2, 5, 8]) {
      await pulse(home, 1, minutes * MINUTE_MS);
      expect(await rate(home)).toBeGreaterThan(0);
    }
  });

  it("is zero 16 minutes after a single pulse", async () => {
    const home = await meterAt("2026-06-01T12:00:00+02:00");
    await pulse(home, 1, 30 * MINUTE_MS);
    await pulse(home, 1, 16 * MINUTE_MS);
    expect(await rate(home)).toBe(0);
  });

  it("is a power in W for energy, which decays when the pulses stop", async () => {
    const home = await meterAt("2026-06-01T12:00:00+02:00", {
      ...water,
      meter: "energy",
      unit: "kWh",
      unitsPerPulse: 0.001,
    });
    await pulse(home, 3, MINUTE_MS);
    expect((await home.state("meter")).values["power"]).toBeCloseTo(60, 0);
    await home.run(MINUTE_MS);
    expect((await home.state("meter")).values["power"]).toBeCloseTo(31, -1);
  });
});

describe("a sensor that is a meter", () => {
  const solar: DeviceSettings = {
    kind: "sensor",
    source: "api",
    meter: "energy",
    channels: { energy: { unit: "kWh", type: "total" } },
  };

  async function report(home: Home, ...readings: number[]): Promise<void> {
    for (const energy of readings) {
      await home.call(reportValues, { name: "meter", values: { energy } });
      await home.run(10_000);
    }
  }

  it("books no jump for a glitch, a restart at zero or a replacement", async () => {
    const home = await meterAt("2026-06-01T12:00:00+02:00", solar);
    await report(home, 4_000, 4_001, 0, 4_002, 0, 1, 52_000, 52_001);
    expect(await home.state("meter")).toMatchObject({ today: 4, consumed: 4 });
  });

  it("remembers the reading before a glitch across a restart", async () => {
    const home = await meterAt("2026-06-01T12:00:00+02:00", solar);
    await report(home, 40, 41, 0);
    await home.end();
    await home.begin();
    await report(home, 42);
    expect(await today(home)).toBe(2);
  });

  it("books only today's share of what it counted during a failure across midnight", async () => {
    const home = await meterAt("2026-06-01T23:45:00+02:00", { ...solar, staleAfterSeconds: 60 });
    await report(home, 40);
    await home.run(20 * MINUTE_MS - 10_000);
    await report(home, 48);
    expect(await today(home)).toBeCloseTo(2, 1);
  });

  it("takes back a high reading across a restart, without lowering its consumption", async () => {
    const home = await meterAt("2026-06-01T12:00:00+02:00", solar);
    await report(home, 400, 410);
    await home.end();
    await home.begin();
    await report(home, 401, 402);
    expect(await home.state("meter")).toMatchObject({ today: 2, consumed: 10, excess: 8 });
  });

  it("books nothing for a new calibration", async () => {
    const home = await meterAt("2026-06-01T12:00:00+02:00", solar);
    await report(home, 400, 401);
    await home.call(updateDevice, { name: "meter", calibration: { energy: { offset: 5 } } });
    await report(home, 402);
    expect(await today(home)).toBe(2);
  });

  it("resumes its day after the clock was two years ahead", async () => {
    const home = await meterAt("2026-06-01T12:00:00+02:00", solar);
    await report(home, 400, 401);
    setClock(home, "2028-06-01T12:00:00+02:00");
    await report(home, 403);
    setClock(home, "2026-06-01T12:05:00+02:00");
    await report(home, 404);
    expect(await today(home)).toBe(4);
  });

  it("needs a total", async () => {
    const home = await Home.start();
    await expect(home.add("meter", { kind: "sensor", source: "api", meter: "water" })).rejects.toThrow(
      "type: total",
    );
  });
});
