import { emergencyStopSchema, gpioPolicySchema, gpioQuotaSchema } from "@pi-controller/hardware/schemas";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";

export const stopRequestSchema = z.strictObject({
  reason: z.string().max(200).default("").describe("Why you are doing this, for others to read"),
});
export type StopRequest = z.infer<typeof stopRequestSchema>;

/** Response of `GET /api/v1/gpio-stops`, and of setting or clearing a stop. */
export const stopListSchema = z.object({
  mesh: z.array(emergencyStopSchema),
  nodes: z.array(z.object({ node: nodeIdSchema, nodeName: z.string(), stops: z.array(emergencyStopSchema) })),
  /** Nodes that have not confirmed a mesh-wide stop. They apply it as soon as they are reachable. */
  unconfirmed: z.array(nodeIdSchema),
});
export type StopList = z.infer<typeof stopListSchema>;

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

export const gpioQuotaListSchema = z.object({ items: z.array(gpioQuotaViewSchema) });

export const gpioQuotaBodySchema = gpioQuotaSchema.omit({ namespace: true });

export const gpioPolicyBodySchema = gpioPolicySchema;
