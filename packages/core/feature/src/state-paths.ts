import { join } from "node:path";
import type { Manifest, PathsOf } from "@pi-controller/schema";

/** Resolves a manifest's `stateFiles` in a data directory. Creates nothing. */
export function statePaths<Declared extends Manifest>(
  { stateFiles = {} }: Declared,
  directory: string,
): PathsOf<Declared> {
  const paths = Object.entries(stateFiles).map(([key, { name }]) => [key, join(directory, name)]);
  return Object.fromEntries(paths) as PathsOf<Declared>;
}
