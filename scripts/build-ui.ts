// Builds the web UI and the manual, each when its sources have changed since the last time.
import type { SpawnOptions } from "node:child_process";
import { globSync } from "node:fs";
import { readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { buildIfChanged } from "./build-if-changed.ts";
import { loadPublicDocument } from "./build-openapi.ts";
import { fingerprintOf } from "./fingerprint.ts";
import { precompress } from "./precompress.ts";
import { nodeCommand, repositoryRoot, run } from "./processes.ts";
import { apiSchemasPage } from "./reference/api-schemas.ts";
import { reserve } from "./reservation.ts";

export const uiDirectory = join(repositoryRoot, "ui", "dist");
/** Peers serve the manual as part of the UI's files. */
export const manualDirectory = join(uiDirectory, "manual");

export const UI_SOURCES: readonly string[] = [
  "ui/{src,public}/**/*",
  "ui/*.{ts,html,json}",
  "packages/{client,core/*,features/*}/src/**/*",
  "scripts/{build-ui,precompress}.ts",
  "pnpm-lock.yaml",
];

export const MANUAL_SOURCES: readonly string[] = [
  "{docs,examples,firmware-notes,manual/src}/**/*",
  "*.md",
  "ui/public/icon.svg",
  "ui/src/style/tokens.css",
  "pnpm-lock.yaml",
];

/** The files that Vite generates. Those that it copies from ui/public are not compressed. */
const COMPRESSED_FILES = ["index.html", "sw.js", "assets/*.{css,js,svg}"];

/** Builds the UI and the manual as they ship, one step at a time to save memory. @throws Error when a build fails */
export async function buildUi(): Promise<void> {
  await buildUncompressedUi();
  await buildManual();
  using _reservation = await reserve(uiDirectory);
  await precompress(globSync(COMPRESSED_FILES, { cwd: uiDirectory }).map((name) => join(uiDirectory, name)));
}

/** Enough for a browser on this machine: compressing takes as long as building. @throws Error when the build fails */
export function buildUncompressedUi(): Promise<void> {
  const args = ["node_modules/vite/bin/vite.js", "build", "--logLevel", "warn", "--no-emptyOutDir"];
  // Under Vitest, NODE_ENV is `test`, for which Vite makes a larger development build.
  const env = { ...process.env, NODE_ENV: "production" };
  return buildIfChanged({
    what: "the web UI",
    directory: uiDirectory,
    keep: ["manual"],
    sources: () => fingerprintOf(UI_SOURCES),
    build: () => runBuilder("web UI", args, { cwd: join(repositoryRoot, "ui"), env }),
  });
}

/** The one page that is not committed, because it is a quarter of the manual, and changes with every field. */
export async function buildApiSchemasPage(): Promise<void> {
  const path = join(repositoryRoot, "docs/reference/api-schemas.md");
  const text = apiSchemasPage(await loadPublicDocument());
  if (text === (await readFile(path, "utf8").catch(() => undefined))) return;
  // Tests that run side by side read it meanwhile.
  const unfinished = join(repositoryRoot, "node_modules", ".cache", `api-schemas-${process.pid}.md`);
  await writeFile(unfinished, text);
  await rename(unfinished, path);
}

/** @throws Error when the build fails */
export async function buildManual(): Promise<void> {
  await buildApiSchemasPage();
  // Even in quiet mode, Eleventy prints a summary to standard output.
  const options: SpawnOptions = { stdio: ["ignore", "ignore", "inherit"] };
  await buildIfChanged({
    what: "the manual",
    directory: manualDirectory,
    sources: () => fingerprintOf(MANUAL_SOURCES),
    build: () => runBuilder("manual", ["manual/src/build.ts", manualDirectory], options),
  });
}

/**
 * Checks the built UI and manual against the browsers that they promise. It needs a development dependency, so the demo and
 * `./install` leave it out. @throws Error if they use something that one of those lacks
 */
export async function checkBrowsers(): Promise<void> {
  await buildIfChanged({
    directory: join(repositoryRoot, "node_modules", ".cache", "browsers"),
    sources: () => fingerprintOf([...UI_SOURCES, "manual/src/**/*", "scripts/browsers/*"]),
    build: () => runBuilder("web UI", ["scripts/browsers/check.ts", uiDirectory], {}),
  });
}

async function runBuilder(what: string, args: readonly string[], options: SpawnOptions): Promise<void> {
  const code = await run([...nodeCommand, ...args], options);
  if (code !== 0) throw new Error(`The ${what} failed to build: see above.`);
}

if (import.meta.main) await buildUi();
