import * as z from "zod";
import { type SignedSchedule, versionedScheduleSchema } from "../records.ts";

/** A node's own copy of the schedule. Version 0.1.0 stored no signature. */
export const keptScheduleSchema: z.ZodType<SignedSchedule> = versionedScheduleSchema.extend({
  signature: z.string().default(""),
});
