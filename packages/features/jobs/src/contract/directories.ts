import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { RUN_JOBS } from "./jobs.ts";
import { jobNameSchema } from "./spec.ts";
import { unreachableSchema } from "./views.ts";

const path = "/api/v2/job-directories";

export const jobDirectorySchema = z.object({
  name: jobNameSchema.describe("The job's name"),
  node: nodeIdSchema,
  nodeName: z.string().max(128),
  owner: z.string().max(128).describe("The user whose job created it; their id if they have been removed"),
  bytes: z.int().nonnegative().describe("The disk space that it takes"),
  path: z.string().max(1_024).describe("Where it is on its node"),
});
export type JobDirectory = z.infer<typeof jobDirectorySchema>;

/** The directories that jobs keep between runs. */
const directoriesSchema = z.object({ items: z.array(jobDirectorySchema), unreachable: unreachableSchema });

export const listJobDirectories = procedure({
  name: "job-directories.list",
  summary: "List the directories that jobs keep between runs, with their sizes",
  description: "You see your own, and those that you may `get` as `job-directories`.",
  input: z.strictObject({
    name: jobNameSchema.optional().describe("Only those of the job with this name"),
    node: nodeIdSchema.optional().describe("Only those on this node"),
  }),
  output: directoriesSchema,
  right: { verb: "list", resource: "jobs" },
  http: { method: "GET", path },
});

export const deleteJobDirectories = procedure({
  name: "job-directories.delete",
  summary: "Delete a job's directory with all its files, on every node",
  description:
    "A node refuses while the job runs there. Another user's directory needs `delete` on `job-directories`.",
  input: z.strictObject({
    name: jobNameSchema.describe("The job's name"),
    node: nodeIdSchema.optional().describe("Only on this node"),
    owner: z.string().max(128).optional().describe("Only that of this user; required if several have one"),
  }),
  output: directoriesSchema,
  returns: "The directories that were deleted, and the nodes on which that failed",
  right: RUN_JOBS,
  changes: "configuration",
  effect: "destructive",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "DELETE", path: `${path}/{name}` },
});
