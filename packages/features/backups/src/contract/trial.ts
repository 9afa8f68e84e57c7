import { timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

/** The result of testing a backup. A mesh backup is tested by restoring it into a temporary peer. */
export const trialSchema = z.object({
  state: z.enum(["running", "passed", "failed", "skipped"]),
  at: timestampSchema,
  /** Why the trial failed or was skipped. After a pass, the objects that it could not try. */
  problem: z.string().max(500).nullable(),
});
export type Trial = z.infer<typeof trialSchema>;
