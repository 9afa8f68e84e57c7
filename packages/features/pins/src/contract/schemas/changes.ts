import { gpioChangeSchema } from "@pi-controller/hardware/schemas";
import { namespaceSchema, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";

export const gpioStreamQuerySchema = z.strictObject({
  /** Left out: of this node. */
  node: nodeIdSchema.optional(),
  namespace: namespaceSchema.optional().describe("Namespace of the reservation"),
  /** Reservations, separated by commas. */
  id: z.string().max(4_096).optional(),
});
export type GpioStreamQuery = z.infer<typeof gpioStreamQuerySchema>;

/** What the server sends over the WebSocket on `/api/v1/gpio/changes`. */
export const gpioStreamMessageSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("hello"), node: nodeIdSchema }),
  z.object({
    kind: z.literal("changes"),
    changes: z.array(gpioChangeSchema),
    /** Older changes that were left out because reader, link or kernel was too slow; the last level of each pin is told. */
    coalesced: z.int(),
  }),
  /** The node is out of reach (true), or answers again. What happened in between counts as coalesced, if it can be counted. */
  z.object({ kind: z.literal("interrupted"), interrupted: z.boolean(), reason: z.string() }),
  z.object({ kind: z.literal("heartbeat") }),
]);
export type GpioStreamMessage = z.infer<typeof gpioStreamMessageSchema>;
