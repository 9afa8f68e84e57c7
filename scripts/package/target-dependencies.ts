// The architecture-specific parts of a package: Node itself, and the packages with native code.
import { copyFileSync, existsSync, globSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { buildCache } from "../../test/support/build-cache.ts";
import { repositoryRoot, run } from "../processes.ts";
import { type Architecture, architectures, ownArchitecture } from "./architecture.ts";

const ADDON_BUILDER = join(repositoryRoot, "scripts", "build-addons.mjs");

/**
 * Provides the locked versions for an architecture, with their native code compiled.
 *
 * @returns a directory laid out like the repository, with the `node_modules` of its root and of packages/core/hardware
 * @throws Error after pnpm or the compiler has printed why it failed
 */
export async function installFor(architecture: Architecture): Promise<string> {
  const directory = architecture === ownArchitecture() ? repositoryRoot : await download(architecture);
  const code = await run([process.execPath, ADDON_BUILDER, directory, architectures[architecture]]);
  if (code !== 0) throw new Error(`The package for ${architecture} needs these addons: see above.`);
  return directory;
}

/** Installs another architecture's packages into the cache, once per lock file. @returns their directory */
async function download(architecture: Architecture): Promise<string> {
  const inputs = [join(repositoryRoot, "pnpm-lock.yaml"), ADDON_BUILDER];
  const directory = buildCache(`dependencies-${architecture}`, "pnpm", inputs);
  if (existsSync(directory)) return directory;
  mkdirSync(dirname(directory), { recursive: true });
  const temporary = mkdtempSync(`${directory}-`);
  try {
    copyManifests(temporary);
    const processor = architectures[architecture];
    const command = [
      ...["bash", join(repositoryRoot, "scripts", "install-dependencies"), "--prod", "--trust-lockfile"],
      ...[`--cpu=${processor}`, "--os=linux", "--libc=glibc"],
      ...["--filter", "pi-controller", "--filter", "@pi-controller/hardware"],
    ];
    const code = await run(command, { cwd: temporary, stdio: ["ignore", "ignore", "inherit"] });
    if (code !== 0) throw new Error(`The dependencies for ${architecture} were not installed: see above.`);
    renameSync(temporary, directory);
  } catch (error) {
    // Another build may have created it meanwhile.
    if (!existsSync(directory)) throw error;
  } finally {
    rmSync(temporary, { recursive: true, force: true });
  }
  return directory;
}

function copyManifests(directory: string): void {
  const manifests = [
    "package.json",
    "*/package.json",
    "packages/**/package.json",
    "pnpm-*.yaml",
    "patches/*",
  ];
  for (const file of globSync(manifests, { cwd: repositoryRoot, exclude: ["**/node_modules", "dist"] })) {
    mkdirSync(join(directory, dirname(file)), { recursive: true });
    copyFileSync(join(repositoryRoot, file), join(directory, file));
  }
}
