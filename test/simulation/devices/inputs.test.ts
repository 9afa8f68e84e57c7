import {
  type DeviceSettings,
  type DeviceUpdate,
  deleteDevice,
  updateDevice,
} from "@pi-controller/devices/contract";
import { testScrape } from "@pi-controller/feature/testing";
import { listReservations } from "@pi-controller/pins/contract";
import { describe, expect, it } from "vitest";
import { Home, unplugged } from "./home.ts";

describe("a button", () => {
  it("registers one press when its wire is pulled to ground, however much it bounces", async () => {
    const home = await Home.start();
    expect((await home.add("bell", { kind: "button", gpio: 27 })).state.values).toEqual({ pressed: 0 });
    const seen: unknown[] = [];
    home.directory().watchLocal((_name, { values }) => seen.push(values));
    home.pins().bounce(27, 5);
    for (const level of ["low", null] as const) {
      home.pins().set(27, level);
      await home.run(100);
    }
    expect(seen).toEqual([{ pressed: 1 }, { pressed: 0 }]);
    await expect(home.set("bell", "on")).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
  });

  it("switches an output through a watcher without delay, even if the disk hangs", async () => {
    const home = await Home.start();
    await home.add("bell", { kind: "button", gpio: 27, pull: "down", debounceMs: 0 });
    await home.add("lamp", { kind: "switch", gpio: 17, afterRestart: "last" });
    const disk = Promise.withResolvers<void>();
    home.machine().statesFile.beforeWrite = () => disk.promise;
    home.directory().watchLocal((name, { values }) => {
      if (name === "bell")
        void home.directory().operate("lamp", { value: values["pressed"] ?? 0 }, { type: "rule" });
    });
    for (const level of ["high", "low", "high"] as const) {
      home.pins().set(27, level);
      await home.run(0);
      expect(home.pins().level(17)).toBe(level);
    }
    disk.resolve();
  });
});

describe("a contact", () => {
  async function closedDoor(): Promise<Home> {
    const home = await Home.start();
    await home.add("door", { kind: "contact", gpio: 27 });
    home.pins().set(27, "low");
    await home.run(60_000);
    return home;
  }

  it("keeps the time of its last change when it is edited", async () => {
    const home = await closedDoor();
    const before = await home.state("door");
    await home.call(updateDevice, { name: "door", debounceMs: 100 });
    expect(await home.state("door")).toEqual({ ...before, changedAt: expect.any(String) });
  });

  it("reports no time of change after a restart", async () => {
    const home = await closedDoor();
    await home.crash();
    expect(await home.state("door")).toEqual({ status: "ok", values: { closed: expect.any(Number) } });
  });
});

