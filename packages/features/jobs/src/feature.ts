import { join } from "node:path";
import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { BackupPart } from "@pi-controller/feature/backup";
import { withResources } from "@pi-controller/feature/resources";
import type { ClusterAccess } from "@pi-controller/kube";
import type { CallContext, JobRuns } from "@pi-controller/procedures";
import { labelMatcher } from "@pi-controller/roster";
import { backgroundService, type Service } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { type JobAttachments, jobAttachments } from "./attachments.ts";
import { jobsBackupPart } from "./backup-part.ts";
import { requireNotInCluster, withClusterJobs } from "./cluster/index.ts";
import { clusterTheftWatch } from "./cluster/theft-watch.ts";
import { directoriesFeature } from "./directories/feature.ts";
import { inputCopies } from "./files/input-copies.ts";
import { TextFiles } from "./files/text-files.ts";
import { lazyRunner } from "./lazy-runner.ts";
import type { manifest } from "./manifest.ts";
import { collectJobMetrics, NO_JOBS } from "./metrics.ts";
import { evictionPolicyRemoval } from "./migrations/eviction-policy.ts";
import { grantDigestOf } from "./model/definition.ts";
import { oldCopyWatch } from "./old-copy.ts";
import type { LocksPort, TemplateGrants } from "./ports.ts";
import { jobProblemSource } from "./problems/problem-source.ts";
import { JobPins, type JobPinsPorts } from "./runner/job-pins.ts";
import type { Runner } from "./runner/runner.ts";
import { SchedulerLoader } from "./scheduler-loader.ts";
import type { SensorCommands } from "./sensors/sensor-commands.ts";
import { jobRunsOf, serveScheduler } from "./serve.ts";
import { type JobResources, jobResources } from "./standing/kind.ts";
import { type ContainerTerminals, type TerminalPorts, terminalFeature } from "./terminal/feature.ts";

export interface JobsPorts extends Pick<TerminalPorts, "signAsUser"> {
  readonly clusters: ClusterAccess;
  readonly locks: LocksPort;
  readonly pins: JobPinsPorts;
  readonly templateGrants: TemplateGrants;
  /** Resolves once this node has tried the latest version of the device's template. Never rejects. */
  readonly catchUpOnTemplate: (device: string) => Promise<void>;
  /** The objects of a backup's part that a restore of the mesh has still to bring back. */
  readonly unrestoredNames: (part: string) => readonly string[];
}

export interface JobsFeature extends Feature {
  /** Identifies the jobs that call the API with a role. */
  readonly jobRuns: JobRuns;
  readonly terminals: ContainerTerminals;
  /** Loads the scheduler. @throws MeshError UNAVAILABLE while the peer starts or stops */
  readonly sensorCommands: () => Promise<SensorCommands>;
  /** Lets a node trigger a schedule in a user's absence; see `Submissions.grant` and `Submissions.triggerGranted`. */
  readonly triggers: {
    check(job: string): Promise<void>;
    grant(job: string, node: NodeId, call: CallContext): Promise<string>;
    run(job: string, grant: string): Promise<unknown>;
    /** The digest that a grant's signature covers. */
    grantDigestOf(job: string, node: NodeId): string;
  };
}

