import type { RootAccess } from "@pi-controller/hosts";
import { docker, inspect, list } from "./docker.ts";
import { APP_LABEL } from "./places.ts";
import { readInstallation } from "./state.ts";

export interface AppVolume {
  readonly name: string;
  /** Its folder on this node. */
  readonly path: string;
}

interface VolumeDescription {
  readonly Name: string;
  readonly Mountpoint: string;
  readonly Driver: string;
  readonly Options: object | null;
}

/**
 * Lists the volumes that hold an app's data, including those that only earlier revisions used. Volumes that stand for
 * something else, such as an NFS share, are left out.
 */
export async function listAppVolumes(access: RootAccess, app: string): Promise<readonly AppVolume[]> {
  const labelled = await list(access, "volume", `${APP_LABEL}=${app}`);
  // A volume that existed before the app cannot get our label.
  const used = (await readInstallation(access, app))?.volumes ?? [];
  const volumes = await inspect<VolumeDescription>(
    access,
    "volume",
    [...new Set([...labelled, ...used])].toSorted(),
  );
  return volumes
    .filter(({ Driver, Options }) => Driver === "local" && Object.keys(Options ?? {}).length === 0)
    .map(({ Mountpoint, Name }) => ({ name: Name, path: Mountpoint }));
}

/** Creates an empty volume that Compose accepts as the app's own, unless it exists. */
export async function createAppVolume(access: RootAccess, app: string, name: string): Promise<AppVolume> {
  const labels = [
    `${APP_LABEL}=${app}`,
    `com.docker.compose.project=${app}`,
    `com.docker.compose.volume=${name.startsWith(`${app}_`) ? name.slice(app.length + 1) : name}`,
  ];
  await docker(access, ["volume", "create", ...labels.map((label) => `--label=${label}`), "--", name]);
  const path = await docker(access, ["volume", "inspect", "--format={{.Mountpoint}}", "--", name]);
  return { name, path: path.trim() };
}
