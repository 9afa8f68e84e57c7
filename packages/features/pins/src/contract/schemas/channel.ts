import {
  busResultSchema,
  i2cTransactionSchema,
  observedSchema,
  reservationIdSchema,
  spiTransactionSchema,
} from "@pi-controller/hardware/schemas";
import * as z from "zod";
import { modeChangeSchema, renewalSchema, renewedSchema } from "./reservations.ts";
import { gpioBatchSchema } from "./writes.ts";

/** More than any board has. */
export const MAX_PINS = 64;
const id = reservationIdSchema;

/** A message from the client on `/api/v2/pins/channel`. */
export const pinRequestSchema = z.discriminatedUnion("op", [
  z.strictObject({ op: z.literal("read"), ids: z.array(id).min(1).max(MAX_PINS) }),
  z.strictObject({ op: z.literal("write"), writes: gpioBatchSchema.shape.writes.max(MAX_PINS) }),
  modeChangeSchema.extend({ op: z.literal("mode"), id }),
  renewalSchema.extend({ op: z.literal("renew"), id }),
  i2cTransactionSchema.extend({ op: z.literal("i2c"), id }),
  spiTransactionSchema.extend({ op: z.literal("spi"), id }),
]);
export type PinRequest = z.infer<typeof pinRequestSchema>;

const statesSchema = z.array(observedSchema).max(MAX_PINS);

/** The result of each kind of request. States are in the order of the request's pins. */
export const pinResultSchemas = {
  read: statesSchema,
  write: statesSchema,
  mode: observedSchema,
  renew: renewedSchema,
  i2c: busResultSchema,
  spi: busResultSchema,
} as const;
export type PinResult<Op extends PinRequest["op"] = PinRequest["op"]> = z.infer<
  (typeof pinResultSchemas)[Op]
>;
