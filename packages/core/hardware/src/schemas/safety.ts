import { namespaceSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

/** What triggered an emergency stop. */
export const stopCauseSchema = z.enum(["user", "under-voltage", "over-temperature"]);

/** An active emergency stop, stored as `gpio-stops/<id>`: in the mesh document for all nodes, or in one node's document. */
export const emergencyStopSchema = z.object({
  id: z.string().max(64),
  cause: stopCauseSchema,
  by: z.string().max(64),
  reason: z.string().max(200),
  since: timestampSchema,
});
export type EmergencyStop = z.infer<typeof emergencyStopSchema>;

/** A namespace's limits over the whole mesh, stored as `gpio-quotas/<namespace>`. A missing field means no limit. */
export const gpioQuotaSchema = z.strictObject({
  namespace: namespaceSchema.describe("The namespace that the quota applies to"),
  pins: z.int().min(0).max(100_000).optional().describe("Maximum number of pins"),
  pwm: z.int().min(0).max(100_000).optional().describe("Maximum number of PWM outputs"),
  i2cDevices: z.int().min(0).max(100_000).optional().describe("Maximum number of I2C devices"),
  spiDevices: z.int().min(0).max(100_000).optional().describe("Maximum number of SPI devices"),
  powerMilliwatts: z
    .number()
    .min(0)
    .max(100_000_000)
    .optional()
    .describe("Maximum total power, in milliwatts"),
});
export type GpioQuota = z.infer<typeof gpioQuotaSchema>;

/** The safety policy that all nodes apply automatically, stored as `gpio-policy/mesh`. */
export const gpioPolicySchema = z.strictObject({
  onUnderVoltage: z
    .enum(["nothing", "stop"])
    .default("nothing")
    .describe("What under-voltage does to outputs"),
  onOverTemperature: z
    .enum(["nothing", "stop"])
    .default("nothing")
    .describe("What overheating does to outputs"),
  clear: z
    .enum(["by-hand", "with-the-alarm"])
    .default("by-hand")
    .describe("Whether such a stop ends with the alarm, or has to be cleared by hand"),
  boardMilliwatts: z
    .number()
    .min(0)
    .max(100_000)
    .nullable()
    .default(null)
    .describe("Power budget for all pins of one board; none uses the board's own limit"),
});
export type GpioPolicy = z.infer<typeof gpioPolicySchema>;
