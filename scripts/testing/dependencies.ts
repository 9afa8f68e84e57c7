// Which files a module depends on, judged by the paths in its string literals. Unlike an import graph, this also finds
// the programs that a test starts and the data that it reads. When in doubt, it assumes a dependency.
import { dirname, join, matchesGlob } from "node:path";

export interface Repository {
  /** Every file, relative to the root. Includes files that the change deletes. */
  readonly paths: readonly string[];
  /** @returns the file's text; empty if it was deleted */
  readonly read: (path: string) => string;
}

const MODULE = /\.(tsx?|mjs)$/;
const TYPE_IMPORT = /^(import|export) type \{[^}]*\} from "[^"]+"/gm;
/** Only modules that know where they are can read folders. Elsewhere, "docs" or "peer" is just a word. */
const LOCATES_FILES = /import\.meta\.(url|dirname)|repositoryRoot/;
/** A parent folder or a bare wildcard is only the starting point for a more specific path. */
const UNSPECIFIC = /^[./*]+$/;

/**
 * @param leaves files that nothing depends on, even if a glob matches them
 * @returns the changed files, and every module that depends on one of them, directly or not
 */
export function dependentsOf(
  changed: readonly string[],
  repository: Repository,
  leaves: readonly string[],
): Set<string> {
  const dependents = directDependents(repository);
  for (const leaf of leaves) dependents.delete(leaf);
  const reached = new Set(changed);
  // Iterating over a set also visits what is added meanwhile.
  for (const path of reached) for (const dependent of dependents.get(path) ?? []) reached.add(dependent);
  return reached;
}

function directDependents(repository: Repository): Map<string, string[]> {
  const { paths, read } = repository;
  const exported = packageExports(repository);
  const dependents = new Map<string, string[]>(paths.map((path) => [path, []]));
  for (const module of paths.filter((path) => MODULE.test(path))) {
    const source = read(module).replaceAll(TYPE_IMPORT, "");
    const locatesFiles = LOCATES_FILES.test(source);
    for (const literal of new Set(Array.from(source.matchAll(/"([^"\s]+)"/g), ([, text = ""]) => text))) {
      const targets = [exported.get(literal) ?? literal, join(dirname(module), literal)];
      const isPattern = locatesFiles && !UNSPECIFIC.test(literal);
      const contents = isPattern ? targets.flatMap((target) => expand(target, paths)) : [];
      for (const path of [...targets, ...contents]) dependents.get(path)?.push(module);
    }
  }
  return dependents;
}

/** The files that match a glob, or the data files in a folder. */
function expand(target: string, paths: readonly string[]): string[] {
  if (target.includes("*")) return paths.filter((path) => matchesGlob(path, target));
  const folder = join(target, "/");
  return paths.filter((path) => path.startsWith(folder) && !MODULE.test(path));
}

/** Maps each import specifier of a workspace package to its file. */
function packageExports({ paths, read }: Repository): Map<string, string> {
  const files = new Map<string, string>();
  for (const path of paths.filter((each) => each.endsWith("/package.json"))) {
    const manifest = JSON.parse(read(path) || "{}") as { name?: string; exports?: Record<string, string> };
    for (const [subpath, file] of Object.entries(manifest.exports ?? {})) {
      files.set(join(manifest.name ?? "", subpath), join(dirname(path), file));
    }
  }
  return files;
}
