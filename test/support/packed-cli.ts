import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildCliPackage } from "../../scripts/build-cli.ts";

/** Builds the npm package of `pictl`. @returns the path of a launcher that runs it on this Node */
export async function installPackedCli(directory: string): Promise<string> {
  await buildCliPackage(directory);
  const launcher = join(directory, "pictl");
  const script = `#!/bin/sh\nexec "${process.execPath}" "${directory}/dist/pictl.mjs" "$@"\n`;
  writeFileSync(launcher, script, { mode: 0o755 });
  return launcher;
}
