import * as z from "zod";

/** A GPIO controller of the machine, as the kernel names it. */
export const gpioChipSchema = z.object({
  /** For example `gpiochip0`. */
  name: z.string(),
  /** For example `pinctrl-rp1`. It identifies the chip of the pin header on every model. */
  label: z.string(),
  lines: z.int().nonnegative(),
});

export const storageDeviceSchema = z.object({
  /** For example `mmcblk0`. */
  name: z.string(),
  type: z.enum(["sd-card", "emmc", "nvme", "ssd", "hdd", "usb", "unknown"]),
  bytes: z.int().nonnegative(),
  /** True when the root file system is on it. */
  root: z.boolean(),
  /** True if it is not the system disk, but holds the volumes of K3s. */
  volumes: z.boolean().optional(),
});

/** A machine's hardware and system, detected at start-up. */
export const boardSchema = z.object({
  /** For example `Raspberry Pi 5 Model B Rev 1.0`. */
  model: z.string(),
  /** Short name of the model: `pi-5`, `pi-4`, `pi-zero-2w`, ... or `generic`. */
  family: z.string(),
  /** The hexadecimal revision code, such as `d04170`. Empty if the board has none. */
  revision: z.string(),
  serial: z.string().optional(),
  /** For example `arm64` or `x64`. */
  architecture: z.string(),
  cpuCores: z.int().positive(),
  memoryBytes: z.int().nonnegative(),
  gpioChips: z.array(gpioChipSchema),
  /** Bus numbers that have a device file. */
  i2cBuses: z.array(z.int().nonnegative()),
  /** Bus and chip select, such as `0.0`. */
  spiDevices: z.array(z.string()),
  /** Enabled UARTs on the pin header, such as `uart-0`. Omitted if none is known. */
  uarts: z.array(z.string()).optional(),
  pwmChips: z.array(z.object({ name: z.string(), channels: z.int().nonnegative() })),
  storage: z.array(storageDeviceSchema),
  operatingSystem: z.string(),
  kernel: z.string(),
  hostname: z.string(),
  /** True for a simulated board. */
  simulated: z.boolean(),
});
export type Board = z.infer<typeof boardSchema>;
