import { defineCollection } from "@pi-controller/document";
import { signedJobSchema } from "./model/definition.ts";

/** Schedules and services in the mesh document, by name. Any member can write there, so each node verifies them. */
export const standingJobsCollection = defineCollection({
  name: "standing-jobs",
  backup: { part: "jobs" },
  schema: signedJobSchema,
});
