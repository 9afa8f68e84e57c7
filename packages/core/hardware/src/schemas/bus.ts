import * as z from "zod";
import { fencingTokenSchema } from "./token.ts";

/**
 * The range of I2C device addresses. Lower ones are for general call, CBUS and other formats, and higher ones for 10-bit
 * addresses and device ids: NXP UM10204 (I2C-bus specification), 3.1.12, table 4. It also reserves 0x03 to 0x07, but devices
 * use them, and i2cdetect scans them.
 */
export const FIRST_I2C_ADDRESS = 0x03;

export const LAST_I2C_ADDRESS = 0x77;

/** Where Linux lists I2C buses and their devices. */
export const I2C_DEVICES = "/sys/bus/i2c/devices";

interface I2cAddress {
  readonly bus: number;
  readonly address: number;
}

/** The kernel's name of a device, such as `1-0076`. */
export function i2cDeviceName({ address, bus }: I2cAddress): string {
  return `${bus}-${address.toString(16).padStart(4, "0")}`;
}

export function i2cDevicePath(device: I2cAddress): string {
  return `${I2C_DEVICES}/${i2cDeviceName(device)}`;
}

/** Formats an address or register, such as `0x0a`. */
export function hexByte(byte: number): string {
  return `0x${byte.toString(16).padStart(2, "0")}`;
}

const bytes = (most: number) => z.array(z.int().min(0).max(255)).min(1).max(most);

const register = z.int().min(0).max(255);

/** One step of an I2C transaction. Register blocks have at most 32 bytes (System Management Bus Specification 3.2, 6.5.7). */
export const i2cOperationSchema = z.discriminatedUnion("op", [
  z.strictObject({ op: z.literal("write"), bytes: bytes(4_096) }),
  z.strictObject({ op: z.literal("read"), length: z.int().min(1).max(4_096) }),
  z.strictObject({ op: z.literal("write-register"), register, bytes: bytes(32) }),
  z.strictObject({ op: z.literal("read-register"), register, length: z.int().min(1).max(32).default(1) }),
]);
export type I2cOperation = z.infer<typeof i2cOperationSchema>;

/** Whether the operation can change the state of the device. */
export function isI2cWrite({ op }: I2cOperation): boolean {
  return op === "write" || op === "write-register";
}

/** Body of `POST /api/v2/pins/{id}/i2c`. The operations run in order, with exclusive use of the bus. */
export const i2cTransactionSchema = z.strictObject({
  token: fencingTokenSchema,
  operations: z.array(i2cOperationSchema).min(1).max(64).describe("The reads and writes, in order"),
});
export type I2cTransaction = z.infer<typeof i2cTransactionSchema>;

/** The bytes read by each operation; null for a write. */
export const busResultSchema = z.object({ results: z.array(z.array(z.int()).nullable()) });
export type BusResult = z.infer<typeof busResultSchema>;

/** Body of `POST /api/v2/pins/{id}/spi`: the chip stays selected over all transfers. */
export const spiTransactionSchema = z.strictObject({
  token: fencingTokenSchema,
  mode: z
    .union([z.literal(0), z.literal(1), z.literal(2), z.literal(3)])
    .default(0)
    .describe("SPI mode, from 0 to 3"),
  speedHz: z.int().min(1_000).max(125_000_000).default(500_000).describe("Clock rate of the transfer"),
  bitsPerWord: z.literal([8, 16]).default(8).describe("Word size of the transfer"),
  transfers: z
    .array(z.strictObject({ bytes: bytes(4_096) }))
    .min(1)
    .max(64)
    .describe("The bytes to send in each transfer"),
});
export type SpiTransaction = z.infer<typeof spiTransactionSchema>;

/** Limits of a safe transaction, which is stored on every node and must not hold up an emergency stop. */
export const SAFE_TRANSACTION_LIMITS = { steps: 16, bytes: 256 } as const;

const spi = spiTransactionSchema.shape;

/** A transaction that switches a device's outputs off: the body of an I2C or SPI transaction, without `token`. */
export const safeTransactionSchema = z.strictObject({
  operations: z
    .array(i2cOperationSchema)
    .min(1)
    .max(SAFE_TRANSACTION_LIMITS.steps)
    .optional()
    .describe("I2C: the operations that make the device safe, such as write-register,register=1,bytes=0"),
  transfers: z
    .array(spi.transfers.element)
    .min(1)
    .max(SAFE_TRANSACTION_LIMITS.steps)
    .optional()
    .describe("SPI: the bytes that make the device safe, such as 0x40,0x12,0x00"),
  mode: spi.mode.unwrap().optional().describe("SPI mode of the safe transaction (default: 0)"),
  speedHz: spi.speedHz
    .unwrap()
    .optional()
    .describe("SPI clock rate of the safe transaction (default: 500000)"),
  bitsPerWord: spi.bitsPerWord
    .unwrap()
    .optional()
    .describe("SPI word size of the safe transaction (default: 8)"),
});
export type SafeTransaction = z.infer<typeof safeTransactionSchema>;

/**
 * Checks a safe transaction against the kind of bus and the limit on its size.
 *
 * @returns the problems, with paths inside the transaction; empty if it is valid
 */
