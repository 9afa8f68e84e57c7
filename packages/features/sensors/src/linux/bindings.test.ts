import { expect, it, vi } from "vitest";
import { resolveSensor } from "../chips/describe.ts";
import { Bindings } from "./bindings.ts";

it("loads a DHT22's overlay only on a pin that nobody has reserved", async () => {
  const header = [
    { gpio: 17, reservation: "pump" },
    { gpio: 27, reservation: null },
  ];
  const root = {
    bindI2cSensor: vi.fn(async () => {}),
    unbindI2cSensor: vi.fn(async () => {}),
    loadSensorOverlay: vi.fn(async () => {}),
    removeSensorOverlay: vi.fn(async () => {}),
  };
  const pins = { describe: async () => ({ header, i2cBuses: [] }), scan: async () => [] };
  const bindings = new Bindings({ root, pins: async () => pins });
  const bind = (gpio: number) => bindings.bind(resolveSensor({ chip: "dht22", gpio }));
  await expect(bind(17)).rejects.toThrow("GPIO17, which is reserved");
  await bind(27);
  expect(root.loadSensorOverlay.mock.calls).toEqual([[{ name: "dht11", gpio: 27 }]]);
});
