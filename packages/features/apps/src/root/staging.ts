// Holds a revision's files in RAM until it is installed, so that planning leaves no secrets on a node's disk.
import { randomUUID } from "node:crypto";
import { type RootAccess, runChecked } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import type { AppFile } from "../contract/index.ts";
import { modeOf } from "../files/content.ts";
import { requireAllowed } from "./permission.ts";
import { revisionFolder, STAGING_FOLDER, stagingFolder } from "./places.ts";

const KEEP_STAGED_MINUTES = 24 * 60;
/** `RootAccess` writes only text, and an app's files may be binary. */
const DECODE = 'base64 --decode | install -D --mode="$1" /dev/stdin "$2"';
const COPY_FOR_ALL =
  'install --directory --mode=0700 "$1"; cp --recursive "$2" "$3"; chmod --recursive a+rX "$3"';

interface RevisionName {
  readonly app: string;
  readonly digest: string;
}

export async function stageFiles(
  access: RootAccess,
  { app, digest, files }: RevisionName & { readonly files: readonly AppFile[] },
): Promise<void> {
  await requireAllowed(access);
  await runChecked(access, "install", ["--directory", "--mode=0700", STAGING_FOLDER]);
  const isOld = ["-mindepth", "1", "-maxdepth", "1", "-mmin", `+${KEEP_STAGED_MINUTES}`];
  await access.run("find", [STAGING_FOLDER, ...isOld, "-exec", "rm", "-rf", "{}", "+"]);
  for (const file of files) {
    const args = [modeOf(file).toString(8).padStart(4, "0"), `${stagingFolder(app, digest)}/${file.path}`];
    await runChecked(access, "sh", ["-c", DECODE, "sh", ...args], { input: file.content });
  }
}

/** The folder with a revision's files, installed or staged. @throws MeshError NOT_FOUND */
export async function findFiles(access: RootAccess, { app, digest }: RevisionName): Promise<string> {
  for (const folder of [revisionFolder(app, digest), stagingFolder(app, digest)]) {
    if (await access.exists(folder)) return folder;
  }
  throw new MeshError("NOT_FOUND", `This node does not have the files of this revision of app ${app}`);
}

/** A temporary copy of a folder that any user can read. Its parent keeps the node's users out, so it has to be mounted elsewhere. */
export async function readableCopy(
  access: RootAccess,
  source: string,
): Promise<AsyncDisposable & { readonly folder: string }> {
  const folder = `${STAGING_FOLDER}/${randomUUID()}`;
  await runChecked(access, "sh", ["-ec", COPY_FOR_ALL, "sh", STAGING_FOLDER, source, folder]);
  return { folder, [Symbol.asyncDispose]: () => access.remove(folder) };
}
