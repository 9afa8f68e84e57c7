// Builds the web UI when its sources have changed since the last time.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fingerprintOf } from "./fingerprint.ts";
import { repositoryRoot, run, secondsSince } from "./processes.ts";

export const uiDirectory = join(repositoryRoot, "ui", "dist");
const stamp = join(uiDirectory, ".sources");

/** @throws Error when the build fails; what was built before is left alone */
export async function buildUi(): Promise<void> {
  const sources = fingerprint();
  if (existsSync(stamp) && readFileSync(stamp, "utf8") === sources) return;
  const startedMs = performance.now();
  const vite = join(repositoryRoot, "ui", "node_modules", ".bin", "vite");
  const code = await run([vite, "build", "--logLevel", "warn"], { cwd: join(repositoryRoot, "ui") });
  if (code !== 0) throw new Error("The web UI failed to build: see above.");
  writeFileSync(stamp, sources);
  console.log(`Built the web UI (${secondsSince(startedMs)}).`);
}

function fingerprint(): string {
  return fingerprintOf([
    "ui/{src,public}/**/*",
    "ui/*.{ts,html,json}",
    "packages/{schema,client,core/*,features/*}/src/**/*.ts",
    "pnpm-lock.yaml",
  ]);
}

if (import.meta.main) await buildUi();