export function safeTransactionProblems(
  bus: "i2c" | "spi",
  transaction: SafeTransaction,
): { readonly field: string; readonly message: string }[] {
  const { operations, transfers, bitsPerWord } = transaction;
  const field = bus === "i2c" ? "operations" : "transfers";
  const problems = Object.entries(transaction)
    .filter(([name, value]) => value !== undefined && (name === "operations") !== (bus === "i2c"))
    .map(([name]) => ({ field: name, message: `must be left out for a device on ${bus.toUpperCase()}` }));
  const steps = bus === "i2c" ? operations : transfers;
  if (steps === undefined) return [...problems, { field, message: "is required" }];
  const sizes = steps.map((step) => ("bytes" in step ? step.bytes.length : step.length));
  if (sizes.reduce((sum, size) => sum + size, 0) > SAFE_TRANSACTION_LIMITS.bytes) {
    problems.push({ field, message: `must have at most ${SAFE_TRANSACTION_LIMITS.bytes} bytes in total` });
  }
  if (bus === "i2c" && !operations?.some(isI2cWrite))
    problems.push({ field, message: "must include a write" });
  if (bus === "spi" && bitsPerWord === 16 && sizes.some((size) => size % 2 !== 0)) {
    problems.push({ field, message: "must each have an even number of bytes, because words have 16 bits" });
  }
  return problems;
}

/** Builds a safe transaction from plain bytes: one I2C write, or one SPI transfer, for each list. */
export function safeTransactionOf(
  bus: "i2c" | "spi",
  writes: readonly (readonly number[])[],
): SafeTransaction {
  const steps = writes.map((each) => ({ bytes: [...each] }));
  return bus === "spi"
    ? { transfers: steps }
    : { operations: steps.map((step) => ({ op: "write", ...step })) };
}

/** The paths of a program's serial ports. They go into a systemd unit, so they cannot contain a space, `:` or `%`. */
export const serialPortsSchema = z
  .array(
    z
      .string()
      .regex(
        /^\/dev\/(tty(USB|ACM|AMA|S)\d{1,3}|serial\d|serial\/by-id\/\w[\w#+.=@-]{0,199})$/,
        "must be a serial port such as /dev/ttyUSB0, /dev/ttyACM0, /dev/serial0, or a path in /dev/serial/by-id without a colon",
      ),
  )
  .max(4);

/**
 * The classes of device files that a sandbox can get, by their path below `/dev`. Anything else may amount to root, such as a disk,
 * raw USB, `uinput`, or the firmware's mailbox `vcio`. The paths go into a systemd unit, so they cannot contain a space, `:` or `%`.
 */
const DEVICE_FILE_CLASSES = {
  "I2C bus": /^i2c-(0|[1-9]\d?)$/,
  // Bus 10 of a Pi 5 has the flash chip with its bootloader.
  "SPI device": /^spidev(?!10\.)(0|[1-9]\d?)\.\d$/,
  "GPIO chip": /^(gpiochip\d{1,2}|gpiomem\d?)$/,
  "serial port": /^(tty(USB|ACM|AMA|S|SC)\d{1,3}|serial\d|serial\/by-id\/\w[\w#+.=@-]{0,199})$/,
  "input device": /^input\/((event|js)\d{1,3}|by-(id|path)\/\w[\w#+.=@-]{0,199})$/,
  "video device": /^((video|media|v4l-subdev|fb)\d{1,3}|v4l\/by-id\/\w[\w#+.=@-]{0,199})$/,
  "sound device": /^snd\/(controlC\d{1,2}|(pcm|midi)C\d{1,2}D\d{1,2}[cp]?|seq|timer)$/,
  "CEC adapter": /^cec\d{1,3}$/,
  "HID device": /^hidraw\d{1,3}$/,
  "infrared device": /^lirc\d{1,3}$/,
  printer: /^usb\/lp\d{1,3}$/,
  "firmware interface": /^vcio_gencmd$/,
} as const;
export type DeviceFileClass = keyof typeof DEVICE_FILE_CLASSES;

/** @returns undefined for a path that no sandbox may get */
export function deviceFileClassOf(path: string): DeviceFileClass | undefined {
  if (!path.startsWith("/dev/")) return undefined;
  const classes = Object.keys(DEVICE_FILE_CLASSES) as DeviceFileClass[];
  return classes.find((each) => DEVICE_FILE_CLASSES[each].test(path.slice("/dev/".length)));
}

/** The device files that a program in the sandbox can open. */
export const deviceFilesSchema = z
  .array(
    z
      .string()
      .refine(
        (path) => deviceFileClassOf(path) !== undefined,
        "must be an I2C, SPI, GPIO, serial, CEC, HID, input, infrared, printer, video or sound device, such as /dev/i2c-1, /dev/spidev0.0 or /dev/gpiochip0",
      ),
  )
  .max(16);

/**
 * The resources that are reserved for a program that opens these files. It gets a whole I2C bus, such as `i2c-1`, unless it names
 * addresses on it.
 *
 * @param busDevices those that it names, such as `i2c-1:0x3c`. They are part of the result
 */
export function busResourcesOf(deviceFiles: readonly string[], busDevices: readonly string[]): string[] {
  const opened = deviceFiles.flatMap((path) => {
    const name = path.slice("/dev/".length);
    const fileClass = deviceFileClassOf(path);
    if (fileClass === "SPI device") return name.replace("spidev", "spi-");
    return fileClass === "I2C bus" && !busDevices.some((each) => each.startsWith(`${name}:`)) ? name : [];
  });
  return [...new Set([...busDevices, ...opened])];
}

/** Where libraries look for the header's GPIO chip. A sandbox has it there, whatever number the kernel has given it. */
export const HEADER_CHIP = "/dev/gpiochip0";

/** Whether a program with these files can claim pins itself. */
export function opensGpioChip(deviceFiles: readonly string[] = []): boolean {
  return deviceFiles.some((path) => deviceFileClassOf(path) === "GPIO chip");
}
