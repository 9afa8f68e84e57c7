// `npm run build`: the peer without its dependencies' folders, with the web UI beside it, in dist/.
import {
  cpSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, relative } from "node:path";
import { build, type Metafile, stop as stopEsbuild } from "esbuild";
import { buildCli, CLI_FLAGS } from "./build-cli.ts";
import { buildHelper } from "./build-helper.ts";
import { buildIfChanged, builtFrom } from "./build-if-changed.ts";
import { buildOpenApi, OPENAPI_SOURCES, openApiDirectory } from "./build-openapi.ts";
import { buildUi, checkBrowsers, manualDirectory, uiDirectory } from "./build-ui.ts";
import { copyAddons } from "./bundle-addons.ts";
import { builtinsWhenUsed } from "./bundle-plugins.ts";
import { type ChunkScript, chunkScripts, type Layer, layerOf } from "./chunk-scripts.ts";
import { refuseNamesOfCommonJs } from "./common-js-imports.ts";
import { fingerprintOf } from "./fingerprint.ts";
import { buildCompanions, OPTIONS, peerOptions } from "./peer-bundle.ts";
import { bundleDirectory, repositoryRoot } from "./processes.ts";
import { reserve } from "./reservation.ts";

/** Entries of dist/ other than the program: packages, build metadata, and data of peers and tests. */
const besideProgram: ReadonlySet<string> = new Set([
  "packages",
  "meta.json",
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

/** Comes first in dist/peer.mjs, before any code that an older Node lacks. */
const NODE_CHECK = `if (Number(process.versions.node.split(".")[0]) < 26) {
  console.error("Pi-Controller needs Node 26 or later; this is " + process.version + ". Choose another one with NODE=...");
  process.exit(1);
}`;

/** The bundle's sources. */
export const PEER_SOURCES: readonly string[] = [
  "packages/{*,*/*}/src/**/*",
  "{peer,packages/*,packages/*/*}/package.json",
  "{peer,ui}/src/**/*",
  "ui/public/**/*",
  "ui/*.{ts,html,json}",
  "scripts/{build,build-cli,build-helper,common-js-imports,bundle-addons,bundle-plugins,deferred-schemas}.ts",
  "scripts/{check-bundle,chunk-loader,chunk-scripts,code-cache,module-as-function,peer-entry}.ts",
  "scripts/{build-ui,peer-bundle,precompress}.ts",
  "scripts/root-{actions-plugin,entry,loader}.ts",
  "scripts/cli-package/*.ts",
  ...OPENAPI_SOURCES,
  "{package.json,pnpm-lock.yaml,tsconfig.base.json}",
];

/** `npm start` leaves these uncompiled, so they can appear after a build. */
const COMPILED_ADDONS = "packages/core/hardware/node_modules/{i2c-bus,spi-device}/build/Release/*.node";

/** A soft limit, for a Pi with 1 GB. esbuild needs about this much, so a lower one only costs CPU time. */
const ESBUILD_MEMORY_LIMIT = "550MiB";

const MAIN = "peer/src/main.ts";

/** The files that a member loads at its start. There are several so that other commands and stages load less. */
const LAYERS: Readonly<Record<string, Layer>> = {
  settings: { atStart: [MAIN], others: ["peer/src/status/print-status.ts"] },
  base: { atStart: ["peer/src/log.ts"], others: ["peer/src/machine/run-board-plugin.ts"] },
  node: {
    atStart: ["peer/src/create-peer.ts"],
    others: ["peer/src/unclaimed/stage.ts", "peer/src/doctor/run-doctor.ts"],
  },
  member: {
    atStart: ["peer/src/member/stage.ts", "packages/core/mesh/src/libp2p/gossip-services.ts"],
    others: [],
  },
};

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
  await buildChunks();
  await buildCompanions(bundleDirectory);
  warnOfWideSources();
  writeFileSync(join(bundleDirectory, "pi-controller"), LAUNCHER, { mode: 0o755 });
  symlinkSync("pi-controller", join(bundleDirectory, "pictl"));
  cpSync(uiDirectory, join(bundleDirectory, "ui"), { recursive: true });
  cpSync(join(openApiDirectory, "v2.json"), join(bundleDirectory, "openapi", "v2.json"));
  copyAddons(bundleDirectory, repositoryRoot);
  await buildHelper(bundleDirectory);
  await buildCli(bundleDirectory);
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

/** Makes the peer's scripts, dist/peer.mjs, which runs them, and dist/meta.json, which says what they contain. */
async function buildChunks(): Promise<void> {
  const { metafile, outputFiles } = await withLittleMemory(() =>
    build({
      ...OPTIONS,
      entryPoints: { program: join(repositoryRoot, MAIN) },
      outdir: bundleDirectory,
      splitting: true,
      chunkNames: "chunks/[name]-[hash]",
      ...peerOptions(bundleDirectory),
      metafile: true,
      write: false,
    }),
  );
  refuseNamesOfCommonJs(metafile);
  const modules = new Map(outputFiles.map(({ path, text }) => [relative(repositoryRoot, path), text]));
  const read = (output: string) => modules.get(output) ?? "";
  const scripts = chunkScripts(metafile.outputs, { main: MAIN, layers: LAYERS, read });
  for (const { code, file } of scripts) {
    mkdirSync(dirname(join(repositoryRoot, file)), { recursive: true });
    writeFileSync(join(repositoryRoot, file), code);
  }
  writeFileSync(join(bundleDirectory, "meta.json"), JSON.stringify(withLayers(metafile, scripts)));
  await build({
    ...OPTIONS,
    entryPoints: [join(import.meta.dirname, "peer-entry.ts")],
    outfile: join(bundleDirectory, "peer.mjs"),
    banner: { js: NODE_CHECK },
    plugins: [builtinsWhenUsed],
    define: {
      PI_CONTROLLER_LAYER_OF: JSON.stringify(layerOf(scripts, relative(repositoryRoot, bundleDirectory))),
    },
  });
}

/** Replaces the metafile's outputs with the scripts that contain them. */
function withLayers({ inputs, outputs }: Metafile, scripts: readonly ChunkScript[]): Metafile {
  const described = scripts.map(({ chunks, code, file }) => {
    const contents = chunks.flatMap((chunk) => Object.entries(outputs[chunk]?.inputs ?? {}));
    return [file, { bytes: code.length, imports: [], exports: [], inputs: Object.fromEntries(contents) }];
  });
  return { inputs, outputs: Object.fromEntries(described) };
}

/**
 * A program's source stays in memory while it runs, at one byte per character, or two if any character is outside Latin-1.
 * esbuild escapes such characters, except in regular expressions.
 */
function warnOfWideSources(): void {
  for (const file of globSync(["*.{js,mjs}", "chunks/*.js"], { cwd: bundleDirectory })) {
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
