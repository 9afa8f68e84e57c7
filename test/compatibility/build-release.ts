import { execFile } from "node:child_process";
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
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

/**
 * Takes a release from the repository's history and builds it with its own `npm run build`. The result is cached.
 *
 * @throws Error if git does not have the commit, or the build fails
 */
export async function buildRelease({ commit, unknownVariables = [] }: Release): Promise<BuiltRelease> {
  const tree = buildCache("release", commit, []);
  const stamp = join(tree, "built");
  if (!existsSync(stamp)) {
    rmSync(tree, { recursive: true, force: true });
    mkdirSync(tree, { recursive: true });
    const archive = join(tree, "sources.tar");
    await run("git", ["archive", "--output", archive, commit], { cwd: repositoryRoot });
    await run("tar", ["--extract", "--file", archive], { cwd: tree });
    rmSync(archive);
    await run("npm", ["run", "build"], { cwd: tree });
    writeFileSync(stamp, "");
  }
  const peer = [process.execPath, "--disable-warning=ExperimentalWarning", join(tree, "dist", "peer.mjs")];
  return { tree, program: ["env", ...unknownVariables.flatMap((name) => ["-u", name]), ...peer] };
}
