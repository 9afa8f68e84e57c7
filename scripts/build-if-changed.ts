import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { secondsSince } from "./processes.ts";
import { reserve } from "./reservation.ts";

const STAMP = ".sources";

export interface CachedBuild {
  /** Its name in messages, such as "the manual". A step of another build has none, and is not reported. */
  readonly what?: string;
  readonly directory: string;
  /** The entries of the directory that belong to another build. All others are removed before this one runs. */
  readonly keep?: readonly string[];
  /** Returns the fingerprint of the sources. */
  readonly sources: () => string;
  /** Fills the directory. */
  readonly build: () => Promise<void>;
}

/**
 * Runs a build, unless its directory holds a finished build of the same sources. Waits while another process builds there.
 *
 * @throws what the build throws
 */
export async function buildIfChanged({
  build,
  directory,
  keep = [],
  sources,
  what,
}: CachedBuild): Promise<void> {
  using _reservation = await reserve(directory);
  const fingerprint = sources();
  if (builtFrom(directory) === fingerprint) return;
  const startedMs = performance.now();
  mkdirSync(directory, { recursive: true });
  // The stamp is removed first and written last, so that an interrupted build never looks finished.
  for (const name of [STAMP, ...readdirSync(directory)]) {
    if (!keep.includes(name)) rmSync(join(directory, name), { recursive: true, force: true });
  }
  await build();
  // If a file was edited meanwhile, the result may match neither version of the sources.
  if (sources() === fingerprint) writeFileSync(join(directory, STAMP), fingerprint);
  if (what !== undefined) console.log(`Built ${what} (${secondsSince(startedMs)}).`);
}

/** The fingerprint of the sources that a directory was built from; undefined if it is not built. */
export function builtFrom(directory: string): string | undefined {
  const stamp = join(directory, STAMP);
  return existsSync(stamp) ? readFileSync(stamp, "utf8") : undefined;
}
