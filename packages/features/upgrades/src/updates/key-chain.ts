// A publisher's keys over time, modelled on TUF's root metadata. Installed nodes read this format for years, so only add fields.
// The signing scripts run without node_modules, so this file must not import a package.
import { hash } from "node:crypto";

export const KEYS_FILE = "keys.json";
/** Enough for some 500 lists. */
export const MAX_KEYS_BYTES = 1024 * 1024;
export const KEY_LIST_KIND = "pi-controller keys";
/** Keeps a list within one record of a document. */
const MAX_LIST_LENGTH = 32 * 1024;
/** The most signatures that nodes accept on one file. */
export const MAX_SIGNATURES = 8;

/** The primary key of an OpenPGP key block. The block is trusted as it is, so its expiry is ignored. */
export interface ReleaseKey {
  /** 40 hexadecimal digits, as gpg shows them. */
  readonly fingerprint: string;
  readonly armoured: string;
  /** Whether this key has made the armoured, detached signature of the text's exact bytes, with SHA-512 and at any time. */
  hasSigned(text: string, signature: string): Promise<boolean>;
}

/** @returns undefined for anything but a public version 4 Ed25519 key */
export type KeyReader = (armoured: string) => Promise<ReleaseKey | undefined>;

export interface SignedKeyList {
  /** JSON, as text. */
  readonly list: string;
  readonly signatures: string[];
}

export interface KeyList {
  readonly signed: SignedKeyList;
  /** The SHA-256 of its text, by which the next list refers to it. */
  readonly digest: string;
  /** Kept offline. It signs only key lists. */
  readonly rootKey: ReleaseKey;
  readonly releaseKey: ReleaseKey;
  /** When the release key stops signing, in Unix time. */
  readonly expiresAtMs: number;
}

/** Verified lists, oldest first. Only the last one is in effect. */
export type KeyChain = readonly KeyList[];

/** The unverified `keyLists` of a JSON file. Empty if the text is anything else. */
export function keyListsIn(text: string): readonly unknown[] {
  const { keyLists } = parseFields(text);
  return Array.isArray(keyLists) ? keyLists : [];
}

export function keysFileText(chain: KeyChain): string {
  return `${JSON.stringify({ keyLists: chain.map(({ signed }) => signed) }, null, 2)}\n`;
}

/** Adds the offered lists that follow a chain, up to the first invalid one. Anyone can start a chain: see `followChain`. */
export async function extendChain(
  readKey: KeyReader,
  known: KeyChain,
  offered: readonly unknown[],
): Promise<KeyChain> {
  const chain = [...known];
  for (const signed of offered.slice(known.length)) {
    const next = isSignedKeyList(signed) ? await openList(readKey, signed, chain) : undefined;
    if (next === undefined) break;
    chain.push(next);
  }
  return chain;
}

/**
 * Finds the keys of the publisher to whom a pinned key belongs. Each key signs the list that introduces it, so a chain can only
 * name the pinned key with its holder's consent. Once there is a chain, only its root can extend it, and nothing replaces it.
 *
 * @param offers unverified chains, the most trusted first
 * @returns an empty chain if none names the key
 */
export async function followChain(
  readKey: KeyReader,
  { known = [], pinned }: { readonly pinned: ReleaseKey; readonly known?: KeyChain },
  offers: readonly (readonly unknown[])[],
): Promise<KeyChain> {
  let chain = known;
  for (const offered of offers) {
    const extended = await extendChain(readKey, chain, offered);
    if (namesKey(extended, pinned)) chain = extended;
  }
  return chain;
}

export function namesKey(chain: KeyChain, { fingerprint }: ReleaseKey): boolean {
  return chain.some(({ releaseKey, rootKey }) =>
    [rootKey.fingerprint, releaseKey.fingerprint].includes(fingerprint),
  );
}

/** Whether any of the signatures is the key's. */
export async function isSignedBy(
  key: ReleaseKey,
  text: string,
  signatures: readonly string[],
): Promise<boolean> {
  for (const signature of signatures) if (await key.hasSigned(text, signature)) return true;
  return false;
}

/** Tells publishers apart, and stays the same as a chain grows. */
export function chainId([first]: KeyChain): string {
  return first?.digest.slice(0, 32) ?? "";
}

/** The keys that must sign the next list: the root so far, and each key that the list introduces. */
export function requiredSigners(
  chain: KeyChain,
  { releaseKey, rootKey }: Pick<KeyList, "releaseKey" | "rootKey">,
): readonly ReleaseKey[] {
  const last = chain.at(-1);
  if (last === undefined) return [rootKey, releaseKey];
  return [
    last.rootKey,
    ...(rootKey.fingerprint === last.rootKey.fingerprint ? [] : [rootKey]),
    ...(releaseKey.fingerprint === last.releaseKey.fingerprint ? [] : [releaseKey]),
  ];
}

async function openList(
  readKey: KeyReader,
  { list, signatures }: SignedKeyList,
  chain: KeyChain,
): Promise<KeyList | undefined> {
  const fields = parseFields(list);
  if (fields.kind !== KEY_LIST_KIND || fields.previous !== (chain.at(-1)?.digest ?? null)) return undefined;
  const rootKey = await readKey(textOf(fields.rootKey));
  const releaseKey = await readKey(textOf(fields.releaseKey));
  const expiresAtMs = Date.parse(textOf(fields.expiresAt));
  if (rootKey === undefined || releaseKey === undefined || Number.isNaN(expiresAtMs)) return undefined;
  for (const key of requiredSigners(chain, { releaseKey, rootKey }))
    if (!(await isSignedBy(key, list, signatures))) return undefined;
  return { signed: { list, signatures }, digest: hash("sha256", list), rootKey, releaseKey, expiresAtMs };
}

function isSignedKeyList(value: unknown): value is SignedKeyList {
  const { list, signatures } = fieldsOf(value);
  return (
    typeof list === "string" &&
    Array.isArray(signatures) &&
    signatures.length <= MAX_SIGNATURES &&
    signatures.every((signature) => typeof signature === "string") &&
    JSON.stringify([list, signatures]).length <= MAX_LIST_LENGTH
  );
}

/** The fields of a JSON object. Any other text has none. */
export function parseFields(text: string): Readonly<Record<string, unknown>> {
  try {
    return fieldsOf(JSON.parse(text));
  } catch {
    return {};
  }
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === "object" ? { ...value } : {};
}

function textOf(value: unknown): string {
  return typeof value === "string" ? value : "";
}
