// From the store of 0.4.0 and earlier, which had its own layout in LevelDB, to that of y-leveldb.
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { encodeJson } from "@pi-controller/mesh";
import { type Logger, syncPath } from "@pi-controller/runtime";
import { ClassicLevel } from "classic-level";
import * as Y from "yjs";
import * as z from "zod";
import { checkDirectory, DATABASE, FORMAT, MARKER } from "../store/level-directory.ts";
import { damagedError, toMeshError } from "../store/level-errors.ts";
import { levelStore } from "../store/level-store.ts";
import { type LogChange, STORAGE_LOG } from "../store/store.ts";
import { type OldLogs, readOldLogs } from "./old-layout.ts";

const oldStateSchema = z.object({
  unchecked: z.object({ own: z.unknown().optional(), wasEmpty: z.boolean().optional() }).optional(),
});

/**
 * Rewrites a store in place, so the caller must keep a copy, and put it back after an error or a kill. A damaged store stays as it
 * is: the start then reports the damage, and `--recover` sets the store aside.
 *
 * @throws MeshError as the `Store` port does, but never DATA_LOSS for the old store
 */
export async function migrate(directory: string, logger: Logger): Promise<void> {
  const path = join(directory, DATABASE);
  if (!existsSync(path)) return;
  let changes: readonly LogChange[];
  try {
    const format = await checkDirectory(directory);
    if (format === FORMAT) return;
    changes = changesFor(await readOldLogs(directory, format), directory);
  } catch (cause) {
    const error = toMeshError(cause, directory);
    if (error.code !== "DATA_LOSS") throw error;
    return logger.warn({ error }, "The document store is damaged, and was not migrated");
  }
  await ClassicLevel.destroy(path);
  await rm(join(directory, MARKER), { force: true });
  const store = levelStore({ directory });
  await store.open();
  await store.write(changes).finally(() => store.close());
  // LevelDB does not sync the renaming of its CURRENT file.
  await syncPath(path);
}

function changesFor(logs: OldLogs, directory: string): LogChange[] {
  try {
    return [...logs].flatMap(([log, entries]): LogChange[] => {
      if (log === STORAGE_LOG) return [{ kind: "replace", log, entry: stateOf(entries) }];
      // y-leveldb applies a document's first update, and must not fail once the old store is gone.
      Y.applyUpdate(new Y.Doc(), entries[0]);
      return entries.map((entry) => ({ kind: "append", log, entry }));
    });
  } catch (error) {
    throw damagedError(directory, error);
  }
}

/** Release 0.1.0 appended to the store's metadata instead of replacing it. Its first `unchecked` mark with content counts. */
function stateOf(entries: readonly Buffer[]): Uint8Array {
  const marks = entries.flatMap(
    (entry) => oldStateSchema.parse(JSON.parse(entry.toString())).unchecked ?? [],
  );
  const deciding = marks.find(({ own, wasEmpty }) => own !== undefined || wasEmpty === true);
  return encodeJson({ unchecked: deciding ?? marks[0] });
}
