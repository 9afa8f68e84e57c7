import { stateValue } from "@pi-controller/feature/state";
import * as z from "zod";
import { isCursor } from "../journal/cursor.ts";

const checkpointSchema = z.object({
  /** The latest decision that this node had applied up to 0.4.0. */
  revision: z.int().optional(),
  /** The last record that was forwarded. */
  cursor: z.string().refine(isCursor).optional(),
});
export type Checkpoint = z.infer<typeof checkpointSchema>;

export const checkpointFormat = stateValue(checkpointSchema);
