// The architecture-specific parts of a package: Node itself, and the packages with native code.
import { copyFileSync, existsSync, globSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { buildCache } from "../../test/support/build-cache.ts";
import { missingPackages } from "../../test/support/find-program.ts";
import { repositoryManifest, repositoryRoot, run, secondsSince } from "../processes.ts";
import { type Architecture, architectures, ownArchitecture } from "./architecture.ts";

const compilers: Readonly<Record<Architecture, Readonly<Record<string, string>>>> = {
  arm64: { "aarch64-linux-gnu-g++": "g++-aarch64-linux-gnu" },
  amd64: { "x86_64-linux-gnu-g++": "g++-x86-64-linux-gnu" },
};

/**
 * Installs the locked versions for an architecture and compiles native code, once per set of versions.
 *
 * @returns a directory laid out like the repository, with the `node_modules` of its root and of packages/core/hardware
 * @throws Error that names the missing Debian packages
 */
export async function installFor(architecture: Architecture): Promise<string> {
  const builder = join(repositoryRoot, "scripts", "build-addons.mjs");
  // The versions of Node and of what is compiled; other dependencies change more often, and are in the bundle.
  const node = repositoryManifest().optionalDependencies[`node-linux-${architectures[architecture]}`];
  const inputs = [join(repositoryRoot, "packages/core/hardware/package.json"), builder];
  const directory = buildCache(`dependencies-${architecture}`, `Node ${node}`, inputs);
  if (existsSync(directory)) return directory;
  const native = architecture === ownArchitecture() ? { "g++": "g++" } : compilers[architecture];
  const missing = missingPackages({ ...native, make: "make", python3: "python3" });
  if (missing.length > 0) {
    throw new Error(`A package for ${architecture} needs these Debian packages: ${missing.join(" ")}`);
  }
  const startedMs = performance.now();
  mkdirSync(dirname(directory), { recursive: true });
  const temporary = mkdtempSync(`${directory}-`);
  try {
    const manifests = ["package.json", "*/package.json", "packages/**/package.json", "pnpm-*.yaml"];
    for (const file of globSync(manifests, { cwd: repositoryRoot, exclude: ["**/node_modules", "dist"] })) {
      mkdirSync(join(temporary, dirname(file)), { recursive: true });
      copyFileSync(join(repositoryRoot, file), join(temporary, file));
    }
    const processor = architectures[architecture];
    const pnpm = `pnpm@${repositoryManifest().config.pnpm}`;
    const install = [
      "npx",
      "--yes",
      pnpm,
      "install",
      "--frozen-lockfile",
      "--ignore-scripts",
      "--prod",
      "--silent",
    ];
    const target = [`--cpu=${processor}`, "--os=linux", "--libc=glibc"];
    const parts = ["--filter", "pi-controller", "--filter", "@pi-controller/hardware"];
    await succeed([...install, ...target, ...parts], temporary);
    await succeed(["node", builder, temporary, processor], temporary);
    try {
      renameSync(temporary, directory);
    } catch (error) {
      // Another build may have created it meanwhile.
      if (!existsSync(directory)) throw error;
    }
  } finally {
    rmSync(temporary, { recursive: true, force: true });
  }
  console.log(`Dependencies for ${architecture} are ready after ${secondsSince(startedMs)}.`);
  return directory;
}

async function succeed(command: readonly string[], directory: string): Promise<void> {
  // Drop npm's script variables, which hold this repository's settings. Keep only the path to node-gyp.
  const env = Object.fromEntries(
    Object.entries(process.env).filter(
      ([name]) => !name.startsWith("npm_") || name === "npm_config_node_gyp",
    ),
  );
  const code = await run(command, { cwd: directory, env, stdio: ["ignore", "inherit", "inherit"] });
  if (code !== 0) throw new Error(`${command.join(" ")} exited with code ${code}`);
}
