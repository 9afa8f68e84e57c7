// Bundles the programs that run as root. Each has its code in one file, which is read once, so a running program never
// meets the code of another version when the package is upgraded.
import type { Metafile } from "esbuild";
import { bundle, sourcesIn } from "./bundle.ts";

const PROGRAMS = {
  // Somebody waits for each start of these two, so they use a compile cache.
  helper: "scripts/root-entry.ts",
  "helper-program": "peer/src/helper/main.ts",
  apps: "scripts/root-entry.ts",
  "apps-program": "peer/src/helper/apps.ts",
  card: "peer/src/card/main.ts",
  "apt-keys": "peer/src/helper/apt-keys.ts",
  "dma-program": "packages/core/hardware/src/pigpio/dma-program.ts",
} as const;

/**
 * Makes NAME.mjs for each program.
 *
 * @throws Error if a program contains LevelDB, whose addon only the peer can find. The program would fail when it reached that import
 */
export async function buildHelper(directory: string): Promise<Metafile> {
  const metafile = await bundle({ entryPoints: PROGRAMS, outdir: directory });
  if (sourcesIn(metafile).some((file) => file.includes("/classic-level/")))
    throw new Error("A program that runs as root imports LevelDB. Use @pi-controller/document/definitions");
  return metafile;
}

export async function buildRootProgram(name: keyof typeof PROGRAMS, directory: string): Promise<void> {
  await bundle({ entryPoints: { [name]: PROGRAMS[name] }, outdir: directory });
}
