// How the resource store keeps a schedule or service. Users read and write it through the procedures in `jobs.ts`.
import { defineResource } from "@pi-controller/procedures/resource";
import { correlationIdSchema, sha256Schema } from "@pi-controller/schema";
import * as z from "zod";
import { secretsBindingSchema } from "./attachments.ts";
import { MAX_STANDING_JOBS, READ_JOB_CONTENTS, RUN_JOBS } from "./jobs.ts";
import { jobKindOf, jobNameSchema, jobSpecSchema } from "./spec.ts";

export const jobResource = defineResource({
  kind: "jobs",
  noun: "job",
  limit: MAX_STANDING_JOBS,
  verbs: ["history", "undo"],
  rights: { list: READ_JOB_CONTENTS, get: READ_JOB_CONTENTS, save: RUN_JOBS, delete: RUN_JOBS },
  details: {
    history: { summary: "List the latest revisions of a schedule or service, newest first" },
    undo: { summary: "Undo the last change of a schedule or service, or go back to an earlier revision" },
  },
  spec: z.object({
    name: jobNameSchema,
    spec: jobSpecSchema.refine((spec) => jobKindOf(spec) !== "once", "must be a schedule or service"),
    /** Set if the program is too long for the mesh document. `spec` then lacks it. */
    programDigest: sha256Schema.optional(),
    paused: z.boolean(),
    /** Whether its schedule follows the mesh's time zone. */
    followsZone: z.boolean().optional(),
    secrets: secretsBindingSchema.optional(),
    /** For a job that somebody else has paused: its author, if resuming it would lend them rights. */
    untrustedAuthor: z.string().max(256).optional(),
    correlationId: correlationIdSchema,
  }),
});
export type StandingJob = z.infer<typeof jobResource.spec>;
