import { timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

/** What triggered an emergency stop. */
export const stopCauseSchema = z.enum(["user", "under-voltage", "over-temperature"]);

/** An active emergency stop, stored as `gpio-stops/<id>`: in the mesh document for all nodes, or in one node's document. */
export const emergencyStopSchema = z.object({
  id: z.string().max(64),
  cause: stopCauseSchema,
  by: z.string().max(64),
  reason: z.string().max(200),
  since: timestampSchema,
});
export type EmergencyStop = z.infer<typeof emergencyStopSchema>;
