import { join } from "node:path";
import { isManaged, type Manifest, type PathsOf } from "@pi-controller/schema";

/** Resolves a manifest's raw files in a data directory. Creates nothing. */
export function statePaths<Declared extends Manifest>(
  { stateFiles = {} }: Declared,
  directory: string,
): PathsOf<Declared> {
  const paths = Object.entries(stateFiles)
    .filter(([, file]) => !isManaged(file))
    .map(([key, { name }]) => [key, join(directory, name)]);
  return Object.fromEntries(paths) as PathsOf<Declared>;
}
