import type { RootAccess } from "@pi-controller/hosts";
import { K3S_VOLUMES_FOLDER, listFolder, removeEmptyFolders } from "@pi-controller/hosts";
import { DATA_FOLDER, ownRecord, RANCHER_FOLDER } from "@pi-controller/hosts/k3s";
import { MeshError } from "@pi-controller/schema";
import { type K3sVolume } from "../contract/k3s-schemas.ts";

/** Somebody is waiting for a plan, and millions of files on an SD card take minutes to count. */
const MEASURE_WITHIN_MS = 5_000;

export async function listVolumes(access: RootAccess): Promise<readonly K3sVolume[]> {
  const paths = await volumePaths(access);
  if (paths.length === 0) return [];
  const sizes = await measure(access, paths);
  return paths.map((path) => ({ path, bytes: sizes.get(path) ?? null }));
}

export async function deleteVolumes(access: RootAccess): Promise<void> {
  if ((await ownRecord(access)) !== undefined) {
    throw new MeshError("FAILED_PRECONDITION", "Pods may still be using the volumes: remove K3s first");
  }
  for (const path of await volumePaths(access)) await access.remove(path);
  await removeEmptyFolders(access, [K3S_VOLUMES_FOLDER, DATA_FOLDER, RANCHER_FOLDER]);
}

async function volumePaths(access: RootAccess): Promise<readonly string[]> {
  return (await listFolder(access, K3S_VOLUMES_FOLDER)).map((name) => `${K3S_VOLUMES_FOLDER}/${name}`);
}

/** @returns disk usage in bytes by path; empty if measuring takes too long */
async function measure(access: RootAccess, paths: readonly string[]): Promise<ReadonlyMap<string, number>> {
  try {
    // The exit code is ignored: du fails when a running pod deletes a file, but still prints the totals.
    const { stdout } = await access.run("du", ["--summarize", "--block-size=1", "--null", ...paths], {
      timeoutMs: MEASURE_WITHIN_MS,
    });
    const lines = stdout.matchAll(/(\d+)\t([^\0]+)\0/g);
    return new Map([...lines].map(([, bytes, path = ""]) => [path, Number(bytes)]));
  } catch (error) {
    if (error instanceof MeshError && error.code === "DEADLINE_EXCEEDED") return new Map();
    throw error;
  }
}