describe("a counter", () => {
  const meter: DeviceSettings = { kind: "counter", gpio: 27, unit: "L", unitsPerPulse: 0.1, startCount: 100 };

  async function pulse(home: Home, count: number, periodMs: number): Promise<void> {
    for (let index = 0; index < count; index++) {
      home.pins().set(27, "low");
      await home.run(10);
      home.pins().set(27, null);
      await home.run(periodMs - 10);
    }
  }

  it.each([
    [100, 300, 60],
    [30_000, 4, 0.2],
  ])("measures a pulse every %d ms, and notices when they end", async (periodMs, count, rate) => {
    const home = await Home.start();
    await home.add("water", meter);
    await pulse(home, count, periodMs);
    expect((await home.state("water")).values["rate"]).toBeCloseTo(rate, 1);
    await home.run(2 * periodMs + 20_000);
    expect((await home.state("water")).values).toEqual({ count: 100 + count / 10, rate: 0 });
  });

  it.each<[string, Omit<DeviceUpdate, "name">, string]>([
    ["keeps the spelling of its unit when all settings are sent again", { ...meter, room: "Cellar" }, "l"],
    ["takes another spelling of its unit when only that is sent", { unit: "L" }, "L"],
  ])("%s", async (_what, change, unit) => {
    const home = await Home.start();
    await home.add("water", { ...meter, unit: "l" });
    expect((await home.call(updateDevice, { name: "water", ...change })).channels[0]?.unit).toBe(unit);
  });

  it("counts the edges that the kernel dropped", async () => {
    const home = await Home.start();
    await home.add("water", { kind: "counter", gpio: 27, debounceMs: 0 });
    home.pins().loseEdges(27, 2);
    await pulse(home, 5, 100);
    await home.run(1_000);
    expect((await home.state("water")).values["count"]).toBe(5);
  });

  it.each([{ startCount: 500 }, { unitsPerPulse: 0.2 }])(
    "is briefly unknown after %o, so that the jump is not mistaken for pulses",
    async (change) => {
      const home = await Home.start();
      await home.add("water", meter);
      const seen: string[] = [];
      home.directory().watchLocal((_name, { status }) => seen.push(status));
      await home.call(updateDevice, { name: "water", ...change });
      expect(seen).toEqual(["unknown", "ok"]);
    },
  );

  it.each<[string, Omit<DeviceUpdate, "name">, number]>([
    ["is set by its start count, even if that is the same", { startCount: 100 }, 100],
    ["is kept when all settings are sent again", { ...meter, room: "Cellar" }, 102],
    ["is kept when its start count is removed", { unset: ["startCount"] }, 102],
    ["is kept when the units per pulse change", { unitsPerPulse: 0.3 }, 102],
    ["is kept in another spelling of its unit", { unit: "l", unitsPerPulse: 0.3 }, 102],
    ["is kept on another pin", { gpio: 22 }, 102],
    ["is converted to another unit", { unit: "m³", unitsPerPulse: 0.0001 }, 0.102],
  ])("has a total that %s", async (_what, change, total) => {
    const home = await Home.start();
    await home.add("water", meter);
    await pulse(home, 20, 100);
    await home.call(updateDevice, { name: "water", ...change });
    await home.end();
    await home.begin();
    expect((await home.state("water")).values["count"]).toBeCloseTo(total, 9);
  });

  it.each<[string, Omit<DeviceUpdate, "name">, number]>([
    ["starts again when it is set higher", { startCount: 5_000 }, 0],
    ["starts again when it is set to its start count", { startCount: 100 }, 0],
    ["starts again in another unit", { unit: "m³" }, 0],
    ["continues when its start count is removed", { unset: ["startCount"] }, 2],
    ["continues when it becomes a water meter", { meter: "water" }, 2],
  ])("has a consumption that %s", async (_what, change, consumed) => {
    const home = await Home.start();
    await home.add("water", meter);
    await pulse(home, 20, 100);
    await home.call(updateDevice, { name: "water", ...change });
    await home.end();
    await home.begin();
    expect((await home.state("water")).consumed).toBe(consumed);
  });

  it("refuses a unit that does not fit what it meters", async () => {
    const home = await Home.start();
    await expect(home.add("mains", { ...meter, meter: "energy" })).rejects.toThrow("unit");
  });

  it("keeps its total across restarts with rare writes, until it gets a new start count", async () => {
    const home = await Home.start();
    await home.add("water", meter);
    await pulse(home, 40, 10_000);
    expect(home.machine().statesFile.writes).toBe(1);
    await home.end();
    await home.begin();
    expect((await home.state("water")).values["count"]).toBe(104);
    await pulse(home, 10, 100);
    await home.run(300_000);
    await home.crash();
    expect((await home.state("water")).values["count"]).toBe(105);
    await home.call(updateDevice, { name: "water", startCount: 7 });
    await home.crash();
    expect((await home.state("water")).values["count"]).toBe(7);
  });
});

