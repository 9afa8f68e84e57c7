// Packages with native code cannot be bundled, so they are copied next to the bundle, where the peer loads them by name.
import { cpSync, existsSync, readFileSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, extname, join } from "node:path";

/** Dependencies of packages/core/hardware that are loaded on first use. */
const packages = ["koffi", "i2c-bus", "spi-device", "pigpio"];
/** Only needed at build time. */
const withoutUse = new Set(["nan"]);
const runs = new Set([".js", ".cjs", ".json", ".node"]);
/** Folders with examples, documentation, tests and build files. */
const notRun = new Set(["doc", "example", "examples", "test", "integration-test", "vendor", "obj.target"]);

/**
 * Copies the installed addons and their dependencies.
 *
 * @param directory of the bundle
 * @param installation the repository, or a directory with the same layout
 * @returns names of the packages that were copied
 */
export function copyAddons(directory: string, installation: string): string[] {
  const from = join(installation, "packages", "core", "hardware", "node_modules");
  if (!existsSync(from)) throw new Error(`The packages with native addons were not found in ${from}`);
  const copied = new Set<string>();
  for (const name of packages) copy(from, name, join(directory, "node_modules"), copied);
  return [...copied];
}

function copy(from: string, name: string, to: string, copied: Set<string>): void {
  if (copied.has(name) || withoutUse.has(name) || !existsSync(join(from, name))) return;
  copied.add(name);
  const source = realpathSync(join(from, name));
  cpSync(source, join(to, name), {
    recursive: true,
    filter: (path) =>
      path === source ||
      (!notRun.has(basename(path)) && (statSync(path).isDirectory() || runs.has(extname(path)))),
  });
  const description = JSON.parse(readFileSync(join(source, "package.json"), "utf8")) as {
    readonly dependencies?: Readonly<Record<string, string>>;
    readonly optionalDependencies?: Readonly<Record<string, string>>;
  };
  // pnpm puts the dependencies of a package beside it; a name with a scope is a folder deeper.
  const beside = name.startsWith("@") ? dirname(dirname(source)) : dirname(source);
  for (const needed of Object.keys({ ...description.dependencies, ...description.optionalDependencies })) {
    copy(beside, needed, to, copied);
  }
}
