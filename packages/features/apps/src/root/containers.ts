// An app's containers. They are found by their label, so stopping and removing them needs none of the app's files.
import type { RootAccess } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import { composeArguments, composeEnvironment } from "./compose.ts";
import { type ContainerDescription, inStopOrder, statusOf, withNetworkUsers } from "./container-status.ts";
import { dockerFailure, dockerOn, inspect, list } from "./docker.ts";
import { siteOf } from "./mount-site.ts";
import { APP_LABEL, placesOf, revisionFolder } from "./places.ts";
import { noteUse, requireData } from "./presence.ts";
import type { ContainerStatus } from "./results.ts";
import { requireInstallation } from "./state.ts";

/** Allows for a long `stop_grace_period`, and is shorter than the time for which the peer waits for the helper. */
const STOP_TIMEOUT_MS = 780_000;
const START_TIMEOUT_MS = 600_000;

/** Lists the containers of an app, or all on the node. */
export async function listContainers(access: RootAccess, app?: string): Promise<readonly ContainerStatus[]> {
  const ids = await list(access, "container", app && `${APP_LABEL}=${app}`);
  const containers = await inspect<ContainerDescription>(access, "container", ids);
  return containers.map(statusOf).toSorted((one, other) => one.name.localeCompare(other.name));
}

/** Stops an app's containers. It does not change the app's mode. */
export async function stopApp(access: RootAccess, app: string): Promise<void> {
  await stopContainers(access, await listContainers(access, app));
}

async function stopContainers(access: RootAccess, containers: readonly ContainerStatus[]): Promise<void> {
  for (const group of inStopOrder(containers)) {
    await dockerOn(access, ["container", "stop"], idsOf(group), STOP_TIMEOUT_MS);
  }
}

/** Stops and removes containers, and keeps their volumes. */
async function removeContainers(access: RootAccess, containers: readonly ContainerStatus[]): Promise<void> {
  await stopContainers(access, containers);
  await dockerOn(access, ["container", "rm", "--force"], idsOf(containers));
}

/** Removes an app's containers and networks, and keeps its data. */
export async function takeDown(access: RootAccess, app: string): Promise<void> {
  await removeContainers(access, await listContainers(access, app));
  const networks = await list(access, "network", `${APP_LABEL}=${app}`);
  // Docker keeps a network that other containers have joined, which is no reason to fail.
  if (networks.length > 0) await access.run("docker", ["network", "rm", ...networks]);
}

/**
 * Creates and starts the containers of the installed revision, without waiting for their health. Only a task can call it.
 *
 * @throws MeshError FAILED_PRECONDITION if the app's gate is closed or its data is missing, or with Compose's error
 */
export async function startApp(access: RootAccess, app: string, timeoutMs = START_TIMEOUT_MS): Promise<void> {
  const installation = await requireInstallation(access, app);
  const { override, project } = placesOf(app);
  await requireOpenGate(access, app);
  await requireData(siteOf(access, app));
  // Compose's `--remove-orphans` would also remove containers without our label.
  const orphans = (await listContainers(access, app)).filter(
    ({ service }) => !Object.hasOwn(installation.imageIds, service ?? ""),
  );
  await removeContainers(access, orphans);
  // A container can write to the project's folder, and would become root by editing the Compose file there. So Compose
  // sees the revision's own files at that path, while Docker mounts the real folder.
  const showRevision = 'mount --bind -o ro "$1" "$2" && cd "$2" && shift 2 && exec "$@"';
  const result = await access.run(
    "unshare",
    [
      ...["--mount", "sh", "-c", showRevision, "sh", revisionFolder(app, installation.digest), project],
      ...[...composeEnvironment(app), ...composeArguments(installation), `--file=${override}`],
      ...["up", "--detach", "--no-build"],
    ],
    { timeoutMs },
  );
  await noteUse(siteOf(access, app));
  if (result.exitCode !== 0) throw dockerFailure(result);
}

/** @throws MeshError NOT_FOUND for an unknown service, FAILED_PRECONDITION if the app's gate is closed */
export async function restartApp(access: RootAccess, app: string, service?: string): Promise<void> {
  const { imageIds } = await requireInstallation(access, app);
  if (service !== undefined && !Object.hasOwn(imageIds, service)) {
    const known = Object.keys(imageIds).join(", ");
    throw new MeshError("NOT_FOUND", `App ${app} has no service ${service}. Its services are: ${known}`);
  }
  await requireOpenGate(access, app);
  const containers = await listContainers(access, app);
  const ids = withNetworkUsers(
    idsOf(containers.filter((container) => service === undefined || container.service === service)),
    await inspect<ContainerDescription>(access, "container", idsOf(containers)),
  );
  await stopContainers(
    access,
    containers.filter(({ id }) => ids.includes(id)),
  );
  await startApp(access, app);
}

async function requireOpenGate(access: RootAccess, app: string): Promise<void> {
  if (await access.exists(placesOf(app).gate)) return;
  throw new MeshError("FAILED_PRECONDITION", `App ${app} is not active on this node`);
}

function idsOf(containers: readonly ContainerStatus[]): readonly string[] {
  return containers.map(({ id }) => id);
}
