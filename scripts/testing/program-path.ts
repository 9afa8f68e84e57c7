// Puts the programs that `.ci/run` has installed on the PATH. Import it before anything that looks for a program.
import { join } from "node:path";
import { cacheDirectory } from "../../test/support/build-cache.ts";
import {
  newestProgramsDirectory,
  newestProgramsMissing,
  usesNewestPrograms,
} from "../../test/support/newest-programs.ts";

const bin = (prefix: string): string => join(cacheDirectory, "programs", prefix, "bin");

// The clients come last, so that their Python does not replace the machine's.
process.env.PATH = [
  bin("kubernetes"),
  bin("servers"),
  bin("lint"),
  bin("browsers"),
  process.env.PATH,
  bin("clients"),
].join(":");

if (usesNewestPrograms) {
  const missing = newestProgramsMissing();
  if (missing !== undefined) throw new Error(`NEWEST_PROGRAMS is set, so first ${missing}`);
  process.env.PATH = `${newestProgramsDirectory}:${process.env.PATH}`;
}
