import { isDeepStrictEqual } from "node:util";
import type { KnownNodes } from "@pi-controller/feature";
import type { BackupPart, Difference, PartRestoreRequest } from "@pi-controller/feature/backup";
import { demand, endDryRun } from "@pi-controller/procedures";
import { sha256Schema } from "@pi-controller/schema";
import * as z from "zod";
import type { SecretValues } from "./contract/attachments.ts";
import { MAX_SAVED_INPUT_BYTES } from "./contract/file-limits.ts";
import { pauseJob, RUN_JOBS, resumeJob, submitJob } from "./contract/jobs.ts";
import { jobNameSchema, jobSpecSchema, jobWithoutTimeZone } from "./contract/spec.ts";
import type { JobDefinition } from "./model/definition.ts";
import type { SavedAttachments } from "./saved-attachments.ts";

const HELD = ", paused because it was up for review: check it, then resume it";

const savedJobSchema = z.object({
  spec: jobSpecSchema.extend({ name: jobNameSchema }),
  isPaused: z.boolean(),
  /** Set if its schedule follows the mesh's time zone. */
  followsZone: z.boolean().optional(),
  secretNames: z.array(z.string()),
  /** Identifies the sealed copies of the values. */
  secretDigest: sha256Schema.optional(),
  /** Input files in base64, by SHA-256. A file that several jobs use is saved with the first. */
  files: z.record(z.string(), z.string()).optional(),
  /** By id, for the nodes that the job names. */
  nodeNames: z.record(z.string(), z.string()),
});
type SavedJob = z.infer<typeof savedJobSchema>;
type StandingJob = Pick<JobDefinition, "secrets" | "spec" | "state">;

type Inputs = Pick<SavedAttachments, "addInput" | "isInMesh" | "readInputs">;

/** What a job needs besides its spec. */
interface Supplies {
  readonly inputs: Inputs;
  /** The saved input files of all jobs. */
  readonly files: ReadonlyMap<string, string>;
  readonly secrets: SecretValues | undefined;
}

/**
 * Saves schedules and services. There is no `restore`, because a job needs the signature of a user who is logged in.
 *
 * @param isInMeshZone see `StandingJobs.isInMeshZone`
 */
export function jobsBackupPart(
  standingJobs: () => readonly StandingJob[],
  nodes: Pick<KnownNodes, "nameOf">,
  loadInputs: () => Promise<Inputs>,
  isInMeshZone: (name: string) => boolean,
): BackupPart<SavedJob[]> {
  const all = (): SavedJob[] =>
    standingJobs().map(({ secrets, spec, state }) => {
      const named = spec.placement.kind === "nodes" ? spec.placement.nodes : [];
      const nodeNames = Object.fromEntries(named.map((node) => [node, nodes.nameOf(node)]));
      return {
        spec,
        isPaused: state === "paused",
        secretNames: secrets?.names ?? [],
        nodeNames,
        ...(secrets && { secretDigest: secrets.digest }),
      };
    });
  return {
    name: "jobs",
    description: "Scheduled jobs and services, with their secrets and input files",
    stepTitle: "Restore job",
    signedKind: "job",
    schema: z.array(savedJobSchema),
    secrets: {
      neededBy: (saved) => saved.flatMap(({ secretDigest }) => secretDigest ?? []),
      namesIn: (saved) =>
        saved.flatMap(({ secretNames, spec }) =>
          secretNames.map((name) => `${name} of the job ${spec.name}`),
        ),
    },

    async save() {
      const saved = all();
      if (saved.length === 0) return undefined;
      const marked = saved.map((job) => (isInMeshZone(job.spec.name) ? { ...job, followsZone: true } : job));
      return withFiles(marked, await loadInputs());
    },

    ofNode: ({ id }) => all().filter(({ nodeNames }) => Object.hasOwn(nodeNames, id)),

    remarks: (saved, { occasion }) =>
      occasion === "restore" || occasion === "replacement" ? rootRemarks(saved) : [],

    summarize(saved, name) {
      const spec = saved.find((job) => job.spec.name === name)?.spec;
      const words = [spec?.image, spec?.script && "(script)", ...(spec?.command ?? [])];
      return words.filter(Boolean).join(" ");
    },

    async compare(saved, request) {
      const { savedValues } = await import("./secrets/saved-values.ts");
      const inputs = await loadInputs();
      const files = new Map(saved.flatMap((job) => Object.entries(job.files ?? {})));
      const current = new Map(standingJobs().map((job) => [job.spec.name, job]));
      return {
        names: saved.map(({ spec }) => spec.name),
        differences: saved.flatMap((job) => {
          const { secretDigest: digest = "", secretNames: names, spec } = job;
          const secrets = savedValues(spec.name, { digest, names }, request.secrets ?? []);
          return (
            differenceOf(
              { saved: job, current: current.get(spec.name) },
              { files, inputs, secrets },
              request,
            ) ?? []
          );
        }),
      };
    },
  };
}

