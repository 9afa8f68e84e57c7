import { createHash } from "node:crypto";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { homedir } from "node:os";
import { join, relative } from "node:path";

/** Cache that persists between test runs, outside the repository. */
export const cacheDirectory = join(process.env.XDG_CACHE_HOME ?? join(homedir(), ".cache"), "pi-controller");

/**
 * The cache directory for a slow build that tests need, outside the repository. Creates nothing.
 *
 * @param name of the build, such as `kernel`
 * @param source its source, such as `linux-source-6.12`
 * @param files files and directories whose content decides the result
 * @returns a directory that depends on the name and all contents
 */
export function buildCache(name: string, source: string, files: readonly string[]): string {
  const hash = createHash("sha256").update(source).update(process.arch);
  for (const file of files) {
    for (const path of filesBelow(file))
      hash.update(`\0${relative(file, path)}\0`).update(readFileSync(path));
  }
  return join(cacheDirectory, name, hash.digest("hex").slice(0, 16));
}

function filesBelow(path: string): string[] {
  if (!statSync(path).isDirectory()) return [path];
  return readdirSync(path)
    .sort()
    .flatMap((entry) => filesBelow(join(path, entry)));
}
