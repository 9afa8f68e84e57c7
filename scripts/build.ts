// `npm run build`: the peer without its dependencies' folders, with the web UI beside it, in dist/.
import {
  cpSync,
  globSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import { type Metafile, stop as stopEsbuild } from "esbuild";
import { buildCli, CLI_FLAGS } from "./build-cli.ts";
import { buildHelper } from "./build-helper.ts";
import { buildIfChanged, builtFrom } from "./build-if-changed.ts";
import { buildOpenApi, OPENAPI_SOURCES, openApiDirectory } from "./build-openapi.ts";
import { buildUi, checkBrowsers, manualDirectory, uiDirectory } from "./build-ui.ts";
import { BUNDLER_SOURCES, bundle, sourcesIn } from "./bundle.ts";
import { copyAddons } from "./bundle-addons.ts";
import { refuseNamesOfCommonJs } from "./common-js-imports.ts";
import { fingerprintOf } from "./fingerprint.ts";
import { buildCompanions, peerOptions } from "./peer-bundle.ts";
import { bundleDirectory, repositoryRoot } from "./processes.ts";
import { reserve } from "./reservation.ts";

/** Entries of dist/ other than the program: packages, build metadata, and data of peers and tests. */
const besideProgram: ReadonlySet<string> = new Set([
  "packages",
  "bundled.json",
  ".sources",
  "compile-cache",
  "test-meshes",
]);

/** The files and folders in dist/ that make up the program; a peer needs all of them. */
export function programParts(): readonly string[] {
  return readdirSync(bundleDirectory).filter((name) => !besideProgram.has(name));
}

/** For a machine with little memory: less garbage before a collection, and only one helper thread. */
export const runtimeFlags = ["--max-semi-space-size=1", "--v8-pool-size=1"] as const;

/**
 * Makes glibc return memory to the system (mallopt(3), bytes): one heap for all threads, and separate mappings for blocks
 * over 32 kB. Without a fixed threshold it keeps several MB that only start-up needed.
 */
export const runtimeEnvironment = {
  MALLOC_ARENA_MAX: "1",
  MALLOC_MMAP_THRESHOLD_: "32768",
  MALLOC_TRIM_THRESHOLD_: "65536",
  // A slow card occupies a thread for each file that waits for it; see runtime's file-sync.ts.
  UV_THREADPOOL_SIZE: "12",
} as const;

const assignments = Object.entries(runtimeEnvironment).map(([name, value]) => `${name}=${value}`);

export const LAUNCHER = `#!/bin/sh
# Starts the peer that lies beside this file, with settings for a machine with little memory; by the Node beside it, if
# there is one. Called pictl, it starts the command line.
self=$(readlink -f "$0")
here=\${self%/*}
if [ -z "$NODE" ] && [ -x "$here/node" ]; then NODE=$here/node; fi
case $0 in pictl | */pictl)
  # Keeps Node from parsing its bundled roots in advance: pictl names the roots of each connection itself.
  # Node refuses to start if the environment chooses other roots.
  if [ -z "$NODE_OPTIONS$NODE_USE_SYSTEM_CA" ]; then roots=--use-openssl-ca; else roots=; fi
  exec "\${NODE:-node}" ${CLI_FLAGS.join(" ")} $roots "$here/pictl.mjs" "$@" ;;
esac
if [ "$1" = allow-apps ]; then exec "\${NODE:-node}" "$here/apps.mjs" "$@"; fi
export ${assignments.join(" ")}
exec "\${NODE:-node}" ${runtimeFlags.join(" ")} "$here/peer.mjs" "$@"
`;

/** The bundle's sources. */
export const PEER_SOURCES: readonly string[] = [
  "packages/{*,*/*}/src/**/*",
  "{peer,packages/*,packages/*/*}/package.json",
  "{peer,ui}/src/**/*",
  "ui/public/**/*",
  "ui/*.{ts,html,json}",
  "scripts/{build,build-cli,build-helper,build-ui,bundle-addons,common-js-imports,precompress}.ts",
  "scripts/{peer-bundle.ts,peer-entry.ts,root-entry.ts,media-types.json}",
  BUNDLER_SOURCES,
  ...OPENAPI_SOURCES,
  "{package.json,pnpm-lock.yaml,tsconfig.base.json}",
];

/** `npm start` leaves these uncompiled, so they can appear after a build. */
const COMPILED_ADDONS = "packages/core/hardware/node_modules/{i2c-bus,spi-device}/build/Release/*.node";

/** A soft limit, for a Pi with 1 GB. esbuild needs about this much, so a lower one only costs CPU time. */
const ESBUILD_MEMORY_LIMIT = "550MiB";

/** Makes dist/peer.mjs and dist/pictl.mjs with their launchers, and dist/ui, unless they are there for these sources. */
export async function buildPeer(): Promise<void> {
  await buildIfChanged({
    what: "dist/peer.mjs",
    directory: bundleDirectory,
    keep: ["packages"],
    // The UI is copied as it was built, and its sources may have changed since.
    sources: () => `${fingerprintOf([...PEER_SOURCES, COMPILED_ADDONS])}-${builtFrom(uiDirectory)}`,
    build: buildPrograms,
  });
  await updateManual();
}

/** A change to the manual alone is not worth a new bundle. */
async function updateManual(): Promise<void> {
  using _reservation = await reserve(bundleDirectory);
  const manual = join(bundleDirectory, "ui", "manual");
  const sources = builtFrom(manualDirectory);
  if (sources !== undefined && builtFrom(manual) === sources) return;
  const unfinished = `${manual}.unfinished`;
  for (const folder of [manual, unfinished]) rmSync(folder, { recursive: true, force: true });
  cpSync(manualDirectory, unfinished, { recursive: true });
  renameSync(unfinished, manual);
}

async function buildPrograms(): Promise<void> {
  // It needs 300 MB, so it runs while nothing else holds memory.
  await stopEsbuild();
  await buildOpenApi();
  const sources = sourcesIn(await buildChunks(), await buildCompanions(bundleDirectory));
  warnOfWideSources();
  writeFileSync(join(bundleDirectory, "pi-controller"), LAUNCHER, { mode: 0o755 });
  symlinkSync("pi-controller", join(bundleDirectory, "pictl"));
  const filter = (path: string): boolean => basename(path) !== ".vite";
  cpSync(uiDirectory, join(bundleDirectory, "ui"), { recursive: true, filter });
  cpSync(join(openApiDirectory, "v2.json"), join(bundleDirectory, "openapi", "v2.json"));
  copyAddons(bundleDirectory, repositoryRoot);
  sources.push(...sourcesIn(await buildHelper(bundleDirectory), await buildCli(bundleDirectory)));
  writeFileSync(join(bundleDirectory, "bundled.json"), JSON.stringify([...new Set(sources)]));
  await stopEsbuild();
}

/** Runs a large build in an esbuild process of its own, whose memory is free again for the next step. */
async function withLittleMemory<Result>(runBuild: () => Promise<Result>): Promise<Result> {
  await stopEsbuild();
  const isLimited = "GOMEMLIMIT" in process.env;
  if (!isLimited) process.env.GOMEMLIMIT = ESBUILD_MEMORY_LIMIT;
  try {
    return await runBuild();
  } finally {
    // Other Go programs that this process starts must not inherit the limit.
    if (!isLimited) delete process.env.GOMEMLIMIT;
    await stopEsbuild();
  }
}

/** Makes dist/peer.mjs, and a chunk for each part that is loaded by `import()`. */
async function buildChunks(): Promise<Metafile> {
  const metafile = await withLittleMemory(() =>
    bundle({
      ...peerOptions(),
      entryPoints: { peer: "scripts/peer-entry.ts" },
      outdir: bundleDirectory,
      splitting: true,
      chunkNames: "chunks/[name]-[hash]",
    }),
  );
  refuseNamesOfCommonJs(metafile);
  return metafile;
}

/**
 * A program's source stays in memory while it runs, at one byte per character, or two if any character is outside Latin-1.
 * esbuild escapes such characters, except in regular expressions.
 */
function warnOfWideSources(): void {
  for (const file of globSync(["*.mjs", "chunks/*.mjs"], { cwd: bundleDirectory })) {
    const wide = /[^\0-\u00ff]/.exec(readFileSync(join(bundleDirectory, file), "utf8"));
    if (wide === null) continue;
    const near = wide.input.slice(Math.max(0, wide.index - 40), wide.index + 10);
    console.warn(`dist/${file} uses twice the memory because of an unescaped non-Latin-1 character: ${near}`);
  }
}

if (import.meta.main) {
  await buildUi();
  await checkBrowsers();
  await buildPeer();
}
