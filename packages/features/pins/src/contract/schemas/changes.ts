import { gpioChangeSchema } from "@pi-controller/hardware/schemas";
import { namespaceSchema, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";

/** The `data` of a `gpio.state.changed` event. */
export const pinStateDataSchema = gpioChangeSchema
  .pick({
    reservation: true,
    namespace: true,
    name: true,
    cluster: true,
    level: true,
    dutyCycle: true,
    fault: true,
    kernelTimestampNs: true,
  })
  .extend({
    /** Such as `GPIO18` or `mcp23017@1-20:3`. */
    resource: z.string().max(64),
    /** The BCM number; null for an expander's pin. */
    gpio: z.int().nullable(),
    /** `snapshot` is the present state, after a time in which changes may have been missed. */
    cause: z.enum([...gpioChangeSchema.shape.cause.options, "snapshot"]),
    /** The number of this pin's earlier changes that this one replaces. */
    merged: z.int().nonnegative(),
  });
export type PinStateData = z.infer<typeof pinStateDataSchema>;

export const gpioStreamQuerySchema = z.strictObject({
  /** Defaults to this node. */
  node: nodeIdSchema.optional(),
  namespace: namespaceSchema.optional().describe("Namespace of the reservation"),
  /** Reservation ids, separated by commas. */
  id: z.string().max(4_096).optional(),
});
export type GpioStreamQuery = z.infer<typeof gpioStreamQuerySchema>;

/** A server message on the WebSocket `/api/v2/pins/changes`. */
export const gpioStreamMessageSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("hello"), node: nodeIdSchema }),
  z.object({
    kind: z.literal("changes"),
    changes: z.array(gpioChangeSchema),
    /**
     * Earlier changes that were dropped because the reader, link or kernel was too slow. Each pin's last level is always sent.
     */
    coalesced: z.int(),
  }),
  /**
   * The node has become unreachable (true), or answers again (false). Missed changes count as coalesced where their number is
   * known.
   */
  z.object({ kind: z.literal("interrupted"), interrupted: z.boolean(), reason: z.string() }),
  z.object({ kind: z.literal("heartbeat") }),
]);
export type GpioStreamMessage = z.infer<typeof gpioStreamMessageSchema>;
