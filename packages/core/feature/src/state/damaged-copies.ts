// The copies named NAME.damaged-TIME. They are the only record of damage, so it is still reported after a restart.
import { readdir, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { StateFile } from "@pi-controller/schema";

const DAMAGED = ".damaged-";

export interface Damage {
  readonly file: StateFile;
  /** Appended to the file's name to name the copy. */
  readonly suffix: string;
}

export function damageSuffix(nowMs: number): string {
  return DAMAGED + new Date(nowMs).toISOString().replaceAll(/[:.]/g, "-");
}

/**
 * Removes a file's damaged copies, so that they cannot fill a failing card. The latest stays, and so does the first, which may
 * be the only one with the owner's data.
 */
export async function makeRoomForCopy(path: string): Promise<void> {
  const directory = dirname(path);
  const names = (await readdir(directory)).filter((name) => name.startsWith(basename(path) + DAMAGED));
  const copies = names.filter((name) => name.endsWith("Z")).toSorted();
  const surplus = copies.slice(1, -1);
  for (const name of names) {
    // This also matches a database's journal files.
    if (surplus.some((copy) => name.startsWith(copy))) await rm(join(directory, name), { recursive: true });
  }
}

/** Finds the damaged copies of `files` among the paths in a data directory. */
export function damageAmong(paths: readonly string[], files: readonly StateFile[]): Damage[] {
  const found = files.flatMap((file) =>
    paths
      .filter((path) => path.startsWith(file.name + DAMAGED) && path.endsWith("Z"))
      .map((path) => ({ file, suffix: path.slice(file.name.length) })),
  );
  // `--recover` sets intact files aside together with an essential one, and whoever ran it knows.
  const recoveries = found.filter(({ file }) => file.ifLost === undefined).map(({ suffix }) => suffix);
  return found.filter(({ suffix }) => !recoveries.includes(suffix));
}
