// Creates the containers of an app that is moving here while it still runs on its old node.
//
// Docker starts no container that has never run, whatever its restart policy. It fills empty volumes with the image's files when it
// creates a container, but activating the app's data replaces all that a volume has.
import { type RootAccess, runChecked } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import { type AppData, flush } from "./app-data.ts";
import { composeCommand } from "./compose.ts";
import { START_TIMEOUT_MS, takeDown } from "./containers.ts";
import { readKept } from "./kept.ts";
import { findDockerRoot } from "./mount-site.ts";
import { placesOf } from "./places.ts";
import type { Installation } from "./results.ts";
import { readInstallation, readMode } from "./state.ts";

/**
 * Creates all containers and networks, or none: a mount may need a path that only comes with the data. The start creates what is
 * missing, or reports the reason.
 *
 * @throws MeshError FAILED_PRECONDITION unless the app is held
 */
export async function createContainers(access: RootAccess, installation: Installation): Promise<void> {
  const { app } = installation;
  const { gate } = placesOf(app);
  if ((await readMode(access, app))?.mode !== "held")
    throw new MeshError("FAILED_PRECONDITION", `App ${app} must be held first`);
  // After an interruption, a container may lack the secrets that Compose copies into it.
  await takeDown(access, app);
  // Docker refuses to create a container whose mount is missing. The mode stays, so neither the peer nor a boot starts the app.
  await runChecked(access, "mkdir", ["--parents", gate]);
  const command = [...composeCommand(installation), "up", "--no-start", "--no-build"];
  try {
    const { exitCode } = await access.run("unshare", command, { timeoutMs: START_TIMEOUT_MS });
    if (exitCode !== 0) await takeDown(access, app);
  } finally {
    await access.remove(gate);
  }
  // Docker does not sync the secrets that Compose copies into a container, and a move goes on after a power cut.
  await flush(access, await findDockerRoot(access));
}

/** Removes the containers if the arriving data lacks a volume. That volume is emptied, and only a new container fills it again. */
export async function dropUnfitContainers(data: AppData, app: string, kept: string): Promise<void> {
  const [copy, installation] = [await readKept(data, kept), await readInstallation(data.access, app)];
  const isMissing = (volume: string): boolean =>
    copy?.parts.every(({ name }) => name !== `volumes/${volume}`) === true;
  if (installation?.volumes.some(isMissing) === true) await takeDown(data.access, app);
}
