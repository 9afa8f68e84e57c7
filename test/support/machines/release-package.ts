import { execFile } from "node:child_process";
import { globSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { ownArchitecture } from "../../../scripts/package/architecture.ts";
import { buildRelease } from "../../compatibility/build-release.ts";
import type { Release } from "../../compatibility/releases.ts";

/** Packs the release in the current folder for architecture `$1`, unless that is done. */
const PACK = `
if [ -e packed ]; then exit; fi
# The script creates a signing key, which does not belong among the user's own.
keys=$(mktemp --directory)
trap 'rm -rf "$keys"' EXIT
XDG_DATA_HOME=$keys npm run package -- --arch "$1"
touch packed
`;

/**
 * Builds a release's Debian package for this computer, with the release's own `npm run package`. The result is cached.
 *
 * @returns its path
 */
export async function releasePackage(release: Release): Promise<string> {
  const { tree } = await buildRelease(release);
  const architecture = ownArchitecture();
  await promisify(execFile)("flock", ["pack.lock", "sh", "-ec", PACK, "sh", architecture], { cwd: tree });
  const [file] = globSync(`dist/packages/*_${architecture}.deb`, { cwd: tree });
  if (file === undefined) throw new Error(`The release ${release.commit} has made no package in ${tree}`);
  return join(tree, file);
}
