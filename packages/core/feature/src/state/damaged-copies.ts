// The copies named NAME.damaged-TIME. They are the only record of damage, so it is still reported after a restart.
import type { StateFile } from "@pi-controller/schema";

export const DAMAGED = ".damaged-";

export interface Damage {
  readonly file: StateFile;
  /** What the copy's name adds to the file's. */
  readonly suffix: string;
}

export function damageSuffix(nowMs: number): string {
  return DAMAGED + new Date(nowMs).toISOString().replaceAll(/[:.]/g, "-");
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
