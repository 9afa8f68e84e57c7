import { lstat, mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { runProgram } from "../programs.ts";

const DATABASE = "var/lib/dpkg";
/** Where Debian has an entry of each package. */
export const PACKAGE_LIST = `/${DATABASE}/status`;
const BLOCK_BYTES = 4096;

/**
 * Has dpkg unpack a package as on the machine that it is for, so that only its configuration is left to do there.
 *
 * @param directory an empty one. Gets all files by their places on that machine, with those that dpkg keeps of a package
 * @returns its entry for the list of packages there, and what the files take on a disk
 * @throws Error for a file that is no package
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
      // It belongs to the user who makes the image, on a computer that may have another processor.
      ...["--force-not-root", "--force-architecture", "--force-unsafe-io"],
      ...["--unpack", packageFile],
    ],
    { directory, debianPackage: "dpkg" },
  );
  if (code !== 0) throw new Error(`${packageFile} cannot be unpacked: ${stderr.trim()}`);
  const entry = await readFile(join(database, "status"), "utf8");
  // The rest is of a list that has no other package.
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