describe("a sensor", () => {
  const probe = (serial: string): DeviceSettings => ({ kind: "sensor", chip: "ds18b20", serial, gpio: 4 });

  it("is calibrated, has no value while it fails, and reports each outage once", async () => {
    const home = await Home.start();
    const calibration = { temperature: { scale: 1.8, offset: 32, unit: "°F" } };
    const { channels } = await home.add("soil", { ...probe("a"), calibration, intervalSeconds: 5 });
    expect(channels).toMatchObject([{ unit: "°F" }]);
    const samples = async () =>
      (await home.feature().metrics?.(testScrape("a")))?.map(({ name, samples: [first] }) => [
        name,
        first?.value,
      ]);
    expect(await samples()).toContainEqual(["picontroller_device_value", 68]);
    for (const reader of [unplugged, async () => ({ temperature: Number.NaN }), async () => ({})]) {
      home.readers.set("a", reader);
      await home.run(10_000);
      expect(await home.state("soil")).toMatchObject({ status: "failed" });
      expect(await samples()).toEqual([["picontroller_device_up", 0]]);
    }
    home.readers.delete("a");
    await home.run(5_100);
    expect((await home.state("soil")).values).toEqual({ temperature: 68 });
    expect(home.eventsOf("failed")).toEqual([{ name: "soil", problem: "Check its wires" }]);
    expect(home.eventsOf("recovered")).toEqual([{ name: "soil" }]);
  });

  it("is reported only once while it flaps, until it has been stable for a while", async () => {
    const home = await Home.start();
    await home.add("air", { kind: "sensor", chip: "bme280", intervalSeconds: 2 });
    const warnings: boolean[] = [];
    for (let outage = 0; outage < 7; outage++) {
      home.setTemperature("unplugged");
      await home.run(4_000);
      home.setTemperature(20);
      await home.run(20_000);
      warnings.push((await home.state("air")).warning !== undefined);
    }
    expect(warnings).toEqual([false, false, false, false, true, true, true]);
    expect(home.eventsOf("unreliable")).toEqual([{ name: "air", problem: "Check its wires" }]);
    await home.run(600_000);
    expect((await home.state("air")).warning).toBeUndefined();
  });

  it("is not delayed by another one that hangs", async () => {
    const home = await Home.start();
    home.readers.set("stuck", () => new Promise(() => {}));
    await home.add("stuck", probe("stuck"));
    await home.add("soil", { ...probe("a"), intervalSeconds: 2 });
    const names: string[] = [];
    home.directory().watchLocal((name) => names.push(name));
    await home.run(20_000);
    expect(names).toEqual(Array.from({ length: 10 }, () => "soil"));
    await home.run(11_000);
    expect((await home.state("stuck")).problem).toContain("did not answer");
  });

  it("is unbound when it is deleted, but not when the peer stops, which would delay outputs", async () => {
    const home = await Home.start();
    await home.add("soil", probe("a"));
    await home.add("pond", probe("b"));
    await home.call(deleteDevice, { name: "soil" });
    await home.end();
    expect(home.unbound).toEqual(["a"]);
  });

  it("stays bound during an edit, unless it becomes another sensor", async () => {
    const home = await Home.start();
    await home.add("soil", probe("a"));
    await home.call(updateDevice, { name: "soil", intervalSeconds: 5 });
    await home.call(updateDevice, { name: "soil", calibration: { temperature: { offset: 1 } } });
    expect(home.unbound).toEqual([]);
    await home.call(updateDevice, { name: "soil", serial: "b" });
    await home.call(deleteDevice, { name: "soil" });
    expect(home.unbound).toEqual(["a", "b"]);
  });

  it("reserves its bus address, and shares neither its id nor its data pin with other kinds", async () => {
    const home = await Home.start();
    await home.add("air", { kind: "sensor", chip: "bme280" });
    expect((await home.call(listReservations, {})).items).toMatchObject([
      { resource: "i2c-1:0x76", name: "air" },
    ]);
    await home.add("soil", probe("a"));
    await expect(home.add("twin", probe("a"))).rejects.toThrow("used by the device soil");
    await expect(home.add("lamp", { kind: "switch", gpio: 4 })).rejects.toThrow("used by the device soil");
  });
});

it.each<[DeviceSettings, string]>([
  [{ kind: "switch" }, "gpio"],
  [{ kind: "switch", gpio: 60 }, "gpio"],
  [{ kind: "switch", gpio: 2 }, "gpio"],
  [{ kind: "switch", gpio: 17, pull: "up" }, "pull"],
  [{ kind: "switch", gpio: 17, pulseMs: 500, afterRestart: "on" }, "afterRestart"],
  [{ kind: "servo", gpio: 18, minPulseMicroseconds: 2_200 }, "maxPulseMicroseconds"],
  [{ kind: "sensor" }, "chip"],
  [{ kind: "sensor", chip: "bme280", intervalSeconds: 1 }, "intervalSeconds"],
  [{ kind: "sensor", chip: "bme280", calibration: { heat: {} } }, "calibration.heat"],
])("rejects %o, naming %s", async (settings, field) => {
  const home = await Home.start();
  await expect(home.add("wrong", settings)).rejects.toMatchObject({ details: { fields: [{ field }] } });
  expect(await home.names()).toEqual([]);
});
