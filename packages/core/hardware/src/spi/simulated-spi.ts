import { MeshError } from "@pi-controller/schema";
import { deviceQueue } from "../device-queue.ts";
import { setOrDelete } from "../simulated/faults.ts";
import { checkWholeWords, noSuchDevice, type SpiDriver } from "./spi-driver.ts";

export interface SimulatedSpiDevice {
  /** One transfer, which returns as many bytes as it receives. `selected` is true if chip select was just asserted. */
  exchange(bytes: readonly number[], selected: boolean): readonly number[];
}

export interface SimulatedSpiOptions {
  /** Devices by bus and chip select, such as `0.0`. */
  readonly devices: ReadonlyMap<string, SimulatedSpiDevice>;
}

/** Lets tests and demos manipulate the simulated devices directly. */
export interface SimulatedSpiControl {
  /** Makes every transaction with the device fail with this reason; null clears the fault. */
  fail(device: string, reason: string | null): void;
}

export function simulatedSpi(
  options: SimulatedSpiOptions,
): SpiDriver & { readonly control: SimulatedSpiControl } {
  const devices = new Map(options.devices);
  const queues = new Map([...devices.keys()].map((name) => [name, deviceQueue()]));
  const failing = new Map<string, string>();

  return {
    control: { fail: (device, reason) => setOrDelete(failing, device, reason) },
    devices: () => [...devices.keys()],

    async transact(device, settings, transfers) {
      const found = devices.get(device);
      const queue = queues.get(device);
      if (found === undefined || queue === undefined) throw noSuchDevice(device);
      checkWholeWords(settings, transfers);
      return queue.run(async () => {
        const reason = failing.get(device);
        if (reason !== undefined)
          throw new MeshError("UNAVAILABLE", `SPI device ${device} failed: ${reason}`);
        const results: (readonly number[])[] = [];
        for (const [index, bytes] of transfers.entries()) {
          await Promise.resolve();
          results.push(found.exchange(bytes, index === 0));
        }
        return results;
      });
    },

    async stop() {},
  };
}

/** Echoes its input, as if MOSI were wired to MISO. */
export function loopbackDevice(): SimulatedSpiDevice {
  return { exchange: (bytes) => [...bytes] };
}
