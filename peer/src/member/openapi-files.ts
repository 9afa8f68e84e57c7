import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

/** The checkout, as seen from this source file, and from the bundle of `npm start`. */
const CHECKOUTS = ["../../../", "../../../../"];
const SCRIPT = "scripts/build-openapi.ts";
/** A release has the document beside `peer.mjs`, and this module one directory below that file. */
const RELEASED = "../openapi/v2.json";

let building: Promise<unknown> | undefined;

/** Reads the OpenAPI document of the release. A peer that runs from a checkout has it built first. */
export async function readOpenApi(): Promise<Buffer> {
  const released = new URL(RELEASED, import.meta.url);
  const checkout = CHECKOUTS.map((path) => new URL(path, import.meta.url)).find((url) =>
    existsSync(new URL(SCRIPT, url)),
  );
  if (checkout === undefined || existsSync(released)) return readFile(released);
  await (building ??= promisify(execFile)(process.execPath, [
    fileURLToPath(new URL(SCRIPT, checkout)),
  ]).finally(() => (building = undefined)));
  return readFile(new URL("node_modules/.cache/openapi/v2.json", checkout));
}
