import { memoryCgroupState, type UnprivilegedAccess } from "@pi-controller/hosts";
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
  const { stdout } = await access.run("stat", ["--dereference", "--format=%u %a", SETTINGS_FILE]);
  const [owner, mode = ""] = stdout.trim().split(" ");
  return owner === "0" && (Number.parseInt(mode, 8) & 0o022) === 0;
}
