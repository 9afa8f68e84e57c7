import * as z from "zod";

/**
 * What can be reserved, as text: a pin (`GPIO18`), a device on an I2C bus (`i2c-1:0x48`), or a chip select of an SPI
 * bus (`spi-0.0`). A pin may also be written `18` or `header:12`; the owner, who knows the board, makes one of these
 * of it.
 */
export const pinTextSchema = z
  .string()
  .max(16)
  .regex(/^(GPIO)?\d{1,2}$|^header:\d{1,2}$/i, "must be a pin such as GPIO18, 18 or header:12");

export const i2cDeviceTextSchema = z
  .string()
  .regex(/^i2c-\d{1,2}:0x[0-7][0-9a-f]$/i, "must be an I2C device such as i2c-1:0x48");

export const spiDeviceTextSchema = z
  .string()
  .regex(/^spi-\d{1,2}\.\d$/i, "must be an SPI device such as spi-0.0");

export const gpioResourceTextSchema = z.union(
  [pinTextSchema, i2cDeviceTextSchema, spiDeviceTextSchema],
  "must be a pin such as GPIO18, 18 or header:12, an I2C device such as i2c-1:0x48, or an SPI device such as spi-0.0",
);

/** BCM number of a GPIO of the header: what a pin is everywhere inside. */
export const bcmSchema = z.int().min(0).max(57);

export const levelSchema = z.enum(["low", "high"]);
export type Level = z.infer<typeof levelSchema>;

export const pullSchema = z.enum(["none", "up", "down"]);
export type Pull = z.infer<typeof pullSchema>;

export const edgesSchema = z.enum(["none", "rising", "falling", "both"]);
export type Edges = z.infer<typeof edgesSchema>;

/** `low` and `high` are logical: with `activeLow` the line has the other level. */
export const inputModeSchema = z.strictObject({
  kind: z.literal("input"),
  pull: pullSchema.default("none"),
  activeLow: z.boolean().default(false),
  /** Which changes are reported as they happen. */
  edges: edgesSchema.default("none"),
  /** A level has to stand for this long to count. */
  debounceMs: z.number().min(0).max(10_000).default(0),
});

export const outputModeSchema = z.strictObject({
  kind: z.literal("output"),
  activeLow: z.boolean().default(false),
  drive: z.enum(["push-pull", "open-drain", "open-source"]).default("push-pull"),
  /** From the first moment, and after a restart unless the last value is kept. */
  initial: levelSchema.default("low"),
});

/** Hardware where the pin has a free channel, else software, which `method` can also ask for or rule out. */
export const pwmModeSchema = z.strictObject({
  kind: z.literal("pwm"),
  method: z.enum(["auto", "hardware", "software"]).default("auto"),
  frequencyHz: z.number().min(0.1).max(30_000_000).default(1_000),
  /** 0 to 1. */
  dutyCycle: z.number().min(0).max(1).default(0),
  inverted: z.boolean().default(false),
});

export const busModeSchema = z.strictObject({ kind: z.enum(["i2c", "spi"]) });

export const gpioModeSchema = z.discriminatedUnion("kind", [
  inputModeSchema,
  outputModeSchema,
  pwmModeSchema,
  busModeSchema,
]);
export type GpioMode = z.infer<typeof gpioModeSchema>;
export type InputMode = z.infer<typeof inputModeSchema>;
export type PwmMode = z.infer<typeof pwmModeSchema>;

/** Whether the owner drives the pin in this mode. */
export function isDriven(mode: GpioMode): boolean {
  return mode.kind === "output" || mode.kind === "pwm";
}

/** What is asked of a pin that is driven. What a PWM leaves out stays as it is. */
export const gpioValueSchema = z.union(
  [
    z.strictObject({ level: levelSchema }),
    z
      .strictObject({
        dutyCycle: z.number().min(0).max(1).optional(),
        frequencyHz: z.number().min(0.1).max(30_000_000).optional(),
      })
      .refine((value) => Object.keys(value).length > 0),
  ],
  "must have a level (low or high), or a dutyCycle (0 to 1), a frequencyHz or both",
);
export type GpioValue = z.infer<typeof gpioValueSchema>;

/** What the owner saw last at a pin. */
export const observedSchema = z.object({
  /** Logical; null for what has no level (PWM, buses). */
  level: levelSchema.nullable(),
  dutyCycle: z.number().nullable(),
  frequencyHz: z.number().nullable(),
  /** True while an emergency stop holds it in its safe state. */
  stopped: z.boolean(),
  /** Why the hardware does not do what it should, for people; null when it does. */
  fault: z.string().nullable(),
});
export type Observed = z.infer<typeof observedSchema>;
