// The SQLite databases in a data directory, or in a working copy of one.

import { readdir, realpath, stat } from "node:fs/promises";
import { join } from "node:path";
import { checkpointFile, describeFailure, isDamage } from "@pi-controller/database";
import { ifThere } from "@pi-controller/runtime";
import { isManaged } from "@pi-controller/schema";
import { OWNED_FILES } from "./data-directory.ts";

/** The suffix of a SQLite database's write-ahead log. */
export const WAL = "-wal";

/** The real paths of the databases, beside which SQLite keeps their logs. Skips large directories, which are never copied. */
export async function findDatabases(directory: string): Promise<string[]> {
  const databases: string[] = [];
  for (const name of await readdir(directory)) {
    if (!OWNED_FILES.some((file) => file.name === name && !isManaged(file) && !file.isLarge)) continue;
    const path = join(directory, name);
    const stats = await ifThere(stat(path));
    if (stats === undefined) continue;
    const files = stats.isDirectory() ? (await readdir(path)).map((entry) => join(path, entry)) : [path];
    for (const file of files) if (file.endsWith(".db")) databases.push(await realpath(file));
  }
  return databases;
}

/**
 * Makes each database complete without its log, unless it is damaged.
 *
 * @throws MeshError FAILED_PRECONDITION if one is in use; see `describeFailure` for the others
 */
export async function checkpointDatabases(directory: string): Promise<void> {
  for (const path of await findDatabases(directory)) {
    // A database that is in use always has a log.
    if ((await ifThere(stat(path + WAL))) === undefined) continue;
    await checkpointFile(path).catch((error: unknown) => {
      if (!isDamage(error)) throw describeFailure(error, { path, name: "database" });
    });
  }
}
