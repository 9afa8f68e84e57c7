import { lstat, mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { runProgram } from "../programs.ts";

const DATABASE = "var/lib/dpkg";
/** dpkg's list of packages. */
export const PACKAGE_LIST = `/${DATABASE}/status`;
const BLOCK_BYTES = 4096;

/**
 * Unpacks a package with dpkg as if on the target machine, so that it only has to be configured there.
 *
 * @param directory an empty one. Receives all files at their target paths, including dpkg's metadata
 * @returns its entry for the target's package list, and the files' disk usage
 * @throws Error if the file is not a package
 */
export async function unpackPackage(
  packageFile: string,
  directory: string,
): Promise<{ readonly entry: string; readonly bytes: number }> {
  const database = join(directory, DATABASE);
  await mkdir(database, { recursive: true });
  await writeFile(join(database, "status"), "");
  const { code, stderr } = await runProgram(
    [
      ...["dpkg", `--root=${directory}`, "--log=/dev/null", "--path-include=*"],
      // It belongs to the user who builds the image, whose computer may have another architecture.
      ...["--force-not-root", "--force-architecture", "--force-unsafe-io"],
      // The directory has no shell for the preinst script, which does nothing at a first installation.
      "--force-script-chrootless",
      ...["--unpack", packageFile],
    ],
    { directory, debianPackage: "dpkg" },
  );
  if (code !== 0) throw new Error(`${packageFile} cannot be unpacked: ${stderr.trim()}`);
  const entry = await readFile(join(database, "status"), "utf8");
  // The other files belong to a package database that lists only this package.
  const ofList = (await readdir(database)).filter((name) => name !== "info");
  for (const name of [...ofList, "info/format"]) {
    await rm(join(database, name), { recursive: true, force: true });
  }
  return { entry, bytes: await bytesBelow(directory) };
}

async function bytesBelow(directory: string): Promise<number> {
  const names = await readdir(directory, { recursive: true });
  const sizes = await Promise.all(names.map(async (name) => (await lstat(join(directory, name))).size));
  return sizes.reduce((sum, size) => sum + Math.ceil(size / BLOCK_BYTES) * BLOCK_BYTES, 0);
}
