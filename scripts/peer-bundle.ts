// What the peer's two bundles have in common: the one that ships, and the one that `npm start` runs.
import { cpSync } from "node:fs";
import { basename, join } from "node:path";
import type { BuildOptions, Metafile } from "esbuild";
import { bundle } from "./bundle.ts";
import { repositoryRoot } from "./processes.ts";

const PERL_PROGRAMS = [
  "packages/core/hardware/src/guard/output-guard.pl",
  "packages/features/jobs/src/runner/job-supervisor.pl",
];

export const MANIFEST_THREAD = "packages/features/clusters/src/templates/manifest-thread.ts";

/** classic-level looks for its addon in the folder `prebuilds` beside its code. */
export const LEVEL_ADDONS = "chunks/prebuilds";

/** The options for the peer's own code, which must be written to the folder `chunks`. */
export function peerOptions(): BuildOptions {
  return {
    // ssh2 uses the first only to choose a cipher, and grpc-js the second only for services that we do not offer.
    external: ["cpu-features", "@grpc/proto-loader"],
    // Koa needs only the media types that the API names. Its two tables of 2,500 would take 2 MB.
    alias: { "mime-db": join(import.meta.dirname, "media-types.json") },
    // One day earlier, so that a node that is a few minutes behind and installs this build at once does not consider its
    // clock wrong.
    define: { PI_CONTROLLER_BUILD_DATE_MS: String(Date.now() - 86_400_000) },
  };
}

/** Adds LevelDB's addon, and the worker threads and programs that the peer starts. */
export function buildCompanions(directory: string): Promise<Metafile> {
  for (const program of PERL_PROGRAMS)
    cpSync(join(repositoryRoot, program), join(directory, basename(program)));
  const prebuilds = join(repositoryRoot, "packages/core/document/node_modules/classic-level/prebuilds");
  for (const addon of ["linux-x64/classic-level.node", "linux-arm64/classic-level.armv8.node"])
    cpSync(join(prebuilds, addon), join(directory, LEVEL_ADDONS, addon));
  // Each is bundled by itself: a worker that shared the peer's chunks would need a second copy of their code.
  return bundle({
    entryPoints: [
      "packages/core/hardware/src/gpio/gpiod/switching-thread.ts",
      MANIFEST_THREAD,
      "packages/features/machine/src/peripherals/peripherals-program.ts",
    ],
    outdir: directory,
    entryNames: "[name]",
  });
}
