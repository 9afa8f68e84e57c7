// The newest Compose, Caddy and restic, which `.ci/run system` installs from conda-forge. Debian's versions are years older.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { cacheDirectory } from "./build-cache.ts";

const prefix = join(cacheDirectory, "programs", "newest");

export const newestProgramsDirectory: string = join(prefix, "bin");
/** Whether all tests use them instead of Debian's. */
export const usesNewestPrograms: boolean = process.env.NEWEST_PROGRAMS === "1";

export function newestProgramsMissing(): string | undefined {
  if (existsSync(newestProgramsDirectory)) return undefined;
  return `run \`micromamba create -p ${prefix} -c conda-forge docker-compose caddy restic\``;
}
