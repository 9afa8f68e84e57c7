// The publisher's file of key lists. It has only public keys, and belongs in the repository.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import {
  extendChain,
  KEY_LIST_KIND,
  type KeyChain,
  type KeyList,
  keyListsIn,
  namesKey,
  type ReleaseKey,
  requiredSigners,
} from "../../packages/features/upgrades/src/updates/key-chain.ts";
import type { Keyring, SigningKey } from "../package/signing-key.ts";
import { repositoryRoot } from "../processes.ts";
import { readKeyWithGpg } from "./gpg-keys.ts";

export const DEFAULT_KEY_FILE = join(repositoryRoot, "release-keys.json");
export const NEW_KEY_COMMAND = "gpg --quick-generate-key NAME ed25519 sign never";
export const DAY_MS = 86_400_000;
/** Nodes warn of an expired key, so it has to outlast the release that it signs. */
export const MIN_DAYS_LEFT = 90;
const SIGN_COMMAND = "node scripts/release-keys.ts sign";

export interface KeyChange {
  /** Names in the keyring. A key that is left out stays the same. */
  readonly root?: string | undefined;
  readonly releaseKey?: string | undefined;
  /** Unix time. */
  readonly expiresAtMs: number;
}

/** @throws Error if the file is missing, or any list in it is invalid */
export async function readKeyFile(path: string): Promise<KeyChain> {
  if (!existsSync(path))
    throw new Error(
      `--keys: ${path} is missing. Create it with: ${SIGN_COMMAND} --root KEY --release-key KEY`,
    );
  const lists = keyListsIn(readFileSync(path, "utf8"));
  const chain = await extendChain(readKeyWithGpg, [], lists);
  if (chain.length === 0 || chain.length < lists.length)
    throw new Error(`--keys: list ${chain.length + 1} in ${path} is damaged, or lacks a signature`);
  return chain;
}

/** The list under which a release is made now. @throws Error if its release key expires too soon */
export function listForRelease(chain: KeyChain): KeyList {
  const list = chain.at(-1);
  if (list !== undefined && list.expiresAtMs >= Date.now() + MIN_DAYS_LEFT * DAY_MS) return list;
  throw new Error(
    `The release key must be valid for another ${MIN_DAYS_LEFT} days. Replace or renew it with: ${SIGN_COMMAND}`,
  );
}

/** Signs the next list. @throws Error if a key is unsuitable, or the keyring lacks one that has to sign */
export async function addKeyList(
  chain: KeyChain,
  keyring: Pick<Keyring, "key">,
  change: KeyChange,
): Promise<KeyChain> {
  const last = chain.at(-1);
  const choose = async (option: string, name: string | undefined, current: ReleaseKey | undefined) => {
    const key = name === undefined ? current : await publicKeyOf(option, await keyring.key(name));
    if (key === undefined) throw new Error(`${option} is required for the first list`);
    if (key.fingerprint !== current?.fingerprint && namesKey(chain, key))
      throw new Error(`${option}: the key ${key.fingerprint} has been used before. Create a new one`);
    return key;
  };
  const rootKey = await choose("--root", change.root, last?.rootKey);
  const releaseKey = await choose("--release-key", change.releaseKey, last?.releaseKey);
  if (rootKey.fingerprint === releaseKey.fingerprint)
    throw new Error("--release-key: expected another key than the root, which stays offline");
  const list = JSON.stringify({
    kind: KEY_LIST_KIND,
    previous: last?.digest ?? null,
    expiresAt: new Date(change.expiresAtMs).toISOString(),
    rootKey: rootKey.armoured,
    releaseKey: releaseKey.armoured,
  });
  const signatures: string[] = [];
  for (const { fingerprint } of requiredSigners(chain, { releaseKey, rootKey }))
    signatures.push(await (await keyring.key(fingerprint)).signDetached(list));
  const extended = await extendChain(readKeyWithGpg, chain, [
    ...chain.map(({ signed }) => signed),
    { list, signatures },
  ]);
  if (extended.length === chain.length)
    throw new Error("gpg has signed the list in a way that nodes do not accept");
  return extended;
}

/** @throws Error that names the option, if nodes could not rely on the key */
export async function publicKeyOf(
  option: string,
  { isPermanentEd25519, publicKey }: SigningKey,
): Promise<ReleaseKey> {
  // Nodes verify only Ed25519. An expiry date in the key itself would stop apt on a machine with a wrong clock.
  const key = isPermanentEd25519 ? await readKeyWithGpg(publicKey) : undefined;
  if (key !== undefined) return key;
  throw new Error(
    `${option}: expected a primary Ed25519 key that signs and never expires. Create one with: ${NEW_KEY_COMMAND}`,
  );
}
