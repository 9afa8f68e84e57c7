import { existsSync } from "node:fs";
import type { FeatureContext } from "@pi-controller/feature";
import { jobActions } from "../root/index.ts";
import { SLICE } from "../root/places.ts";
import { ChildLauncher } from "./child-launcher.ts";
import type { Runner } from "./runner.ts";
import { SupervisedRunner } from "./supervised-runner.ts";
import { SystemdLauncher } from "./systemd-launcher.ts";

export type RunnerContext = Pick<
  FeatureContext,
  "clock" | "hasRoot" | "isSimulated" | "logger" | "rootClient"
>;

/**
 * Creates the runner for this machine. It holds no resources, so it needs no stopping, and it creates no files before the first run.
 *
 * @param directory where runs are kept if they are child processes
 */
export async function createRunner(
  context: RunnerContext,
  { directory }: { readonly directory: string },
): Promise<Runner> {
  // A child process could read the peer's keys. So where the package is installed, a disabled helper means no jobs at all.
  const isPackaged = context.hasRoot() || existsSync(`/usr/lib/systemd/system/${SLICE}`);
  if (isPackaged && !context.isSimulated) {
    return new SupervisedRunner({
      ...context,
      launcher: new SystemdLauncher(context.rootClient(jobActions)),
    });
  }
  const launcher = new ChildLauncher(directory);
  await launcher.adoptRuns();
  return new SupervisedRunner({ ...context, launcher });
}
