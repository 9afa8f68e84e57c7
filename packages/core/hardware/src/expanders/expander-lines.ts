import { closeSync } from "node:fs";
import { promisify } from "node:util";
import { chipInfo, gpiodError, loadGpioKernel, openChip } from "../gpio/gpiod/gpio-kernel.ts";
import { loadLibc } from "../gpio/gpiod/ioctl.ts";
import {
  attributeIds,
  calls,
  descriptorOf,
  encodeConfig,
  encodeRequest,
  type LineAttribute,
  lineFlags,
} from "../gpio/gpiod/uapi.ts";
import type { Level } from "../schemas/pin.ts";

/** All lines of one GPIO chip whose transfers sleep. */
export interface ExpanderLines {
  /** @returns false if the transfer failed */
  set(pin: number, drive: Level | "input"): Promise<boolean>;
  /** @returns a bit for each line that is high; undefined if the transfer failed */
  read(): Promise<number | undefined>;
  close(): void;
}

/**
 * Loads the native addon. Transfers run in the thread pool, so that a slow bus does not block the event loop.
 *
 * @returns a function that requests all lines of a chip such as `gpiochip2`, and throws MeshError as `gpiodError`
 */
export function expanderLinesOpener(): (chip: string) => ExpanderLines {
  const kernel = loadGpioKernel();
  const ioctl = loadLibc().libc.func("int ioctl(int descriptor, unsigned long request, uint8_t *argument)");
  const inThreadPool = promisify(ioctl.async) as (...args: Parameters<typeof kernel.call>) => Promise<number>;

  return (name) => {
    const chip = openChip(name, [{ name, label: name, lines: 0 }], () => kernel);
    try {
      const count = chipInfo(kernel, chip).lines;
      const lines = Array.from({ length: count }, (_, line) => line);
      // Without a direction, the kernel leaves the lines as they are and makes no transfer.
      const config = { flags: 0, attributes: [] };
      const request = encodeRequest({ lines, consumer: "pi-controller", config, eventBufferSize: 0 });
      const errno = kernel.call(chip, calls.requestLines, request);
      if (errno !== 0) throw gpiodError(errno, `use the expander /dev/${name}`);
      const descriptor = descriptorOf(request);
      return {
        // Levels are set through the configuration, because the call that only sets values hides failed transfers.
        set: async (pin, drive) =>
          (await inThreadPool(descriptor, calls.setConfig, configOf(pin, drive))) >= 0,
        async read() {
          // struct gpio_v2_line_values: bits, mask.
          const values = Buffer.alloc(16);
          values.writeUInt32LE(2 ** count - 1, 8);
          const result = await inThreadPool(descriptor, calls.getValues, values);
          return result < 0 ? undefined : values.readUInt32LE(0);
        },
        close: () => kernel.close(descriptor),
      };
    } finally {
      closeSync(chip);
    }
  };
}

function configOf(pin: number, drive: Level | "input"): Buffer {
  const mask = 1n << BigInt(pin);
  const direction = drive === "input" ? lineFlags.input : lineFlags.output;
  const attributes: LineAttribute[] = [
    { id: attributeIds.flags, value: BigInt(direction), mask },
    { id: attributeIds.values, value: drive === "high" ? mask : 0n, mask },
  ];
  return encodeConfig({ flags: 0, attributes });
}
