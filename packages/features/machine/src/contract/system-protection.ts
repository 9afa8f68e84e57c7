import * as z from "zod";

/** Whether the system partition is read-only, so that power cuts cannot damage it. */
export const systemProtectionSchema = z.object({
  /** Whether this machine supports protection. */
  available: z.boolean(),
  protected: z.boolean(),
  /** The setting that applies from the next boot on. */
  afterRestart: z.boolean(),
  /** Why it is not protected although it should be; otherwise null. */
  problem: z.string().nullable(),
});
export type SystemProtection = z.infer<typeof systemProtectionSchema>;
