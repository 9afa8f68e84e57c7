// Brings a data directory to this version's format, forwards after an upgrade and backwards after a rollback.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { errorMessage, type Logger } from "@pi-controller/runtime";
import { MeshError, storageAdvice } from "@pi-controller/schema";
import { MIGRATION_JOURNAL, TRUST } from "../storage/data-directory.ts";
import { problemOfError } from "../storage/disk-problem.ts";
import type { MemoryDirectory } from "../storage/memory-directory.ts";
import { buildDateMs } from "../version.ts";
import { FORMAT, mendFormat, readFormat, writeFormat } from "./format.ts";
import type { MigrateComponents } from "./format-1.ts";

/** A peer that has nothing to migrate never loads it. */
const loadKeptCopy = () => import("./kept-copy.ts");

/**
 * Call it before anything reads the directory. It undoes an interrupted migration, and that of a newer version which was
 * rolled back to this one.
 *
 * @param recover whether to take a damaged statement of the format for this version's
 * @returns whether `migrate` is needed
 * @throws MeshError FAILED_PRECONDITION if the format is unknown
 */
export async function checkFormat(
  memory: MemoryDirectory,
  logger: Logger,
  recover = false,
): Promise<boolean> {
  const { dataDir } = memory;
  if (existsSync(join(dataDir, MIGRATION_JOURNAL))) await (await loadKeptCopy()).rollBack(dataDir);
  const format = await readFormat(dataDir).catch(async (error: unknown) => {
    if (!recover) throw error;
    await mendFormat(dataDir);
    return FORMAT;
  });
  if (format <= FORMAT) return format < FORMAT;
  const { readKeptIndex, restoreKeptCopy } = await loadKeptCopy();
  const kept = await readKeptIndex(dataDir);
  if (kept?.format !== FORMAT) {
    const what = `The data in ${dataDir} has format ${format}, and this version of Pi-Controller knows formats up to ${FORMAT}`;
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${what}. Nothing was changed. Install the newer version again`,
    );
  }
  await memory.remove();
  await restoreKeptCopy(dataDir);
  const upgradedAt = new Date(kept.upgradedAtMs).toISOString();
  logger.warn({ upgradedAt }, "A newer version has run here. The data is back as it was before that upgrade");
  return false;
}

/** Rewrites an older directory, and keeps a copy of the old files. @throws MeshError; the old files then still count */
export async function migrate(dataDir: string, { clock, keys, logger }: MigrateComponents): Promise<void> {
  // A node without a mesh has stored nothing but its identity.
  if (!existsSync(join(dataDir, TRUST))) return writeFormat(dataDir);
  const { rollBack, withKeptCopy } = await loadKeptCopy();
  const { FORMER_FILES, migrateToFormat1 } = await import("./format-1.ts");
  const format = await readFormat(dataDir);
  // A clock that is not set yet must not shorten the time for going back.
  const upgradedAtMs = Math.max(clock.now(), buildDateMs());
  try {
    await withKeptCopy(dataDir, { format, formerNames: FORMER_FILES, upgradedAtMs }, async () => {
      await migrateToFormat1(dataDir, { clock, keys, logger });
      await writeFormat(dataDir);
    });
  } catch (error) {
    // If this fails too, the next start repeats it.
    await rollBack(dataDir).catch((cause: unknown) =>
      logger.warn({ error: cause }, "Could not roll back yet"),
    );
    const isFull = problemOfError(error) === "full";
    throw notMigrated(dataDir, isFull ? diskReason("full") : errorMessage(error), error);
  }
  logger.info({ from: format, to: FORMAT }, "Migrated the data, and kept the old files for going back");
}

export function diskReason(problem: keyof typeof storageAdvice): string {
  return `its disk ${storageAdvice[problem].is}. ${storageAdvice[problem].remedy}`;
}

export function notMigrated(dataDir: string, reason: string, cause?: unknown): MeshError {
  const message = `The data in ${dataDir} is intact, but could not be migrated to this version: ${reason}`;
  return new MeshError("FAILED_PRECONDITION", message, { cause });
}
