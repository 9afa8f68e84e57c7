// The demo's bundle of the peer. It is one file: splitting the code, as in the bundle that ships, takes several times as long.
import { symlinkSync } from "node:fs";
import { join, relative } from "node:path";
import { pathToFileURL } from "node:url";
import { stop } from "esbuild";
import { buildIfChanged } from "../build-if-changed.ts";
import { buildManual, buildUncompressedUi } from "../build-ui.ts";
import { BUNDLER_SOURCES, bundle } from "../bundle.ts";
import { fingerprintOf } from "../fingerprint.ts";
import { buildCompanions, peerOptions } from "../peer-bundle.ts";
import { repositoryRoot } from "../processes.ts";
import type * as Preparation from "./preparation.ts";

const directory = join(repositoryRoot, "node_modules", ".cache", "demo");

/** The program that runs a peer, once `buildDemo` has finished. */
export const demoPeerProgram: string = join(directory, "peer.mjs");

export const DEMO_SOURCES: readonly string[] = [
  "{peer,packages/*,packages/*/*}/src/**/*",
  "{peer,packages/*,packages/*/*}/package.json",
  "scripts/demo/*.ts",
  "scripts/{media-types.json,mesh-setup.ts,peer-bundle.ts}",
  BUNDLER_SOURCES,
  "test/k3s/simulated-machine.ts",
  "{package.json,pnpm-lock.yaml,tsconfig.base.json}",
];

/** Builds the peer, the web UI and the manual, each if its sources have changed. @throws Error when a build fails */
export async function buildDemo(): Promise<void> {
  await Promise.all([
    buildUncompressedUi(),
    buildManual(),
    buildIfChanged({
      what: "the peer",
      directory,
      sources: () => fingerprintOf(DEMO_SOURCES),
      build: bundlePeer,
    }),
  ]);
}

/** Loads the bundle of preparation.ts that `buildDemo` has made. */
export function loadPreparation(): Promise<typeof Preparation> {
  return import(pathToFileURL(join(directory, "chunks", "preparation.mjs")).href);
}

async function bundlePeer(): Promise<void> {
  await bundle({
    ...peerOptions(),
    entryPoints: {
      peer: "scripts/demo/peer-entry.ts",
      "chunks/program": "scripts/demo/peer-program.ts",
      "chunks/preparation": "scripts/demo/preparation.ts",
    },
    outdir: directory,
  });
  await buildCompanions(directory);
  await stop();
  // A link, so that addons that are compiled later need no new bundle.
  const addons = join(repositoryRoot, "packages", "core", "hardware", "node_modules");
  symlinkSync(relative(directory, addons), join(directory, "node_modules"));
}
