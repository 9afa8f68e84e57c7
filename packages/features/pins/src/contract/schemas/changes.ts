import { gpioChangeSchema } from "@pi-controller/hardware/schemas";
import { namespaceSchema, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";

export const gpioStreamQuerySchema = z.strictObject({
  /** Defaults to this node. */
  node: nodeIdSchema.optional(),
  namespace: namespaceSchema.optional().describe("Namespace of the reservation"),
  /** Reservation ids, separated by commas. */
  id: z.string().max(4_096).optional(),
});
export type GpioStreamQuery = z.infer<typeof gpioStreamQuerySchema>;

/** A server message on the WebSocket `/api/v1/gpio/changes`. */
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
