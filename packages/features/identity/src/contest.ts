import { stateValue } from "@pi-controller/feature/state";
import { runIdSchema, signOfLifeSchema } from "@pi-controller/schema";
import * as z from "zod";

const contestSchema = z.object({
  /** This machine's runs since the conflict became known. */
  runs: z.array(runIdSchema),
  signs: z.array(signOfLifeSchema),
});
/** An undecided conflict with another machine that has the same identity. */
export type Contest = z.infer<typeof contestSchema>;

/** The conflict is kept in a file, so that a restarted node drives no pins even during startup. */
export const contestFormat = stateValue(contestSchema);
