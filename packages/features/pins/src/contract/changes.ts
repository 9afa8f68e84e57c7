import { gpioChangeSchema, reservationIdSchema } from "@pi-controller/hardware/schemas";
import { pollSchema, procedure } from "@pi-controller/procedures/contract";
import * as z from "zod";
import { gpioStreamQuerySchema } from "./schemas/changes.ts";

const MAX_FOLLOWED = 100;

/** Whether two cursors of a `ChangeRing` come from the same run of a peer. */
export function isSameRun(one: string, other: string): boolean {
  return one.split(".")[0] === other.split(".")[0];
}

export const watchPins = procedure({
  name: "pins.changes",
  summary: "Watch a node's pins for edges, writes and safe states",
  input: gpioStreamQuerySchema.extend({
    id: z
      .string()
      .max(4_096)
      .transform((text) => text.split(","))
      .pipe(z.array(reservationIdSchema).max(MAX_FOLLOWED))
      .optional(),
    ...pollSchema.shape,
  }),
  output: z.object({
    cursor: z.string().max(128),
    changes: z.array(gpioChangeSchema).max(512).readonly(),
    coalesced: z.int().nonnegative(),
  }),
  right: { verb: "watch", resource: "gpio", namespace: { any: true, field: "namespace" } },
  at: ({ node }) => node,
  yields: true,
  // The ring also starts over for a cursor that was cut short, as by a broken connection.
  continues: (from, to) => isSameRun(from, to) && from.split(".").length === to.split(".").length,
  http: { method: "GET", path: "/api/v2/pins/changes" },
});
