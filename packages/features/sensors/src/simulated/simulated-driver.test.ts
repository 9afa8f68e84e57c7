import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Clock, silentLogger, systemClock } from "@pi-controller/runtime";
import { afterAll, beforeEach, expect, it } from "vitest";
import { chipRows } from "../chips/table.ts";
import { NodeSensors } from "../node-sensors.ts";
import { describeSensorsContract } from "../testing/sensors-contract.ts";
import { simulatedDriver } from "./simulated-driver.ts";

const directory = mkdtempSync(join(tmpdir(), "simulated-sensors-"));
const file = join(directory, "simulated-sensors");
const signal = new AbortController().signal;
const serial = "28-0316a279b1ff";
beforeEach(() => rmSync(file, { force: true }));
afterAll(() => rmSync(directory, { recursive: true }));

function createSensors(clock: Clock = systemClock()): NodeSensors {
  return new NodeSensors(simulatedDriver(clock, file), silentLogger);
}

describeSensorsContract("simulated", () => {
  const lines = new Map<string, string>();
  function set(location: string, state: string): void {
    lines.set(location, `${location} ${state}\n`);
    writeFileSync(file, [...lines.values()].join(""));
  }
  return {
    sensors: createSensors(),
    bmp280: { chip: "bmp280", bus: 1, address: 0x77 },
    ds18b20: { chip: "ds18b20", serial },
    plugBmp280: (isPlugged) =>
      set("i2c-1:0x77", isPlugged ? "temperature=25.08 pressure=1006.53" : "unplugged"),
    setDs18b20: (celsius) => set(serial, celsius === undefined ? "unplugged" : `temperature=${celsius}`),
  };
});

it.each(chipRows)("reads a $id all day, with values that change slowly", async ({ connection, id }) => {
  let nowMs = 0;
  const place = { i2c: {}, spi: {}, gpio: { gpio: 4 }, "1-wire": { serial } }[connection];
  const sensor = await createSensors({ ...systemClock(), now: () => nowMs }).open({ chip: id, ...place });
  const first = async () => Object.values(await sensor.read(signal))[0] ?? Number.NaN;
  const seen = new Set<number>();
  for (let hour = 0; hour < 24; hour++) {
    nowMs = hour * 3_600_000;
    const before = await first();
    nowMs += 1_000;
    expect(Math.abs((await first()) / before - 1)).toBeLessThan(0.01);
    seen.add(before);
  }
  expect(seen.size).toBeGreaterThan(12);
});

it("prefers a line for the location over one for the chip, however it is spelled", async () => {
  const sensor = await createSensors().open({ chip: "dht22", gpio: 17 });
  writeFileSync(file, "\uFEFFGPIO17  Temperature = -3.5 # frost\r\ndht22 unplugged\r\n");
  expect(await sensor.read(signal)).toMatchObject({ temperature: -3.5 });
});

it.each(["temperature=1,5", "temprature=1", "gone"])("reports the mistake in '%s'", async (word) => {
  const sensor = await createSensors().open({ chip: "bme280" });
  writeFileSync(file, `bme280 ${word}`);
  await expect(sensor.read(signal)).rejects.toThrow("in simulated-sensors");
});
