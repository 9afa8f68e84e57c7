import { isDeepStrictEqual } from "node:util";
import type { KnownNodes } from "@pi-controller/feature";
import type { BackupPart, Difference, PartRestoreRequest } from "@pi-controller/feature/backup";
import * as z from "zod";
import { pauseJob, resumeJob, submitJob } from "./contract/jobs.ts";
import { jobNameSchema, jobSpecSchema } from "./contract/spec.ts";
import type { JobDefinition } from "./model/definition.ts";

const savedJobSchema = z.object({
  spec: jobSpecSchema.extend({ name: jobNameSchema }),
  isPaused: z.boolean(),
  /** Their values are never saved. */
  secretNames: z.array(z.string()),
  /** By id, for the nodes that the job names. */
  nodeNames: z.record(z.string(), z.string()),
});
type SavedJob = z.infer<typeof savedJobSchema>;
type StandingJob = Pick<JobDefinition, "secrets" | "spec" | "state">;

/** Saves schedules and services. There is no `restore`, because a job needs the signature of a user who is logged in. */
export function jobsBackupPart(
  standingJobs: () => readonly StandingJob[],
  nodes: Pick<KnownNodes, "nameOf">,
): BackupPart<SavedJob[]> {
  const all = (): SavedJob[] =>
    standingJobs().map(({ secrets, spec, state }) => {
      const named = spec.placement.kind === "nodes" ? spec.placement.nodes : [];
      const nodeNames = Object.fromEntries(named.map((node) => [node, nodes.nameOf(node)]));
      return { spec, isPaused: state === "paused", secretNames: secrets?.names ?? [], nodeNames };
    });
  return {
    name: "jobs",
    description: "Scheduled jobs and services, without their secrets and input files",
    schema: z.array(savedJobSchema),

    save() {
      const saved = all();
      return saved.length === 0 ? undefined : saved;
    },

    ofNode: ({ id }) => all().filter(({ nodeNames }) => Object.hasOwn(nodeNames, id)),

    summarize(saved, name) {
      const spec = saved.find((job) => job.spec.name === name)?.spec;
      const words = [spec?.image, spec?.script && "(script)", ...(spec?.command ?? [])];
      return words.filter(Boolean).join(" ");
    },

    compare(saved, request) {
      const current = new Map(standingJobs().map((job) => [job.spec.name, job]));
      return {
        names: saved.map(({ spec }) => spec.name),
        differences: saved.flatMap((job) => differenceOf(job, current.get(job.spec.name), request) ?? []),
      };
    },
  };
}

function differenceOf(
  saved: SavedJob,
  current: StandingJob | undefined,
  { calls, context, successorOf, suspects = [] }: PartRestoreRequest,
): Difference | undefined {
  const { isPaused, nodeNames, secretNames } = saved;
  const { name, placement } = saved.spec;
  const savedNodes = placement.kind === "nodes" ? placement.nodes : [];
  const named = [...new Set(savedNodes.map((node) => successorOf(node, nodeNames[node]) ?? node))];
  const spec = {
    ...saved.spec,
    placement: placement.kind === "nodes" ? { ...placement, nodes: named } : placement,
  };
  const isSame = isDeepStrictEqual(current?.spec, spec);
  const input = { id: name };
  if (isSame && (current?.state === "paused") === isPaused) return undefined;
  if (isSame) {
    const apply = () => calls.call(isPaused ? pauseJob : resumeJob, input, context);
    return { name, change: isPaused ? "Pause it" : "Resume it", apply };
  }
  const change = current === undefined ? "Create it" : "Replace it with the saved version";
  const missing = savedNodes.find((node) => successorOf(node, nodeNames[node]) === undefined);
  if (missing !== undefined)
    return { name, change, problem: `${nodeNames[missing] ?? missing} is no longer in the mesh` };
  if (suspects.includes(name))
    return {
      name,
      change,
      problem: "Its signature is no longer trusted. Review the job, and renew its signature or delete it",
    };
  if (secretNames.length > 0) {
    return {
      name,
      change,
      problem: `Backups do not contain secrets: submit the job again with ${secretNames.join(", ")}`,
    };
  }
  return { name, change, apply: () => calls.call(submitJob, { ...spec, paused: isPaused }, context) };
}
