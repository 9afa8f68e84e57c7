import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

interface Manifest {
  readonly name: string;
  readonly exports: Readonly<Record<string, string>>;
  readonly dependencies: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

export interface WorkspacePackage {
  /** Such as `@pi-controller/pins`. */
  readonly name: string;
  /** Relative to the repository, such as `packages/features/pins`. */
  readonly directory: string;
  /** The keys of its `exports`, such as `./contract`. */
  readonly entryPoints: readonly string[];
  /** Names of the packages that it imports, also in tests. */
  readonly dependencies: readonly string[];
}

const PATTERNS = ["packages/*", "packages/{core,edges,features}/*", "{manual,peer,test,ui}"];

/** Reads the packages of the repository at `root`, sorted by name. */
export function readWorkspace(root: string): WorkspacePackage[] {
  const files = globSync(
    PATTERNS.map((pattern) => `${pattern}/package.json`),
    { cwd: root },
  );
  return files
    .map((file) => {
      const { name, exports, dependencies, devDependencies } = readManifest(join(root, file));
      return {
        name,
        directory: dirname(file),
        entryPoints: Object.keys(exports ?? {}),
        dependencies: Object.keys({ ...dependencies, ...devDependencies }),
      };
    })
    .toSorted((one, other) => one.name.localeCompare(other.name, "en"));
}

export function readManifest(file: string): Manifest {
  return JSON.parse(readFileSync(file, "utf8")) as Manifest;
}
