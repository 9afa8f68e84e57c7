import type { RootAccess, UnprivilegedAccess } from "../root-access.ts";
import { runChecked } from "./run-checked.ts";

/** The folder that mkfs creates at the top of an otherwise empty disk. */
const LOST_AND_FOUND = "lost+found";

/** @returns the sorted names in a folder, without `lost+found`; empty if the folder does not exist */
export async function listFolder(access: RootAccess, folder: string): Promise<readonly string[]> {
  if (!(await access.exists(folder))) return [];
  // The trailing slash follows a folder that is a symbolic link to another disk.
  const args = [`${folder}/`, "-mindepth", "1", "-maxdepth", "1", "-printf", "%f\\0"];
  const names = (await runChecked(access, "find", args)).split("\0");
  return names.filter((name) => name !== "" && name !== LOST_AND_FOUND).toSorted();
}

/** Removes the folders that are empty, in the given order. Mount points and symbolic links stay. */
export async function removeEmptyFolders(access: RootAccess, folders: readonly string[]): Promise<void> {
  await access.run("rmdir", ["--ignore-fail-on-non-empty", ...folders]);
}

/** Whether root owns a file or folder, and nobody else may change it. */
export async function isWritableOnlyByRoot(access: UnprivilegedAccess, path: string): Promise<boolean> {
  const { stdout } = await access.run("stat", ["--dereference", "--format=%u %a", path]);
  const [owner, mode = ""] = stdout.trim().split(" ");
  return owner === "0" && (Number.parseInt(mode, 8) & 0o022) === 0;
}
