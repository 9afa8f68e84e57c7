import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

export interface Manifest {
  readonly name: string;
  readonly license: string;
  readonly exports: Readonly<Record<string, string>>;
  readonly dependencies: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

/**
 * Makes npm pack a build instead of a package's sources. `npm pack` runs it with `pack` before, and with `restore` after.
 *
 * @param build writes the files to pack, including package.json, into the given directory
 */
export async function npmPackage(
  directory: string,
  build: (directory: string, manifest: Manifest) => Promise<void>,
): Promise<void> {
  const manifestFile = join(directory, "package.json");
  /** Where the manifest of the repository is while npm packs the other one. */
  const keptFile = join(directory, ".types", "package.json");
  // If it already exists, an interrupted pack left it behind.
  if (existsSync(keptFile)) renameSync(keptFile, manifestFile);
  if (process.argv[2] === "restore") {
    rmSync(join(directory, "dist"), { recursive: true, force: true });
    return;
  }
  const manifest = readManifest(manifestFile);
  const text = readFileSync(manifestFile);
  mkdirSync(dirname(keptFile), { recursive: true });
  writeFileSync(keptFile, text);
  await build(directory, manifest);
}

export function readManifest(file: string): Manifest {
  return JSON.parse(readFileSync(file, "utf8")) as Manifest;
}
