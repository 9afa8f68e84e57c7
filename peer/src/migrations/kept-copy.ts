// The copy of the old files, which works like SQLite's rollback journal. Its name says which files count:
//
//   before-upgrade.new   those in the data directory. The copy is incomplete
//   migration-journal    those in the copy. Whoever finds it puts them back
//   before-upgrade       those in the data directory. Going back renames the copy to the journal
import { existsSync } from "node:fs";
import { copyFile, mkdir, readdir, readFile, realpath, rename, rm, stat, truncate } from "node:fs/promises";
import { dirname, join } from "node:path";
import { spareNameOf } from "@pi-controller/feature/state";
import { ifThere, syncPath, writePrivateFile } from "@pi-controller/runtime";
import { isManaged, parseJson, type StateFile } from "@pi-controller/schema";
import { wipePaths } from "@pi-controller/trust";
import * as z from "zod";
import {
  BEFORE_UPGRADE,
  DOCUMENTS,
  KEY_FILES,
  MIGRATION_JOURNAL,
  OWNED_FILES,
} from "../storage/data-directory.ts";
import { checkpointDatabases, WAL } from "../storage/databases.ts";
import { FORMAT_FILE } from "./format.ts";

const UNFINISHED = `${BEFORE_UPGRADE}.new`;
const INDEX = "index.json";

const indexSchema = z.object({
  format: z.int(),
  upgradedAtMs: z.number(),
  /** What the copy stands for. A name without a file did not exist then, and is deleted on the way back. */
  names: z.array(z.string()),
});
export type KeptIndex = z.infer<typeof indexSchema>;

/**
 * The files that a rollback restores, which are all that a migration may change. Keys, counters and logouts must never go backwards,
 * and neither must the folders of jobs and apps, which record what has run. Logs and history are not worth losing.
 */
function keptNamesOf(file: StateFile): string[] {
  const { backup, name } = file;
  if (name.includes("/") || KEY_FILES.includes(name)) return [];
  if (isManaged(file)) return [name, spareNameOf(file) ?? []].flat();
  const stays = "omitted" in backup && (backup.omitted === "identity" || backup.omitted === "log");
  const isState = name === DOCUMENTS || !["directory", "input", "scratch"].includes(file.kind);
  return isState && !stays && !file.isLarge ? [name] : [];
}

/**
 * Copies the files, and runs `migrate`. If that fails or is killed, `rollBack` returns to the old files.
 *
 * @param formerNames files that only the old format has
 * @throws MeshError FAILED_PRECONDITION if a peer is using the directory
 */
export async function withKeptCopy(
  dataDir: string,
  { formerNames, ...about }: Omit<KeptIndex, "names"> & { readonly formerNames: readonly string[] },
  migrate: () => Promise<void>,
): Promise<void> {
  await checkpointDatabases(dataDir);
  await discardKeptCopy(dataDir);
  const index: KeptIndex = {
    ...about,
    names: [...OWNED_FILES.flatMap(keptNamesOf), ...formerNames, FORMAT_FILE],
  };
  const copy = join(dataDir, UNFINISHED);
  try {
    await mkdir(copy, { mode: 0o700 });
    for (const name of index.names) await copyIfThere(join(dataDir, name), join(copy, name));
    await writePrivateFile(join(copy, INDEX), JSON.stringify(index));
    await renameDurably(dataDir, UNFINISHED, MIGRATION_JOURNAL);
  } finally {
    await wipePaths([copy]);
  }
  await migrate();
  await renameDurably(dataDir, MIGRATION_JOURNAL, BEFORE_UPGRADE);
}

/** @returns undefined if there is no usable copy */
export async function readKeptIndex(dataDir: string): Promise<KeptIndex | undefined> {
  const text = await ifThere(readFile(join(dataDir, BEFORE_UPGRADE, INDEX), "utf8"));
  return indexSchema.safeParse(parseJson(text ?? "")).data;
}

/** Returns to the files of before the upgrade. @throws MeshError FAILED_PRECONDITION if a peer is using the directory */
export async function restoreKeptCopy(dataDir: string): Promise<void> {
  await checkpointDatabases(dataDir);
  await renameDurably(dataDir, BEFORE_UPGRADE, MIGRATION_JOURNAL);
  await rollBack(dataDir);
}

/** Puts back the journal's files, if there is one. After a kill, call it again. */
export async function rollBack(dataDir: string): Promise<void> {
  const journal = join(dataDir, MIGRATION_JOURNAL);
  if (!existsSync(journal)) return;
  const { names } = indexSchema.parse(parseJson(await readFile(join(journal, INDEX), "utf8")));
  // First, so that there is room on a full disk.
  for (const name of names) await clear(join(dataDir, name), existsSync(join(journal, name)));
  for (const name of names) await copyIfThere(join(journal, name), join(dataDir, name));
  await discard(dataDir, MIGRATION_JOURNAL);
}

export function discardKeptCopy(dataDir: string): Promise<void> {
  return discard(dataDir, BEFORE_UPGRADE);
}

/** Renames first, so that a kill never leaves half a copy under a name that counts. It holds secrets, so it is overwritten. */
async function discard(dataDir: string, name: string): Promise<void> {
  await wipePaths([join(dataDir, UNFINISHED)]);
  await ifThere(renameDurably(dataDir, name, UNFINISHED));
  await wipePaths([join(dataDir, UNFINISHED)]);
}

/** @param returns whether it is written again. It then stays a link, if a user has moved it to another disk */
async function clear(path: string, returns: boolean): Promise<void> {
  const real = await ifThere(realpath(path));
  if (real === undefined) return;
  // SQLite would apply the newer log to the old database.
  await rm(real + WAL, { force: true });
  if (!returns) await rm(path, { recursive: true });
  else if ((await stat(real)).isFile()) await truncate(real);
  else for (const entry of await readdir(real)) await rm(join(real, entry), { recursive: true });
  await syncPath(dirname(real));
}

/** Follows links on both sides. Unlike `fs.cp`, it resolves only once the copy would survive a power cut. */
async function copyIfThere(source: string, target: string): Promise<void> {
  const stats = await ifThere(stat(source));
  if (stats === undefined) return;
  await mkdir(dirname(target), { recursive: true, mode: 0o700 });
  if (stats.isDirectory()) {
    await mkdir(target, { recursive: true, mode: 0o700 });
    for (const entry of await readdir(source)) await copyIfThere(join(source, entry), join(target, entry));
  } else await copyFile(source, target);
  await Promise.all([syncPath(target), syncPath(dirname(target))]);
}

async function renameDurably(dataDir: string, from: string, to: string): Promise<void> {
  await rename(join(dataDir, from), join(dataDir, to));
  await syncPath(dataDir);
}
