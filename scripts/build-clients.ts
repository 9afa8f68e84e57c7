// Builds the npm packages that every node hands out, unless they are there for these sources.
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { buildCliPackage } from "./build-cli.ts";
import { buildIfChanged } from "./build-if-changed.ts";
import { buildSdkPackage } from "./build-sdk.ts";
import { BUNDLER_SOURCES } from "./bundle.ts";
import { setPublicModes } from "./files.ts";
import { fingerprintOf } from "./fingerprint.ts";
import { repositoryRoot } from "./processes.ts";
import { runProgram } from "./programs.ts";

/** Has `sdk.tgz` and `pictl.tgz`. A peer that runs from a checkout reads them here. */
export const clientsDirectory = join(repositoryRoot, "node_modules", ".cache", "clients");

export const CLIENT_SOURCES: readonly string[] = [
  "packages/{*,*/*}/src/**/*",
  "packages/{*,*/*}/package.json",
  "scripts/{build-cli,build-clients,build-sdk,npm-package,package/components,peer-bundle}.ts",
  BUNDLER_SOURCES,
  "{package.json,pnpm-lock.yaml,tsconfig.base.json}",
];

/** A user's lock file may hold a checksum of the archive, so it must not depend on who has built it, or when. */
const REPRODUCIBLE = ["--sort=name", "--mtime=@499162500", "--owner=0", "--group=0", "--numeric-owner"];

/** @throws Error when the build fails */
export function buildClients(): Promise<void> {
  return buildIfChanged({
    what: "the SDK and pictl for npm",
    directory: clientsDirectory,
    sources: () => fingerprintOf(CLIENT_SOURCES),
    async build() {
      await pack("sdk.tgz", buildSdkPackage);
      await pack("pictl.tgz", buildCliPackage);
    },
  });
}

/** Uses tar instead of `npm pack`, because ./install runs without npm. */
async function pack(fileName: string, build: (directory: string) => Promise<void>): Promise<void> {
  const folder = join(clientsDirectory, "package");
  await build(folder);
  setPublicModes(folder);
  const { code, stderr, stdout } = await runProgram(
    ["tar", "--create", "--file=-", ...REPRODUCIBLE, "package"],
    {
      directory: clientsDirectory,
      debianPackage: "tar",
    },
  );
  if (code !== 0) throw new Error(`tar cannot pack ${fileName}: ${stderr.trim()}`);
  writeFileSync(join(clientsDirectory, fileName), gzipSync(stdout));
  rmSync(folder, { recursive: true });
}

if (import.meta.main) await buildClients();
