import { isWritableOnlyByRoot, memoryCgroupState, type UnprivilegedAccess } from "@pi-controller/hosts";
import { SETTINGS_FILE } from "./places.ts";
import { CRUN, PODMAN } from "./podman.ts";

export async function hasMemoryCgroup(access: UnprivilegedAccess): Promise<boolean> {
  return (await memoryCgroupState(access)).memoryCgroup === "on";
}

export async function hasPodman(access: UnprivilegedAccess): Promise<boolean> {
  return (await access.exists(PODMAN)) && (await access.exists(CRUN));
}

/** Whether the machine's owner has allowed runs as root, in a file that only root can change. */
export async function allowsRoot(access: UnprivilegedAccess): Promise<boolean> {
  // Asked for every job, and on most nodes there is no such file.
  if (!(await access.exists(SETTINGS_FILE))) return false;
  if (!/^allow-root:[ \t]+true[ \t]*(#.*)?$/m.test((await access.read(SETTINGS_FILE)) ?? "")) return false;
  return isWritableOnlyByRoot(access, SETTINGS_FILE);
}
