import { join } from "node:path";
import { type BuildOptions, build } from "esbuild";
import { builtinsWhenUsed } from "./bundle-plugins.ts";
import { refuseNamesOfCommonJs } from "./common-js-imports.ts";
import { repositoryRoot } from "./processes.ts";

/** The command exits before a larger heap would matter, and avoids the garbage collections of a small one. */
export const CLI_FLAGS = ["--min-semi-space-size=16"] as const;

/**
 * Builds pictl.mjs, the CLI, which loads only the code for the invoked command.
 *
 * @param options for a Node other than the one that ships with the peer
 */
export async function buildCli(
  directory: string,
  version: string,
  options: Pick<BuildOptions, "inject" | "target"> = {},
): Promise<void> {
  const { metafile } = await build({
    entryPoints: { pictl: join(repositoryRoot, "packages/cli/src/main.ts") },
    // What `inputs` of the metafile are relative to.
    absWorkingDir: repositoryRoot,
    outdir: directory,
    outExtension: { ".js": ".mjs" },
    bundle: true,
    splitting: true,
    chunkNames: "cli/[name]-[hash]",
    minifySyntax: true,
    minifyWhitespace: true,
    platform: "node",
    format: "esm",
    target: "node24",
    ...options,
    plugins: [builtinsWhenUsed],
    define: { PI_CONTROLLER_VERSION: JSON.stringify(version) },
    metafile: true,
    logLevel: "warning",
  });
  refuseNamesOfCommonJs(metafile);
}