/** Jobs and terminals. */
export function jobsFeature(context: FeatureContext<typeof manifest>, ports: JobsPorts): JobsFeature {
  const { directory } = context.paths;
  const stopping = new AbortController();
  const runner = lazyRunner(async () => {
    const { createRunner } = await import("./runner/create-runner.ts");
    return createRunner(context, { directory, signal: stopping.signal });
  });
  const pins = new JobPins(ports.pins, runner);
  const directories = directoriesFeature(context);
  const oldCopy = oldCopyWatch(context);
  const inClusters = { ...context, clusters: ports.clusters };
  const resources: JobResources = jobResources(context, () => loader);
  const loader: SchedulerLoader = new SchedulerLoader(context, {
    databasePath: join(directory, "jobs.db"),
    resources,
    ports: () => ({
      apiUrl: context.apiUrl,
      attachments,
      catchUpOnTemplate: ports.catchUpOnTemplate,
      directories: directories.port,
      locks: ports.locks,
      oldCopy,
      pins,
      requireNotInCluster: (name, call) => requireNotInCluster(inClusters, name, call),
      runner,
      templateGrants: ports.templateGrants,
      texts: new TextFiles(join(directory, "texts")),
      unrestoredDirectories: () => ports.unrestoredNames("job-directories"),
    }),
  });
  const attachments = jobAttachments(
    context,
    {
      // If the scheduler could not start, nothing is thrown away.
      isNeeded: (sha256) => loader.loaded?.needs(sha256) ?? loader.hasJobs,
      matches: (selector, node) => selector === "" || labelMatcher(selector)(context.roster.get(node).value),
      hasFinished: async (lock) => (await loader.load()).hasFinished(lock),
      lockHolder: async (name) => (await loader.load()).lockHolder(name),
      standingSecrets: async () => (loader.isInUse ? (await loader.load()).standingSecrets() : []),
      outputFiles: (id) => runner.outputFiles(id),
    },
    directory,
  );
  const copies = inputCopies(
    { ...context, resources },
    attachments.inputs,
    () => loader.loaded?.standingJobs().flatMap(({ spec }) => spec.inputs) ?? [],
  );
  const procedures = serveScheduler(context, loader);
  const terminals = terminalFeature(context, { runner, signAsUser: ports.signAsUser });
  const spareSandbox = backgroundService("spare sandbox", (subscriptions) =>
    subscriptions.add(() => stopping.abort()),
  );
  const pinSockets = { name: "job pins", start: async () => undefined, stop: () => pins.stop() };

  return withResources<Omit<JobsFeature, keyof Feature>>([resources], {
    procedures: [
      ...withClusterJobs(procedures, inClusters),
      ...attachments.procedures,
      ...directories.procedures,
      ...terminals.procedures,
    ],
    terminals,
    triggers: {
      check: async (job) => (await loader.load()).api.submissions.checkGrantable(job),
      grant: async (job, node, call) => (await loader.load()).api.submissions.grant(job, node, call),
      run: async (job, grant) => (await loader.load()).api.submissions.triggerGranted(job, grant),
      grantDigestOf,
    },
    sensorCommands: async () => (await loader.load()).sensorCommands,
    jobRuns: jobRunsOf(context, loader),
    uploads: attachments.uploads,
    downloads: attachments.downloads,
    storageServices: [oldCopy],
    services: [
      spareSandbox,
      pinSockets,
      ...attachments.services,
      ...directories.services,
      copies,
      loader,
      ...terminals.services,
      containerSweep(context, loader, runner),
      evictionPolicyRemoval(ports.clusters, context.clock),
      clusterTheftWatch(inClusters),
    ],
    async followTimeZone(timeZone, call) {
      if (loader.isInUse) await (await loader.load()).api.submissions.followTimeZone(timeZone, call);
    },
    backupParts: [backupPart(context, loader, attachments), ...directories.backupParts],
    problems: jobProblemSource(context, loader),
    metrics: () => loader.loaded?.metrics() ?? collectJobMetrics(NO_JOBS),
  });
}

/** A new runner removes the containers that a power cut has left, which must not wait for the next run. */
function containerSweep(
  context: Pick<FeatureContext, "hasRoot" | "logger">,
  loader: SchedulerLoader,
  runner: Pick<Runner, "list">,
): Service {
  return backgroundService("job containers", () => {
    if (context.hasRoot() && loader.hasJobs)
      runner.list().catch((error: unknown) => context.logger.warn({ error }, "Could not list the runs"));
  });
}

function backupPart(
  context: Pick<FeatureContext, "files" | "nodes">,
  loader: SchedulerLoader,
  { inputs }: JobAttachments,
): BackupPart {
  const { files, nodes } = context;
  const load = async () => {
    const { SavedAttachments } = await import("./saved-attachments.ts");
    return new SavedAttachments({ files, inputs });
  };
  const isInMeshZone = (name: string) => loader.loaded?.standing.isInMeshZone(name) ?? false;
  return jobsBackupPart(() => loader.loaded?.standingJobs() ?? [], nodes, load, isInMeshZone);
}
