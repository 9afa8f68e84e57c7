import { existsSync } from "node:fs";
import type { FeatureContext } from "@pi-controller/feature";
import type { RootClient } from "@pi-controller/hosts";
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
 * Creates the runner for this machine. It creates no files before the first run.
 *
 * @param directory where runs are kept if they are child processes
 * @param signal ends its timers and its spare sandbox; runs keep going
 */
export async function createRunner(
  context: RunnerContext,
  { directory, signal }: { readonly directory: string; readonly signal: AbortSignal },
): Promise<Runner> {
  if (usesSystemd(context)) {
    const root = context.rootClient(jobActions);
    removeStrayContainers(root).catch((error: unknown) =>
      context.logger.warn({ error }, "Could not remove the containers of ended runs"),
    );
    return new SupervisedRunner({ ...context, launcher: new SystemdLauncher({ ...context, root, signal }) });
  }
  const launcher = new ChildLauncher(directory);
  await launcher.adoptRuns();
  return new SupervisedRunner({ ...context, launcher, lacksSandbox: !context.isSimulated });
}

/** A child process could read the peer's keys. So where the package is installed, a disabled helper means no jobs at all. */
export function usesSystemd({
  hasRoot,
  isSimulated,
}: Pick<RunnerContext, "hasRoot" | "isSimulated">): boolean {
  return !isSimulated && (hasRoot() || existsSync(`/usr/lib/systemd/system/${SLICE}`));
}

/** A power cut may have left some, with their secrets. */
async function removeStrayContainers(root: RootClient<typeof jobActions>): Promise<void> {
  if ((await root.hasRuns()) && (await root.hasPodman())) await root.removeStrayContainers();
}
