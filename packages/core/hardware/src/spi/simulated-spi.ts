import { MeshError } from "@pi-controller/schema";
import { deviceQueue } from "../device-queue.ts";
import { setOrDelete } from "../simulated/faults.ts";
import { checkWholeWords, noSuchDevice, type SpiDriver } from "./spi-driver.ts";

export interface SimulatedSpiDevice {
  /** One transfer: gives as many bytes as it takes. `selected`: the chip was selected just now. */
  exchange(bytes: readonly number[], selected: boolean): readonly number[];
}

export interface SimulatedSpiOptions {
  /** Devices by bus and chip select, as `0.0`. */
  readonly devices: ReadonlyMap<string, SimulatedSpiDevice>;
}

/** What a test or a demonstration does behind the driver's back. */
export interface SimulatedSpiControl {
  /** Lets each transaction with the device fail for this reason; null: it works again. */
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
        if (reason !== undefined) throw new MeshError("UNAVAILABLE", `SPI device ${device} fails: ${reason}`);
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

/** Sends back what it receives: a wire from the one data line to the other. */
export function loopbackDevice(): SimulatedSpiDevice {
  return { exchange: (bytes) => [...bytes] };
}
