// The root helper's operations on the directories that outlast a job's runs.
import { type RootAccess, runChecked, type SourceFile } from "@pi-controller/hosts";
import { packDirectory, unpackDirectory } from "./archives.ts";
import { JOB_DIRECTORIES, jobDirectoryOf, PEER_GROUP } from "./places.ts";
import { isJobUserId, newJobUserId } from "./users.ts";

/** For a directory with very many files, on a slow card. */
const SLOW = { timeoutMs: 600_000 };

/**
 * Creates a job's directory, or hands its files over after the job has gained or lost root. Unprivileged runs take the user id
 * of the directory, so otherwise no file has to change its owner.
 */
export async function prepareDirectory(
  access: RootAccess,
  { asRoot, key }: { readonly key: string; readonly asRoot: boolean },
): Promise<void> {
  const path = jobDirectoryOf(key);
  const owner = asRoot ? 0 : newJobUserId();
  await createParent(access);
  await runChecked(access, "mkdir", ["--parents", path]);
  // A root job's container may run as any user. The parent keeps everybody else out.
  await runChecked(access, "chmod", [asRoot ? "0777" : "0700", path]);
  // chown follows no links, and changes the top directory last, so an interrupted change is repeated.
  await runChecked(access, "chown", ["--recursive", "--no-dereference", `${owner}:${owner}`, path], SLOW);
}

/** The user id for an unprivileged run with this directory. @throws MeshError if it does not exist */
export async function userOfDirectory(access: RootAccess, key: string): Promise<number> {
  const owner = Number(await runChecked(access, "stat", ["--format=%u", jobDirectoryOf(key)]));
  // A run as root may have taken the directory since it was prepared.
  return isJobUserId(owner) ? owner : newJobUserId();
}

/** The disk space that a directory takes, in bytes. */
export async function measureDirectory(access: RootAccess, key: string): Promise<number> {
  // du still prints the total if it fails, as when a run deletes a file meanwhile.
  const args = ["--summarize", "--block-size=1", "--one-file-system", jobDirectoryOf(key)];
  return Number.parseInt((await access.run("du", args, SLOW)).stdout, 10) || 0;
}

/** @param ifEmpty leaves a directory that has anything in it */
export async function removeDirectory(
  access: RootAccess,
  { ifEmpty, key }: { readonly key: string; readonly ifEmpty: boolean },
): Promise<void> {
  const path = jobDirectoryOf(key);
  if (ifEmpty) await access.run("rmdir", [path]);
  // A root job may have mounted another disk in it.
  else await runChecked(access, "rm", ["--recursive", "--force", "--one-file-system", path], SLOW);
}

/** See `packDirectory`. */
export function saveDirectory(access: RootAccess, key: string): Promise<string | null> {
  return packDirectory(access, jobDirectoryOf(key));
}

/** See `unpackDirectory`. */
export async function restoreDirectory(
  access: RootAccess,
  { archive, key }: { readonly key: string; readonly archive: SourceFile },
): Promise<boolean> {
  await createParent(access);
  return unpackDirectory(access, jobDirectoryOf(key), archive);
}

async function createParent(access: RootAccess): Promise<void> {
  await runChecked(access, "install", [
    "--directory",
    `--group=${PEER_GROUP}`,
    "--mode=0750",
    JOB_DIRECTORIES,
  ]);
}
