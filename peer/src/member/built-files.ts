import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

/** The checkout, as seen from the bundle in dist/, from this source file, and from the bundle of `npm start`. */
const CHECKOUTS = ["../../", "../../../", "../../../../"];

const building = new Map<string, Promise<unknown>>();

/** Reads a file of the release. A peer that runs from a checkout has it built first, so that no start waits for that. */
export async function readBuilt(folder: "clients" | "openapi", fileName: string): Promise<Buffer> {
  // A release has the folder beside `peer.mjs`, and this module one directory below that file.
  const released = new URL(`../${folder}/${fileName}`, import.meta.url);
  const script = `scripts/build-${folder}.ts`;
  const checkout = CHECKOUTS.map((path) => new URL(path, import.meta.url)).find((url) =>
    existsSync(new URL(script, url)),
  );
  if (checkout === undefined || existsSync(released)) return readFile(released);
  const build =
    building.get(folder) ??
    promisify(execFile)(process.execPath, [fileURLToPath(new URL(script, checkout))]).finally(() =>
      building.delete(folder),
    );
  building.set(folder, build);
  await build;
  return readFile(new URL(`node_modules/.cache/${folder}/${fileName}`, checkout));
}
