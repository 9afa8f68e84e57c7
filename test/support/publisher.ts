// A publisher of releases, with real gpg keys.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { DAY_MS } from "@pi-controller/schema";
import type { ReleaseOrigin } from "@pi-controller/upgrades";
import {
  KEYS_FILE,
  type KeyChain,
  keysFileText,
} from "../../packages/features/upgrades/src/updates/key-chain.ts";
import { keptKey, type SigningKey } from "../../scripts/package/signing-key.ts";
import { type DescriptionOptions, writeReleaseDescription } from "../../scripts/release/description.ts";
import { addKeyList } from "../../scripts/release/key-file.ts";
import { signDescription } from "../../scripts/release/sign-folder.ts";
import type { Cleanup } from "./peer-process.ts";

/** A release key, with the root and the key lists that have put it into effect. */
export interface CertifiedKey extends SigningKey {
  readonly root: SigningKey;
  readonly chain: KeyChain;
}

export function newKey(cleanup: Cleanup): Promise<SigningKey> {
  return keptKey(join(cleanup.temporaryDirectory(), "key"));
}

/** Signs a key list for a year. @param after the list that it follows */
export async function certify(
  key: SigningKey,
  root: SigningKey,
  after?: CertifiedKey,
): Promise<CertifiedKey> {
  const keyring = {
    key: async (name: string) => [key, after?.root].find((each) => each?.fingerprint === name) ?? root,
  };
  const change = {
    root: root.fingerprint,
    releaseKey: key.fingerprint,
    expiresAtMs: Date.now() + 365 * DAY_MS,
  };
  return { ...key, root, chain: await addKeyList(after?.chain ?? [], keyring, change) };
}

/** The release.json of a package that was published with this key. */
export function originOf(address: string, { chain, publicKey }: CertifiedKey): ReleaseOrigin {
  return { address, publicKey, keyLists: chain.map(({ signed }) => signed) };
}

export interface SignedDescriptionOptions extends Omit<DescriptionOptions, "keyListCount"> {
  /** Without a chain, the publisher has no root. */
  readonly key: SigningKey & { readonly chain?: KeyChain };
}

/** Writes only the files that a node reads when it checks for a release. */
export async function writeSignedDescription(
  directory: string,
  { key, ...options }: SignedDescriptionOptions,
): Promise<void> {
  if (key.chain !== undefined) writeFileSync(join(directory, KEYS_FILE), keysFileText(key.chain));
  await writeReleaseDescription(directory, { ...options, keyListCount: key.chain?.length ?? 0 });
  await signDescription(directory, key);
}

export interface GpgHome {
  /** For `GNUPGHOME`. */
  readonly directory: string;
  readonly gpg: (...args: readonly string[]) => string;
}

/** A maintainer's keyring, with a new key for each name. */
export function gpgHome(cleanup: Cleanup, names: readonly string[], passphrase = ""): GpgHome {
  const directory = cleanup.temporaryDirectory();
  cleanup.add(() => execFileSync("gpgconf", ["--homedir", directory, "--kill", "gpg-agent"]));
  // The fewest rounds of hashing, which only matter to a stolen key.
  writeFileSync(join(directory, "gpg-agent.conf"), "s2k-count 65536\n");
  const options = ["--homedir", directory, "--batch", "--pinentry-mode=loopback", "--passphrase", passphrase];
  const gpg = (...args: readonly string[]) =>
    execFileSync("gpg", [...options, ...args], { stdio: "pipe" }).toString();
  for (const name of names) gpg("--quick-generate-key", name, "ed25519", "sign", "never");
  return { directory, gpg };
}
