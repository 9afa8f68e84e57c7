import type { JobStore } from "../history/job-store.ts";
import { type AcceptedJob, hasDirectory } from "../model/definition.ts";
import type { DirectoriesPort, DirectoryUse, SchedulerContext } from "../ports.ts";
import type { RunRequest } from "../runner/runner.ts";

export interface RunDirectoryComponents extends Pick<SchedulerContext, "evidence" | "logger"> {
  readonly directories?: DirectoriesPort | undefined;
  readonly store: Pick<JobStore, "job">;
}

/** Gives a run its job's directory, if the job has a name of its own. @returns what to add to the run's request */
export async function openDirectory(
  { directories, evidence, store }: RunDirectoryComponents,
  job: AcceptedJob,
  run: Pick<DirectoryUse, "hasStarted" | "stopRun"> & { readonly id: string },
): Promise<Pick<RunRequest, "directory" | "env">> {
  if (directories === undefined || !hasDirectory(job)) return {};
  // A triggered run works on its schedule's files, whoever has triggered it.
  const { signed } = (job.copyOf === undefined ? undefined : store.job(job.copyOf)) ?? job;
  const { signer, userId } = evidence.recallIntent(signed.signature);
  const { key, path } = await directories.open(run.id, {
    name: job.spec.name,
    signer: { userId, refusal: (access) => (signer ? signer.refusal(access) : "The user is disabled") },
    asRoot: job.spec.asRoot,
    isOneOff: job.isNamed === true,
    hasStarted: run.hasStarted,
    stopRun: run.stopRun,
  });
  return { directory: key, env: { PI_CONTROLLER_JOB_DIR: path } };
}

/** Never fails, because the run must get its result. */
export async function closeDirectory(
  { directories, logger }: RunDirectoryComponents,
  job: AcceptedJob,
  run: string,
): Promise<void> {
  if (!hasDirectory(job)) return;
  await directories
    ?.close(run)
    .catch((error: unknown) => logger.warn({ error, run }, "Could not release a job's directory"));
}
