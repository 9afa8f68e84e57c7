import { emergencyStopSchema, reservationIdSchema } from "@pi-controller/hardware/schemas";
import { namespaceSchema, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";

/** A namespace's limits over the whole mesh. A missing field means no limit. */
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

/** The safety policy that all nodes apply automatically. */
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

export const stopRequestSchema = z.strictObject({
  reason: z.string().max(200).default("").describe("Why you are doing this, for others to read"),
});
export type StopRequest = z.infer<typeof stopRequestSchema>;

/** One text rather than a list, because an empty list would vanish from the query, and so clear the caller's own stops. */
export const clearRequestSchema = z.strictObject({
  stops: z
    .string()
    .max(8_192)
    .regex(/^[^,]{1,64}(,[^,]{1,64})*$/, "must be the ids of stops, separated by commas")
    .optional()
    .describe("Ids of the stops to end, separated by commas; by default, your own"),
});

/** A reserved I2C or SPI device without a safe transaction. A stop refuses writes to it, but cannot switch its outputs off. */
export const unprotectedDeviceSchema = z.object({
  reservation: reservationIdSchema,
  node: nodeIdSchema,
  nodeName: z.string(),
  resource: z.string(),
  /** Null if the reservation has none, or the caller may not see it. */
  name: z.string().nullable(),
});
export type UnprotectedDevice = z.infer<typeof unprotectedDeviceSchema>;

/** Response of `GET /api/v2/pin-stops`, and of setting or clearing a stop. */
export const stopListSchema = z.object({
  /** What has happened to the outputs, and then whether the stop is saved. Only in the response to setting a stop. */
  summary: z.string().optional(),
  /** Nodes with outputs that did not reach their safe state. Only in that response, and only if there are any. */
  unsafe: z.array(nodeIdSchema).optional(),
  /** Nodes on which the stop is active, but would not survive a power cut yet. Present like `unsafe`. */
  unsaved: z.array(nodeIdSchema).optional(),
  mesh: z.array(emergencyStopSchema),
  nodes: z.array(z.object({ node: nodeIdSchema, nodeName: z.string(), stops: z.array(emergencyStopSchema) })),
  /** Nodes that have not confirmed a mesh-wide stop yet. They apply it as soon as they are reachable. Only in the list, and in the response to such a stop. */
  unconfirmed: z.array(nodeIdSchema),
  /** The devices of stopped nodes whose outputs may still be on. */
  unprotected: z.array(unprotectedDeviceSchema),
});
export type StopList = z.infer<typeof stopListSchema>;

/** A namespace's quota of pins and devices, and its use. */
export const gpioQuotaViewSchema = z.object({
  ...gpioQuotaSchema.shape,
  /** The namespace's current usage, as far as this peer knows. */
  used: z.object({
    pins: z.int(),
    pwm: z.int(),
    i2cDevices: z.int(),
    spiDevices: z.int(),
    powerMilliwatts: z.number(),
  }),
});
export type GpioQuotaView = z.infer<typeof gpioQuotaViewSchema>;
