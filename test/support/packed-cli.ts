import { execFileSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { readManifest } from "../../scripts/npm-package.ts";
import { buildCliPackage } from "../../scripts/pack-cli.ts";
import { repositoryRoot } from "../../scripts/processes.ts";

/**
 * Builds the npm package of `pictl`, and a launcher that runs it on Node 20, the oldest supported version. On a machine
 * without Node 20, it runs on this Node without the global `WebSocket`.
 *
 * @returns the path of the launcher
 */
export async function installPackedCli(directory: string): Promise<string> {
  await buildCliPackage(directory, readManifest(join(repositoryRoot, "packages", "cli", "package.json")));
  const node = findNode20();
  if (node === undefined) console.warn(`Node 20 is not installed: testing pictl on ${process.version}`);
  const command = node === undefined ? `"${process.execPath}" --no-experimental-websocket` : `"${node}"`;
  const launcher = join(directory, "pictl");
  writeFileSync(launcher, `#!/bin/sh\nexec ${command} "${directory}/dist/pictl.mjs" "$@"\n`, { mode: 0o755 });
  return launcher;
}

function findNode20(): string | undefined {
  const onPath = (process.env["PATH"] ?? "").split(delimiter).map((folder) => join(folder, "node"));
  return [process.env["npm_node_execpath"] ?? "", ...onPath]
    .filter((path) => existsSync(path))
    .find((path) => execFileSync(path, ["--version"], { encoding: "utf8" }).startsWith("v20."));
}
