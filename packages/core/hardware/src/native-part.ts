import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { errorCode } from "@pi-controller/runtime";
import { type ErrorCode, type ManualPlace, MeshError } from "@pi-controller/schema";

const load = createRequire(import.meta.url);
/** Exists only in a source checkout, not in a bundle. */
const BUILDER = new URL("../../../../scripts/build-addons.mjs", import.meta.url);

/**
 * Loads an npm package that is compiled at install time. Called on first use rather than at startup, because most peers
 * never need it.
 *
 * @param purpose the feature that needs it, such as `I2C`
 * @throws MeshError FAILED_PRECONDITION with installation instructions, if it is missing or was built for another Node
 *   version
 */
export function loadNativePart(name: string, purpose: string): unknown {
  try {
    return load(name);
  } catch (error) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${purpose} needs the native addon of the npm package ${name}, which is missing for this version of Node: ` +
        whatBuildsIt(existsSync(BUILDER)),
      { cause: error },
    );
  }
}

/** @param inCheckout whether this is a checkout of the sources rather than a bundle, which carries no sources to build */
export function whatBuildsIt(inCheckout: boolean): string {
  const compiler = "`sudo apt install build-essential python3`";
  return inCheckout
    ? `run ${compiler}, then \`node scripts/build-addons.mjs\` where the program is installed`
    : `the bundle was built without it, or for another architecture. Rebuild the bundle on a machine with this architecture: ${compiler}, then \`npm run build\` in a checkout`;
}

/**
 * Converts a kernel error to a MeshError. A MeshError is returned unchanged.
 *
 * @param meaningOf maps an error code such as `EBUSY` (empty if there is none) to a code and message
 */
export function deviceError(
  error: unknown,
  meaningOf: (code: string) => readonly [code: ErrorCode, message: string, manual?: ManualPlace],
): MeshError {
  if (error instanceof MeshError) return error;
  const [code, message, manual] = meaningOf(errorCode(error) ?? "");
  return new MeshError(code, message, { cause: error, ...(manual !== undefined && { manual }) });
}
