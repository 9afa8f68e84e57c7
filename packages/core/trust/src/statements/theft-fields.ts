import { timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

/** What a user's statement says about thefts. */
export const theftFields = {
  /** Whether a disabled or deleted user's access was stolen. Absent if nobody has said so. */
  stolen: z.boolean().optional(),
  /** When the user was last disabled or deleted as stolen. Unlike `stolen`, it stays when they are enabled again. */
  stolenAt: timestampSchema.optional(),
  /** When the password was last reset as stolen. */
  passwordStolenAt: timestampSchema.optional(),
};
