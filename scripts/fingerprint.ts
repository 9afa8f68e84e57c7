import { createHash } from "node:crypto";
import { type Dirent, globSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { repositoryRoot } from "./processes.ts";

const WHOLE_TREE = "/**/*";

/** Changes with the names and contents of the files that patterns match below `root`. Tests and hidden files are left out. */
export function fingerprintOf(patterns: readonly string[], root: string = repositoryRoot): string {
  const hash = createHash("sha256");
  const paths = patterns
    .flatMap((pattern) => entriesOf(pattern, root))
    .filter((entry) => entry.isFile() && !entry.name.startsWith(".") && !entry.name.endsWith(".test.ts"))
    .map((entry) => join(entry.parentPath, entry.name));
  for (const path of new Set(paths.sort())) hash.update(path.slice(root.length)).update(readFileSync(path));
  return hash.digest("hex");
}

/** Listing a tree is several times faster than matching each of its files. */
function entriesOf(pattern: string, root: string): Dirent[] {
  if (!pattern.endsWith(WHOLE_TREE)) return globSync(pattern, { cwd: root, withFileTypes: true });
  return globSync(pattern.slice(0, -WHOLE_TREE.length), { cwd: root }).flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, withFileTypes: true }),
  );
}
