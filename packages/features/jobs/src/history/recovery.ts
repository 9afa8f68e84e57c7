// The job database is what keeps a node from running a job twice, so a node that loses it has to remember when.
// That is why the manifest does not declare it: the peer would set it aside without noting the time.
import { existsSync } from "node:fs";
import { readdir, readFile, stat } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { moveAside } from "@pi-controller/database";
import { ifThere, writePrivateFile } from "@pi-controller/runtime";
import type { SchedulerContext } from "../ports.ts";
import { checkJobDatabase } from "./database.ts";

const lossPathOf = (path: string): string => `${path}.lost-at`;

/** Whether there is a job database at this path, or there was one. */
export function hasHistory(path: string): boolean {
  return existsSync(path) || existsSync(lossPathOf(path));
}

/** @returns the name of the copy that `recoverHistory` has set aside; undefined if there is none */
export async function findDamagedCopy(path: string): Promise<string | undefined> {
  const names = await ifThere(readdir(dirname(path)));
  // The names of its journal files go on after the timestamp.
  return names?.find((name) => name.startsWith(`${basename(path)}.damaged-`) && name.endsWith("Z"));
}

/**
 * Moves the job database aside if it is damaged. It must not be open.
 *
 * @returns when this node last lost its database, in Unix ms; undefined if it never has
 * @throws the errors of the file system, and those of SQLite other than damage
 */
export async function recoverHistory(
  { logger, now }: Pick<SchedulerContext, "logger" | "now">,
  path: string,
): Promise<number | undefined> {
  if (existsSync(path)) {
    // After a power cut the clock may be behind the last write. Opening the file changes these times.
    const files = await Promise.all([path, `${path}-wal`].map((file) => ifThere(stat(file))));
    const lostAtMs = Math.ceil(Math.max(now(), ...files.map((file) => file?.mtimeMs ?? 0)));
    const damage = await checkJobDatabase(path);
    if (damage !== undefined) {
      // First, so that no crash leaves a node with neither the database nor the time.
      await writePrivateFile(lossPathOf(path), new Date(lostAtMs).toISOString());
      const movedTo = await moveAside(path, now());
      logger.warn({ damage, movedTo }, "The job database is damaged; starting a new job history");
    }
  }
  const text = await ifThere(readFile(lossPathOf(path), "utf8"));
  return text === undefined ? undefined : Date.parse(text) || now();
}