/** Only the machine's owner may allow root, so no backup does. */
function rootRemarks(saved: readonly SavedJob[]): string[] {
  const names = saved.filter(({ spec }) => spec.asRoot).map(({ spec }) => spec.name);
  if (names.length === 0) return [];
  return [
    `These jobs run as root, so a new card needs allow-root: true in its /etc/pi-controller/jobs.yaml: ${names.join(", ")}.`,
  ];
}

async function withFiles(jobs: readonly SavedJob[], inputs: Inputs): Promise<SavedJob[]> {
  const contents = [...(await inputs.readInputs(jobs.flatMap(({ spec }) => spec.inputs)))];
  const byJob = Map.groupBy(contents, ([sha256]) =>
    jobs.find(({ spec }) => spec.inputs.some((file) => file.sha256 === sha256)),
  );
  return jobs.map((job) =>
    byJob.has(job) ? { ...job, files: Object.fromEntries(byJob.get(job) ?? []) } : job,
  );
}

/** Says what the job cannot be submitted without. */
function lackOf(
  { secretNames, spec }: SavedJob,
  { files, inputs, secrets }: Supplies,
): { readonly problem: string; readonly isTooLarge?: boolean } | undefined {
  if (secretNames.length > 0 && secrets === undefined)
    return { problem: `Its secrets were not saved: submit the job again with ${secretNames.join(", ")}` };
  const missing = spec.inputs.filter((file) => !files.has(file.sha256) && !inputs.isInMesh(file));
  if (missing.length === 0) return undefined;
  const savedBytes = [...files.values()].reduce((sum, file) => sum + Buffer.byteLength(file, "base64"), 0);
  return {
    problem: `These input files were not saved: ${missing.map(({ name }) => name).join(", ")}. Submit the job again with them`,
    // A file that would have fitted could not be read.
    isTooLarge: missing.every(({ bytes }) => savedBytes + bytes > MAX_SAVED_INPUT_BYTES),
  };
}

/** The values of a running job's secrets cannot be read, so only their names are compared. */
function differenceOf(
  { current, saved }: { readonly saved: SavedJob; readonly current: StandingJob | undefined },
  supplies: Supplies,
  { calls, context, occasion, successorOf, suspects = [] }: PartRestoreRequest,
): Difference | undefined {
  const { nodeNames, secretNames } = saved;
  const { name, placement } = saved.spec;
  // In a replacement the job is still there, and its signature can be renewed.
  const isHeld = suspects.includes(name) && occasion !== "replacement";
  const isPaused = saved.isPaused || isHeld;
  const savedNodes = placement.kind === "nodes" ? placement.nodes : [];
  const named = [...new Set(savedNodes.map((node) => successorOf(node, nodeNames[node]) ?? node))];
  const spec = {
    ...saved.spec,
    placement: placement.kind === "nodes" ? { ...placement, nodes: named } : placement,
  };
  const isSame = isDeepStrictEqual([current?.spec, current?.secrets?.names ?? []], [spec, secretNames]);
  const input = { id: name };
  if (isSame && (isHeld || (current?.state === "paused") === isPaused)) return undefined;
  if (isSame) {
    const apply = () => calls.call(isPaused ? pauseJob : resumeJob, input, context);
    return { name, change: isPaused ? "Pause it" : "Resume it", apply };
  }
  const change = current === undefined ? "Create it" : "Replace it with the saved version";
  const missing = savedNodes.find((node) => successorOf(node, nodeNames[node]) === undefined);
  if (missing !== undefined)
    return { name, change, problem: `${nodeNames[missing] ?? missing} is no longer in the mesh` };
  if (suspects.includes(name) && !isHeld)
    return {
      name,
      change,
      problem: "Its signature is no longer trusted. Review the job, and renew its signature or delete it",
    };
  const lack = lackOf(saved, supplies);
  if (lack !== undefined) return { name, change, ...lack };
  const { files, inputs, secrets } = supplies;
  async function apply(): Promise<unknown> {
    demand(context.requester, RUN_JOBS);
    for (const file of spec.inputs) {
      const content = files.get(file.sha256);
      if (content === undefined) continue;
      endDryRun(context);
      await inputs.addInput(file, content);
    }
    const request = saved.followsZone === true && current === undefined ? jobWithoutTimeZone(spec) : spec;
    return calls.call(submitJob, { ...request, paused: isPaused, ...(secrets && { secrets }) }, context);
  }
  return isHeld ? { name, change: change + HELD, caveat: HELD, apply } : { name, change, apply };
}
