import type { RootAccess } from "../root-access.ts";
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
