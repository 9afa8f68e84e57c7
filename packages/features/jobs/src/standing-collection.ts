import { defineCollection } from "@pi-controller/document";
import { nodeIdSchema, sha256Schema } from "@pi-controller/schema";
import type * as z from "zod";
import { signedJobSchema } from "./model/definition.ts";

/** For a long job, `text` is only an outline without its program, and the signed text is kept beside the document. */
const recordSchema = signedJobSchema.extend({
  /** That of the signed text. */
  digest: sha256Schema.optional(),
  /** The node to ask for it first. */
  holder: nodeIdSchema.optional(),
});
export type StandingRecord = z.infer<typeof recordSchema>;

/** Schedules and services in the mesh document, by name. Any member can write there, so each node verifies them. */
export const standingJobsCollection = defineCollection({
  name: "standing-jobs",
  backup: { part: "jobs" },
  schema: recordSchema,
});
