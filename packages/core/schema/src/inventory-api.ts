import * as z from "zod";

/** Response of `GET /api/v2/inventory`: every endpoint of this peer, with the access that it requires. */
export const inventorySchema = z.object({
  items: z.array(
    z.object({
      protocol: z.enum(["rest", "websocket", "request", "gossip"]),
      /** For example `GET /api/v2/nodes`, `documents.sync` or `events`. */
      name: z.string(),
      /** `public`, `authenticated`, `member` (only peers of the mesh), or a verb and a resource. */
      access: z.string(),
    }),
  ),
});
export type Inventory = z.infer<typeof inventorySchema>;
