import { join } from "node:path";
import type { Metafile } from "esbuild";
import { bundle, sourcesIn } from "./bundle.ts";
import { writeNpmManifest } from "./npm-package.ts";
import { MANIFEST_THREAD } from "./peer-bundle.ts";

/** The command exits before a larger heap would matter, and avoids the garbage collections of a small one. */
export const CLI_FLAGS = ["--min-semi-space-size=16"] as const;

/**
 * Builds the CLI: the small entry point pictl.mjs, and cli/program.mjs with all the rest. That file's name never changes, so
 * a new version replaces the old one in a user's compile cache.
 */
export function buildCli(directory: string): Promise<Metafile> {
  return bundle({
    entryPoints: { pictl: "packages/cli/src/main.ts", "cli/program": "packages/cli/src/program.ts" },
    outdir: directory,
  });
}

/** Writes the npm package of `pictl`, which has no dependency, into an empty directory. */
export async function buildCliPackage(directory: string): Promise<void> {
  const outdir = join(directory, "dist");
  const sources = sourcesIn(await buildCli(outdir), await bundle({ entryPoints: [MANIFEST_THREAD], outdir }));
  writeNpmManifest(directory, sources, {
    name: "@pi-controller/cli",
    description: "Controls a Pi-Controller mesh from a terminal",
    bin: { pictl: "./dist/pictl.mjs" },
    engines: { node: ">=26" },
  });
}
