// Packs and unpacks a job's directory. GNU tar does both, because it follows no link even if a run swaps a folder for one meanwhile.
import { type RootAccess, runChecked, type SourceFile } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import { MAX_SAVED_DIRECTORY_BYTES } from "../contract/file-limits.ts";

/** The folder in a restored directory that has the files which were there before. */
export const REPLACED_FILES = "before-restore";

/** `head` ends tar as soon as the archive is too large. Set-user-ID bits are dropped, because the root helper may not set them. */
const PACK = `tar --create --gzip --sparse --one-file-system --numeric-owner --mode=a-s --directory="$1" . |
  head --bytes="$2" | base64 --wrap=0; exit "\${PIPESTATUS[0]}"`;
/** tar's exit code when a file has changed or vanished while it was read, as is usual during a run. */
const CHANGED_MEANWHILE = 1;

/**
 * @returns a compressed tar archive in base64; null if it would exceed `MAX_SAVED_DIRECTORY_BYTES`
 * @throws MeshError INTERNAL if a file cannot be read
 */
export async function packDirectory(access: RootAccess, path: string): Promise<string | null> {
  const args = ["--norc", "-c", PACK, "pack", path, String(MAX_SAVED_DIRECTORY_BYTES + 1)];
  const { exitCode, stdout } = await access.run("bash", args);
  if (Buffer.byteLength(stdout, "base64") > MAX_SAVED_DIRECTORY_BYTES) return null;
  if (exitCode <= CHANGED_MEANWHILE) return stdout;
  throw new MeshError("INTERNAL", `Could not read ${path}: tar failed with exit code ${exitCode}`);
}

/**
 * Puts an archive's files in the place of a directory, all at once. The present files move into `REPLACED_FILES`. As root, it
 * keeps the owners, so the job's runs get the user id that they had.
 *
 * @returns false if the directory already had the same files
 * @throws MeshError if the archive is damaged, or has a path that leads outside; the directory then stays as it is
 */
export async function unpackDirectory(
  access: RootAccess,
  path: string,
  archive: SourceFile,
): Promise<boolean> {
  const [copy, fresh] = [`${path}.tar.gz`, `${path}.unpacked`];
  await keepReplacedFiles(access, path);
  try {
    await access.copyIn(archive, copy, 0o600);
    // In an empty folder, tar refuses `..`, makes absolute paths relative, and creates links only after all files.
    await access.remove(fresh);
    await runChecked(access, "mkdir", ["--mode=0700", fresh]);
    const keeping = ["--preserve-permissions", "--numeric-owner"];
    await runChecked(access, "tar", [
      "--extract",
      "--gzip",
      ...keeping,
      `--file=${copy}`,
      `--directory=${fresh}`,
    ]);
    if (await isRestored(access, path, fresh)) return false;
    // So that `wasWrittenTo` is true for it.
    await runChecked(access, "touch", [fresh]);
    await runChecked(access, "sync", ["--file-system", fresh]);
    await access.run("rmdir", [path]);
    if (await access.exists(path)) await move(access, path, asideOf(path));
    await move(access, fresh, path);
    await keepReplacedFiles(access, path);
    await runChecked(access, "sync", ["--file-system", path]);
    return true;
  } finally {
    for (const each of [copy, fresh]) await access.remove(each);
  }
}

/** Whether an earlier attempt has succeeded, which may have added `REPLACED_FILES`. */
async function isRestored(access: RootAccess, path: string, fresh: string): Promise<boolean> {
  const added = (await access.exists(`${fresh}/${REPLACED_FILES}`)) ? [] : [`--exclude=${REPLACED_FILES}`];
  const args = ["--brief", "--recursive", "--no-dereference", ...added, fresh, path];
  return (await access.run("diff", args)).exitCode === 0;
}

/** Also finishes what an interruption has left. */
async function keepReplacedFiles(access: RootAccess, path: string): Promise<void> {
  const aside = asideOf(path);
  if (!(await access.exists(aside))) return;
  if (!(await access.exists(path))) return move(access, aside, path);
  await runChecked(access, "chown", ["--recursive", "--no-dereference", `--reference=${path}`, aside]);
  await move(access, aside, `${path}/${REPLACED_FILES}`);
}

function asideOf(path: string): string {
  return `${path}.replaced`;
}

/** Anything that has the target's name is renamed, and neither entered nor deleted. */
async function move(access: RootAccess, source: string, target: string): Promise<void> {
  await runChecked(access, "mv", ["--no-target-directory", "--backup=numbered", source, target]);
}
