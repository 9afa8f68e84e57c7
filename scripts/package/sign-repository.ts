// Separate from repository.ts, because a release is signed without node_modules.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { SigningKey } from "./signing-key.ts";

export const SUITE = "stable";

/** Writes an apt repository's `InRelease`. */
export async function signRepository(directory: string, key: SigningKey): Promise<void> {
  const suite = join(directory, "dists", SUITE);
  writeFileSync(join(suite, "InRelease"), await key.sign(readFileSync(join(suite, "Release"), "utf8")));
}
