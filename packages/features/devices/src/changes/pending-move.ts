// What a device takes along to another node, and how a change carries that.
import { nodeIdSchema, parseJson } from "@pi-controller/schema";
import * as z from "zod";
import { arrivalSchema, deviceRecordSchema, originalSchema, runtimeValuesSchema } from "../records.ts";
import type { Change } from "./resource.ts";

const pendingMoveSchema = z.object({
  /** The node on which the device last ran, and its settings there. Cancelling the move returns to them. */
  from: nodeIdSchema,
  formerSettings: deviceRecordSchema.shape.settings,
  belongings: z.object({
    original: originalSchema.optional(),
    values: runtimeValuesSchema.optional(),
    arrival: arrivalSchema.optional(),
  }),
});
export type PendingMove = z.infer<typeof pendingMoveSchema>;
export type Belongings = PendingMove["belongings"];

/** Undefined if the change is no move, or comes from a later release. */
export function moveOf({ move }: Pick<Change, "move">): PendingMove | undefined {
  return move === undefined ? undefined : pendingMoveSchema.safeParse(parseJson(move)).data;
}

/** For a counter that the user has set since its move began. */
export function withoutTotal(belongings: Belongings): Belongings {
  if (belongings.arrival === undefined) return belongings;
  const { total: _total, ...arrival } = belongings.arrival;
  return { ...belongings, arrival };
}
