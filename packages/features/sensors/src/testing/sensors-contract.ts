import type { SensorSource } from "@pi-controller/device-model";
import type { CallContext } from "@pi-controller/procedures";
import { describe, expect, it, onTestFinished } from "vitest";
import type { NodeSensors } from "../node-sensors.ts";

/** An adapter, with a BMP280 and a DS18B20 that the suite can plug in and out. */
export interface SensorsRig {
  readonly sensors: NodeSensors;
  readonly bmp280: SensorSource & { readonly bus: number; readonly address: number };
  readonly ds18b20: SensorSource & { readonly serial: string };
  /** Makes the BMP280 report the data sheet's example of 25.08 °C and 1006.53 hPa, or unplugs it. */
  plugBmp280(isPlugged: boolean): void;
  /** @param celsius undefined unplugs it */
  setDs18b20(celsius: number | undefined): void;
}

const signal = new AbortController().signal;
const RECOVERY = { timeout: 15_000, interval: 200 };
const NO_ANSWER = { code: "UNAVAILABLE", message: expect.stringContaining("is not responding") };

export function describeSensorsContract(name: string, createRig: () => SensorsRig): void {
  async function open(chip: "bmp280" | "ds18b20") {
    const rig = createRig();
    rig.plugBmp280(true);
    rig.setDs18b20(-10.125);
    const sensor = await rig.sensors.open(rig[chip]);
    onTestFinished(async () => {
      await sensor.close();
      await rig.sensors.stop();
    });
    return { rig, sensor, read: () => sensor.read(signal) };
  }

  describe(`${name} sensors`, () => {
    it("read every channel in the unit that they describe", async () => {
      const { read, rig } = await open("bmp280");
      const { channels } = await rig.sensors.describe(rig.bmp280);
      expect(channels.map(({ name, unit }) => `${name} ${unit}`)).toEqual(["temperature °C", "pressure hPa"]);
      expect(await read()).toEqual({
        temperature: expect.closeTo(25.08, 2),
        pressure: expect.closeTo(1_006.53, 1),
      });
    });

    it("fail while a sensor is unplugged, and recover automatically", async () => {
      const { read, rig } = await open("bmp280");
      for (let round = 0; round < 2; round++) {
        rig.plugBmp280(false);
        await expect(read()).rejects.toMatchObject(NO_ANSWER);
        rig.plugBmp280(true);
        await expect.poll(read, RECOVERY).toHaveProperty("temperature");
      }
    });

    it("read a 1-Wire thermometer below zero, and detect its removal", async () => {
      const { read, rig } = await open("ds18b20");
      expect(await read()).toEqual({ temperature: -10.125 });
      rig.setDs18b20(undefined);
      await expect(read()).rejects.toMatchObject(NO_ANSWER);
    });

    it("reject a value outside the chip's range", async () => {
      const { read, rig } = await open("ds18b20");
      rig.setDs18b20(127.5);
      await expect(read()).rejects.toThrow("impossible temperature of 127.5 °C");
    });

    it("cancel an aborted read, and reject reads after closing", async () => {
      const { read, sensor } = await open("ds18b20");
      const controller = new AbortController();
      const reading = sensor.read(controller.signal);
      controller.abort(new Error("Too late"));
      await expect(reading).rejects.toThrow("Too late");
      await sensor.close();
      await expect(read()).rejects.toThrow("is closed");
    });

    it("find sensors, suggest their chips, and report which are in use", async () => {
      const { read, rig, sensor } = await open("bmp280");
      const { address, bus } = rig.bmp280;
      const scan = async () => (await rig.sensors.scan(undefined, {} as CallContext)).items;
      const atAddress = async () =>
        (await scan()).filter(({ source }) => source?.bus === bus && source.address === address);
      await read();
      expect(await atAddress()).toMatchObject([{ inUse: true }]);
      await sensor.close();
      expect(await atAddress()).toMatchObject([{ chips: expect.arrayContaining(["bmp280"]), inUse: false }]);
      expect((await scan()).find(({ location }) => location === rig.ds18b20.serial)).toMatchObject({
        source: rig.ds18b20,
      });
      rig.plugBmp280(false);
      expect(await atAddress()).toEqual([]);
    });
  });
}
