// The signed file from which nodes learn of a release.
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readReleaseKey } from "../../packages/features/upgrades/src/updates/openpgp.ts";
import {
  DESCRIPTION_FILE,
  MAX_DESCRIPTION_BYTES,
  openDescription,
  type ReleaseDescription,
} from "../../packages/features/upgrades/src/updates/release-description.ts";
import { sha256OfFile } from "../files.ts";
import type { SigningKey } from "../package/signing-key.ts";
import { repositoryRoot } from "../processes.ts";
import { changesOf } from "./changes.ts";

export interface DescriptionOptions {
  readonly version: string;
  readonly key: Pick<SigningKey, "publicKey" | "signDetached">;
  /** This version's Debian packages, by their names in the directory. */
  readonly packages: readonly { readonly architecture: string; readonly name: string }[];
  /** Markdown; the repository's changelog by default. */
  readonly changelog?: string;
  /** Unix time in ms; now by default. */
  readonly publishedAtMs?: number;
}

/** Room for the signatures, and the fields around them. */
const RESERVED_BYTES = 4_096;

/** Writes `update.json`. @throws Error if nodes would refuse it, as with a key that is not Ed25519 */
export async function writeReleaseDescription(directory: string, options: DescriptionOptions): Promise<void> {
  const { changelog = readFileSync(join(repositoryRoot, "CHANGELOG.md"), "utf8"), key, version } = options;
  const publicKey = readReleaseKey(key.publicKey);
  if (publicKey === undefined)
    throw new Error("Nodes can verify releases only if they are signed with an Ed25519 key");
  const packages = await Promise.all(
    options.packages.map(async ({ architecture, name }) => {
      const path = join(directory, name);
      return { architecture, name, sha256: await sha256OfFile(path), bytes: statSync(path).size };
    }),
  );
  const publishedAt = new Date(options.publishedAtMs ?? Date.now()).toISOString();
  const textOf = (changes: Readonly<ReleaseDescription["changes"]>) =>
    JSON.stringify({ kind: "pi-controller release", version, publishedAt, packages, changes });
  const description = textOf(
    changesOf(
      changelog,
      (changes) =>
        Buffer.byteLength(JSON.stringify(textOf(changes))) <= MAX_DESCRIPTION_BYTES - RESERVED_BYTES,
    ),
  );
  const signed = { description, signatures: [await key.signDetached(description)] };
  openDescription(signed, publicKey);
  writeFileSync(join(directory, DESCRIPTION_FILE), `${JSON.stringify(signed)}\n`);
}
