import { existsSync } from "node:fs";
import { join } from "node:path";
import { buildCache } from "./build-cache.ts";

/** The Go module with the model of a lock. Its `go.mod` and `go.sum` pin the version of Porcupine. */
export const porcupineSource = join(import.meta.dirname, "../nemesis/porcupine");

/** Where `npm run porcupine` puts the checker. */
export const porcupineProgram = join(buildCache("porcupine", "", [porcupineSource]), "check-lock-history");

/** Returns how to get the checker, or undefined if it is there. */
export function porcupineMissing(): string | undefined {
  return existsSync(porcupineProgram) ? undefined : "needs Porcupine: run `npm run porcupine` once";
}
