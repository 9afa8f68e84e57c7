// The job database is what keeps a node from running a job twice, so a node that loses it has to remember when.
import { existsSync, statSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { findDamage, isDamage, moveAside } from "@pi-controller/database";
import { errorMessage, ifThere, writePrivateFile } from "@pi-controller/runtime";
import type { SchedulerContext } from "../ports.ts";
import { openJobDatabase } from "./database.ts";

const lossPathOf = (path: string): string => `${path}.lost-at`;

/** Whether there is a job database at this path, or there was one. */
export function hasHistory(path: string): boolean {
  return existsSync(path) || existsSync(lossPathOf(path));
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
    const files = [path, `${path}-wal`].filter((file) => existsSync(file));
    const lostAtMs = Math.ceil(Math.max(now(), ...files.map((file) => statSync(file).mtimeMs)));
    const damage = damageOf(path);
    if (damage !== undefined) {
      // First, so that no crash leaves a node with neither the database nor the time.
      await writePrivateFile(lossPathOf(path), new Date(lostAtMs).toISOString());
      const movedTo = moveAside(path, now());
      logger.warn({ damage, movedTo }, "The job database is damaged; starting a new job history");
    }
  }
  const text = await ifThere(readFile(lossPathOf(path), "utf8"));
  return text === undefined ? undefined : Date.parse(text) || now();
}

/** @returns undefined if the database is sound */
function damageOf(path: string): string | undefined {
  // SQLite would take it for a new database.
  if (statSync(path).size === 0) return "the file is empty";
  try {
    using database = openJobDatabase(path);
    return findDamage(database);
  } catch (error) {
    if (isDamage(error)) return errorMessage(error);
    throw error;
  }
}
