import { execFile } from "node:child_process";
import { mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { repositoryRoot } from "../../scripts/processes.ts";
import { buildCache } from "../support/build-cache.ts";
import type { Release } from "./releases.ts";

export interface BuiltRelease {
  /** Its sources, dependencies and `dist/`. */
  readonly tree: string;
  /** The command that starts its peer. */
  readonly program: readonly string[];
}

const run = promisify(execFile);

/** Builds commit `$1` in folder `$2`. It runs under a lock, because several test files may ask for the same release at once. */
const BUILD = `
if [ -e "$2/built" ]; then exit; fi
rm -rf "$2"
mkdir "$2"
git archive --output "$2/sources.tar" "$1"
cd "$2"
tar --extract --file sources.tar
rm sources.tar
npm run build
touch built
`;

/**
 * Takes a release from the repository's history and builds it with its own `npm run build`. The result is cached.
 *
 * @throws Error if git does not have the commit, or the build fails
 */
export async function buildRelease({ commit }: Release): Promise<BuiltRelease> {
  const tree = buildCache("release", commit, []);
  mkdirSync(dirname(tree), { recursive: true });
  await run("flock", [`${tree}.lock`, "sh", "-ec", BUILD, "sh", commit, tree], { cwd: repositoryRoot });
  const peer = join(tree, "dist", "peer.mjs");
  return { tree, program: [process.execPath, "--disable-warning=ExperimentalWarning", peer] };
}
