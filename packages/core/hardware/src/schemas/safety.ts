import { namespaceSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

/** Why outputs are off. */
export const stopCauseSchema = z.enum(["user", "under-voltage", "over-temperature"]);

/** An emergency stop that stands: key `gpio-stops/<id>`, in the mesh document for all nodes, in its own for one. */
export const emergencyStopSchema = z.object({
  id: z.string().max(64),
  cause: stopCauseSchema,
  by: z.string().max(64),
  reason: z.string().max(200),
  since: timestampSchema,
});
export type EmergencyStop = z.infer<typeof emergencyStopSchema>;

/** What a tenant may hold at most in the whole mesh; what is left out is not limited. Key `gpio-quotas/<namespace>`. */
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

/** What nodes do by themselves: key `gpio-policy/mesh`. */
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
