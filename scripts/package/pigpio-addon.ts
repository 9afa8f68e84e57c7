// pigpio's addon with its C library, which Debian has only as source.
import { cpSync, existsSync } from "node:fs";
import { join } from "node:path";
import { buildCache } from "../../test/support/build-cache.ts";
import { PIGPIO_SOURCE_PACKAGE } from "../../test/support/pigpiod-build.ts";
import { type Build, buildOnce } from "../build-once.ts";
import { downloadSource } from "../debian-source.ts";
import { repositoryRoot } from "../processes.ts";
import { type Architecture, architectures } from "./architecture.ts";

const BUILDER = join(repositoryRoot, "scripts", "build-addons.mjs");

/**
 * Puts the addon into the installed package `pigpio`. The source and the addon are cached, so later builds work offline.
 *
 * @param dependencies as `installFor` gives them
 * @throws Error with apt's message, or after the compiler has printed why it failed
 */
export async function addPigpioAddon(architecture: Architecture, dependencies: string): Promise<void> {
  const installed = join(dependencies, "packages/core/hardware/node_modules/pigpio");
  const source = await cached(
    "source of pigpio",
    buildCache("pigpio-source", PIGPIO_SOURCE_PACKAGE, []),
    async (directory) => downloadSource(PIGPIO_SOURCE_PACKAGE, directory),
  );
  const directory = buildCache(`pigpio-${architecture}`, process.versions.modules, [
    source,
    BUILDER,
    join(installed, "src"),
  ]);
  const addon = await cached(`addon pigpio for ${architecture}`, directory, async (tree, succeed) => {
    await succeed(tree, ["tar", "--extract", "--strip-components=1", `--file=${source}`]);
    await succeed(tree, [process.execPath, BUILDER, dependencies, architectures[architecture], tree]);
    return join(tree, "pigpio.node");
  });
  cpSync(addon, join(installed, "build/Release/pigpio.node"));
}

async function cached(what: string, directory: string, build: Build["build"]): Promise<string> {
  const result = join(directory, "result");
  if (!existsSync(result)) await buildOnce({ what, directory, result, programs: {}, build });
  return result;
}
