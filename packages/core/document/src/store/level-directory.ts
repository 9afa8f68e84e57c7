// A store's directory holds LevelDB's files, and a marker that keeps a wiped database from being mistaken for a new one.
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { ifThere, writePrivateFile } from "@pi-controller/runtime";
import { MeshError, parseJson } from "@pi-controller/schema";
import * as z from "zod";

/** The layout of y-leveldb. Lower numbers are those of `migrations/`. */
export const FORMAT = 4;
export const MARKER = "format.json";
export const DATABASE = "level";

const markerSchema = z.object({ format: z.int().positive() });

/**
 * Call it before opening the database.
 *
 * @returns the format that the marker states; undefined before the first write
 * @throws MeshError DATA_LOSS if the directory is damaged, FAILED_PRECONDITION if a newer version wrote it
 */
export async function checkDirectory(directory: string): Promise<number | undefined> {
  const path = join(directory, MARKER);
  const text = await ifThere(readFile(path, "utf8"));
  const format = markerSchema.safeParse(parseJson(text ?? "")).data?.format;
  if (text !== undefined && format === undefined) throw new MeshError("DATA_LOSS", `${path} is damaged`);
  if (format !== undefined && format > FORMAT) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `The data in ${directory} was written by a newer version of Pi-Controller: upgrade this peer`,
    );
  }
  // If only the CURRENT file is missing, LevelDB creates a new database and deletes the old files.
  const files = (await ifThere(readdir(join(directory, DATABASE)))) ?? [];
  if (!files.includes("CURRENT") && files.some((file) => /\.(ldb|sst|log)$/.test(file))) {
    throw new MeshError("DATA_LOSS", `The database in ${directory} is missing its CURRENT file`);
  }
  return format;
}

export function writeMarker(directory: string): Promise<void> {
  return writePrivateFile(join(directory, MARKER), JSON.stringify({ format: FORMAT }));
}
