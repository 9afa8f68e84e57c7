import { UsageError } from "@pi-controller/cli-kit";
import { i2cDeviceTextSchema, spiDeviceTextSchema } from "@pi-controller/hardware/schemas";

/** pigpio's PWM, notifications and filters reach only the first bank of GPIOs, which includes the whole header. */
export const LAST_USER_GPIO = 31;
const PIGPIOD_PORT = 8888;
/** Libraries read reports in a thread of their own, which a busy machine may run late. */
const REPORT_LEAD_MS = 50;

export interface BridgeOptions {
  /** The BCM numbers of the pins that programs may use. */
  readonly pins: readonly number[];
  /** Devices such as `i2c-1:0x48` and `spi-0.0`, and whole I2C buses such as `i2c-1`. */
  readonly devices: readonly string[];
  readonly port: number;
  /** Whether pins and handles outlast the programs that used them. */
  readonly keep: boolean;
  /** How long an answer waits for the program to read a report that was sent before it. */
  readonly reportLeadMs: number;
}

export interface BridgeFlags {
  readonly pins?: string;
  readonly devices?: string;
  readonly port?: string;
  readonly keep?: boolean;
}

/** @throws UsageError that names the flag */
export function readOptions({ pins, devices, port, keep = false }: BridgeFlags): BridgeOptions {
  if (pins === undefined && devices === undefined) {
    throw new UsageError("Specify what programs may use, with --pins 17,22,27 or --devices i2c-1,spi-0.0");
  }
  return {
    pins: [...new Set(itemsOf(pins).flatMap(readPins))],
    devices: itemsOf(devices).map(readDevice),
    port: port === undefined ? PIGPIOD_PORT : readPort(port),
    keep,
    reportLeadMs: REPORT_LEAD_MS,
  };
}

function itemsOf(list: string | undefined): readonly string[] {
  return list?.split(",").map((item) => item.trim().toLowerCase()) ?? [];
}

function readPins(text: string): readonly number[] {
  const [, from, to = from] = /^(?:gpio)?(\d+)(?:-(?:gpio)?(\d+))?$/.exec(text) ?? [];
  const [first, last] = [Number(from), Number(to)];
  if (!(first <= last && last <= LAST_USER_GPIO)) {
    throw new UsageError(
      `--pins takes GPIO numbers up to ${LAST_USER_GPIO}, such as 17 or 4-13, not “${text}”`,
    );
  }
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}

function readDevice(text: string): string {
  if (/^i2c-\d{1,2}$/.test(text) || i2cDeviceTextSchema.or(spiDeviceTextSchema).safeParse(text).success)
    return text;
  throw new UsageError(`--devices takes names such as i2c-1, i2c-1:0x48 or spi-0.0, not “${text}”`);
}

function readPort(text: string): number {
  if (/^\d+$/.test(text) && Number(text) <= 65_535) return Number(text);
  throw new UsageError(`--port takes a number from 0 to 65535, not “${text}”`);
}
