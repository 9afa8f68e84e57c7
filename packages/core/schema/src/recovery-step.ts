import * as z from "zod";
import { ulidSchema } from "./primitives.ts";

/** The progress of one task of a restore or of a node's replacement. */
export const recoveryStepSchema = z.object({
  /** Such as `devices/lamp`. */
  id: z.string(),
  title: z.string(),
  state: z.enum(["waiting", "running", "done", "failed"]),
  problem: z.string().nullable().describe("Why the step has failed, or is expected to, and what to do"),
  operation: ulidSchema.nullable().describe("The operation that carries out a long step"),
});
export type RecoveryStep = z.infer<typeof recoveryStepSchema>;
