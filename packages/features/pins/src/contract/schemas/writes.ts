import {
  fencingTokenSchema,
  gpioValueSchema,
  observedSchema,
  reservationIdSchema,
} from "@pi-controller/hardware/schemas";
import { nodeIdSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

/** Body of `PUT /api/v2/pins/{id}`. */
export const gpioWriteSchema = z.strictObject({
  token: fencingTokenSchema,
  value: gpioValueSchema.describe("A level, or the duty cycle and frequency of PWM"),
  applyWithinMs: z
    .int()
    .min(1_000)
    .max(7 * 24 * 3_600_000)
    .optional()
    .describe("If the node is down, apply the value when it returns within this time"),
});
export type GpioWrite = z.infer<typeof gpioWriteSchema>;

/** Body of `POST /api/v2/pins/batch`. */
export const gpioBatchSchema = z.strictObject({
  writes: z
    .array(z.strictObject({ id: reservationIdSchema, token: fencingTokenSchema, value: gpioValueSchema }))
    .min(1)
    .max(256)
    .describe("The writes, each with a reservation and a value"),
});
export type GpioBatch = z.infer<typeof gpioBatchSchema>;

/** One result per write, in request order. Only writes to the same node are applied together. */
export const gpioBatchResultSchema = z.object({
  results: z.array(
    z.object({
      id: reservationIdSchema,
      ok: z.boolean(),
      /** Set if the write succeeded. */
      observed: observedSchema.nullable(),
      /** Set if the write failed: the error that a single write would have had. */
      error: z.object({ code: z.string(), reason: z.string().optional(), detail: z.string() }).nullable(),
    }),
  ),
});
export type GpioBatchResult = z.infer<typeof gpioBatchResultSchema>;

export const i2cScanSchema = z.object({
  node: nodeIdSchema,
  bus: z.int(),
  /** Addresses that answered, 0x03 to 0x77. */
  addresses: z.array(z.int()),
  asOf: timestampSchema,
});
export type I2cScan = z.infer<typeof i2cScanSchema>;
