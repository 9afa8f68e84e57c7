import { join } from "node:path";
import { jobActions } from "../root/index.ts";
import { type RunnerContext, usesSystemd } from "../runner/create-runner.ts";
import { JobDirectories, type JobDirectoriesComponents } from "./job-directories.ts";
import { plainDirectories, sandboxedDirectories } from "./store.ts";

/** @param directory the feature's own, which holds the jobs' directories if runs are child processes */
export function createDirectories(
  context: RunnerContext & Omit<JobDirectoriesComponents, "store">,
  directory: string,
): JobDirectories {
  const store = usesSystemd(context)
    ? sandboxedDirectories(context.rootClient(jobActions))
    : plainDirectories(join(directory, "directories"));
  return new JobDirectories({ ...context, store });
}
