import * as z from "zod";
import { expanderPinTextSchema } from "./expander.ts";

/** The name of a pin: `GPIO18`, `18` or `header:12`. The owner knows the board, and converts it to the first form. */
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
  [pinTextSchema, i2cDeviceTextSchema, spiDeviceTextSchema, expanderPinTextSchema],
  "must be a pin such as GPIO18, 18 or header:12, an I2C device such as i2c-1:0x48, an SPI device such as spi-0.0, or an expander's pin such as mcp23017@1-20:3",
);

/** The BCM number of a GPIO, which identifies a pin internally. */
export const bcmSchema = z.int().min(0).max(57);

export const levelSchema = z.enum(["low", "high"]);
export type Level = z.infer<typeof levelSchema>;

export const pullSchema = z.enum(["none", "up", "down"]);
export type Pull = z.infer<typeof pullSchema>;

export const edgesSchema = z.enum(["none", "rising", "falling", "both"]);
export type Edges = z.infer<typeof edgesSchema>;

/** `low` and `high` are logical levels: `activeLow` inverts the line. */
export const inputModeSchema = z.strictObject({
  kind: z.literal("input"),
  /** The pull resistor. */
  pull: pullSchema.default("none"),
  /** Whether a low voltage reads as `high`. */
  activeLow: z.boolean().default(false),
  /** The edges that are reported as changes. */
  edges: edgesSchema.default("none"),
  /** A level counts only after it has been stable for this long. */
  debounceMs: z.number().min(0).max(10_000).default(0),
});

export const outputModeSchema = z.strictObject({
  kind: z.literal("output"),
  /** Whether `high` gives a low voltage. */
  activeLow: z.boolean().default(false),
  drive: z.enum(["push-pull", "open-drain", "open-source"]).default("push-pull"),
  /** The level when the pin is granted, and after a restart unless the last value is kept. */
  initial: levelSchema.default("low"),
});

/** The method `auto` uses hardware PWM if the pin has a free channel, and otherwise software. */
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

/** Whether the mode inverts the pin's signal. */
export function isInverted(mode: GpioMode): boolean {
  return mode.kind === "pwm" ? mode.inverted : "activeLow" in mode && mode.activeLow;
}

/** Whether a pin in the mode `current` is configured as `asked`, whatever its value. The PWM method `auto` matches any. */
export function isConfiguredAs(current: GpioMode, asked: GpioMode): boolean {
  if (isInverted(current) !== isInverted(asked)) return false;
  if (current.kind === "input" && asked.kind === "input")
    return (["pull", "edges", "debounceMs"] as const).every((field) => current[field] === asked[field]);
  if (current.kind === "output" && asked.kind === "output") return current.drive === asked.drive;
  if (current.kind === "pwm" && asked.kind === "pwm") return ["auto", current.method].includes(asked.method);
  return current.kind === asked.kind;
}

/** The level to write to an output. */
const gpioLevelValueSchema = z.strictObject({ level: levelSchema });

/** The PWM to write to an output. */
const gpioPwmValueSchema = z
  .strictObject({
    dutyCycle: z.number().min(0).max(1).optional(),
    frequencyHz: z.number().min(0.1).max(30_000_000).optional(),
  })
  .refine((value) => Object.keys(value).length > 0);

/** The value to write to an output. A PWM field that is left out keeps its value. */
export const gpioValueSchema = z.union(
  [gpioLevelValueSchema, gpioPwmValueSchema],
  "must have a level (low or high), or a dutyCycle (0 to 1), a frequencyHz or both",
);
export type GpioValue = z.infer<typeof gpioValueSchema>;

/** The last state that the owner observed at a pin. */
export const observedSchema = z.object({
  /** The logical level; null for PWM and buses. */
  level: levelSchema.nullable(),
  dutyCycle: z.number().nullable(),
  frequencyHz: z.number().nullable(),
  /** True from when a stop puts it into its safe state until it is next written, even if the stop is cleared earlier. */
  stopped: z.boolean(),
  /** A description of a hardware failure; null if there is none. */
  fault: z.string().nullable(),
});
export type Observed = z.infer<typeof observedSchema>;
