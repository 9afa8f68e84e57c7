// Building blocks for the argument schemas of root actions.
import { sha256Schema } from "@pi-controller/schema";
import * as z from "zod";

/** A `SourceFile`. */
export const sourceFileSchema = z.strictObject({ path: z.string(), sha256: sha256Schema });

/** Chosen by the caller to identify a change that the machine rolls back unless it is confirmed. */
export const trialIdSchema = z
  .string()
  .regex(/^[0-9A-Za-z-]{1,64}$/, "must be 1 to 64 letters, digits and hyphens");
