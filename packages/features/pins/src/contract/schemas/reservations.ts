import {
  fencingTokenSchema,
  gpioModeSchema,
  gpioResourceTextSchema,
  gpioViewSchema,
  reservationIdSchema,
  ttlMsSchema,
} from "@pi-controller/hardware/schemas";
import { namespaceSchema, nodeIdSchema, pageSchema, userNameSchema } from "@pi-controller/schema";
import * as z from "zod";

export const gpioQuerySchema = z.strictObject({
  node: nodeIdSchema.optional(),
  namespace: namespaceSchema.optional().describe("Namespace of the reservation"),
  resource: gpioResourceTextSchema
    .optional()
    .describe("A pin or device, such as GPIO17, header:11, i2c-1:0x48 or spi-0.0"),
  name: z.string().max(63).optional().describe("Name of the reservation, such as garden-pump"),
  state: z.enum(["granted", "waiting"]).optional().describe("Only reservations in this state"),
  limit: z.coerce.number().int().min(1).max(500).default(100).describe("Maximum number of entries"),
  cursor: z.string().max(256).optional().describe("Continue after the page that returned this nextCursor"),
});
export type GpioQuery = z.infer<typeof gpioQuerySchema>;

export const gpioPageSchema = pageSchema(gpioViewSchema);
export type GpioPage = z.infer<typeof gpioPageSchema>;

/** Body of `POST /api/v2/pins/{id}/renew`. Without `ttlMs`, the lease keeps its length. */
export const renewalSchema = z.strictObject({
  token: fencingTokenSchema,
  ttlMs: ttlMsSchema.optional().describe("Length of the lease"),
});
export type Renewal = z.infer<typeof renewalSchema>;

export const renewedSchema = z.object({
  id: reservationIdSchema,
  token: fencingTokenSchema,
  remainingMs: z.number().nullable(),
});
export type Renewed = z.infer<typeof renewedSchema>;

/** Body of `PUT /api/v2/pins/{id}/mode`. */
export const modeChangeSchema = z.strictObject({
  token: fencingTokenSchema,
  mode: gpioModeSchema.describe("How the pin is used from now on"),
});
export type ModeChange = z.infer<typeof modeChangeSchema>;

/** Body of `POST /api/v2/pins/{id}/transfer`. The pin keeps its state, and the old token becomes invalid. */
export const transferSchema = z.strictObject({
  token: fencingTokenSchema,
  to: userNameSchema.describe("Name of the user who holds it from now on"),
  purpose: z.string().max(200).optional().describe("What the pin is used for, for others to read"),
});
export type Transfer = z.infer<typeof transferSchema>;

/** Query of `DELETE /api/v2/pins/{id}`. */
export const releaseQuerySchema = z.strictObject({
  /** Not needed to leave the queue. */
  token: fencingTokenSchema.optional(),
  force: z.enum(["true", "false"]).optional().describe("Release it even if somebody else holds it"),
});
export type ReleaseQuery = z.infer<typeof releaseQuerySchema>;
