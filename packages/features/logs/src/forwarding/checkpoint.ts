import { stateValue } from "@pi-controller/feature/state";
import * as z from "zod";
import { isCursor } from "../journal/cursor.ts";

const checkpointSchema = z.object({
  /** The last record that was forwarded. */
  cursor: z.string().refine(isCursor).optional(),
});
export type Checkpoint = z.infer<typeof checkpointSchema>;

export const checkpointFormat = stateValue(checkpointSchema);
