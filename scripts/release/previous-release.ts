// The published release, whose packages stay available in the next one so that users can go back.
import { createReadStream, createWriteStream, existsSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { comparePackageVersions } from "../../packages/core/hosts/src/package/compare-versions.ts";
import {
  extendChain,
  KEYS_FILE,
  type KeyChain,
  keyListsIn,
} from "../../packages/features/upgrades/src/updates/key-chain.ts";
import { sha256OfFile } from "../files.ts";
import { byHashName } from "../package/repository.ts";
import type { BuildKeys } from "./build-keys.ts";
import { CHECKSUMS, CHECKSUMS_SIGNATURE, parseChecksums } from "./checksums.ts";
import { readKeyWithGpg } from "./gpg-keys.ts";

const PACKAGE = /^pi-controller_([^_/]+)_[a-z0-9]+\.deb$/;
const INDEX = /^dists\/\w+\/\w+\/binary-\w+\/Packages$/;
const DOWNLOAD_TIMEOUT_MS = 600_000;

export interface PreviousRelease {
  /** A folder, or an address without a trailing slash. */
  readonly place: string;
  readonly version: string;
  /** The files that may be kept. Empty if their key has been replaced, because it may have been stolen. */
  readonly checksums: ReadonlyMap<string, string>;
}

/**
 * Reads the release at `place`, and checks that a release of `version` can follow it.
 *
 * @returns undefined if there is no release
 * @throws Error if it cannot be read, has keys that the chain lacks, or is not older
 */
export async function readPreviousRelease(
  place: string,
  { chain, keyWithoutRoot, version }: BuildKeys & { readonly version: string },
): Promise<PreviousRelease | undefined> {
  const list = await open(place, CHECKSUMS);
  if (list === undefined) return undefined;
  const listed = await text(list);
  const signature = await text(await openExisting(place, CHECKSUMS_SIGNATURE));
  const keys = keyWithoutRoot === undefined ? chain.map(({ releaseKey }) => releaseKey) : [keyWithoutRoot];
  const verdicts = await Promise.all(keys.map((key) => key.hasSigned(listed, signature)));
  const signer = keys[verdicts.lastIndexOf(true)];
  if (signer === undefined) {
    throw new Error(
      `--previous: ${place}/${CHECKSUMS} has changed, or was not signed with any of your release keys`,
    );
  }
  await checkKeyLists(place, chain);
  const checksums = parseChecksums(listed);
  const versions = [...checksums.keys()].flatMap((name) => PACKAGE.exec(name)?.[1] ?? []);
  const published = versions.sort(comparePackageVersions).at(-1);
  if (published === undefined) throw new Error(`--previous: ${place} has no packages`);
  // Other files under a published name would fail the checksums that machines and caches already have.
  if (comparePackageVersions(published, version) >= 0) {
    throw new Error(
      `--previous: ${place} already has version ${published}. Raise the version in package.json, which is ${version}`,
    );
  }
  return { place, version: published, checksums: signer === keys.at(-1) ? checksums : new Map() };
}

/** Nodes never give up a key list, so they could not follow a chain that leaves a published one out. */
async function checkKeyLists(place: string, chain: KeyChain): Promise<void> {
  const file = await open(place, KEYS_FILE);
  const published =
    file === undefined ? [] : await extendChain(readKeyWithGpg, [], keyListsIn(await text(file)));
  if (published.some(({ digest }, index) => digest !== chain[index]?.digest))
    throw new Error(`--keys: the file lacks a list that ${place}/${KEYS_FILE} has. Continue from that file`);
}

/** Copies the packages of the previous release's own version. @throws Error if one differs from its checksum */
export async function keepPackages(previous: PreviousRelease, directory: string): Promise<void> {
  for (const name of previous.checksums.keys()) {
    if (PACKAGE.exec(name)?.[1] === previous.version) await copy(previous, name, join(directory, name));
  }
}

/** Copies the previous release's apt indexes, for machines to which a cache still serves its `InRelease`. */
export async function keepIndexes(previous: PreviousRelease, directory: string): Promise<void> {
  for (const [name, sha256] of previous.checksums) {
    if (INDEX.test(name)) await copy(previous, name, join(directory, byHashName(name, sha256)));
  }
}

async function copy({ place, checksums }: PreviousRelease, name: string, to: string): Promise<void> {
  mkdirSync(dirname(to), { recursive: true });
  await pipeline(await openExisting(place, name), createWriteStream(to));
  if ((await sha256OfFile(to)) !== checksums.get(name)) {
    throw new Error(`--previous: ${place}/${name} does not match its signed checksum`);
  }
}

async function openExisting(place: string, name: string): Promise<Readable> {
  const stream = await open(place, name);
  if (stream === undefined) throw new Error(`--previous: ${place}/${name} is missing`);
  return stream;
}

/** @returns undefined if there is no such file */
async function open(place: string, name: string): Promise<Readable | undefined> {
  const path = `${place}/${name}`;
  if (!/^https?:\/\//.test(place)) return existsSync(path) ? createReadStream(path) : undefined;
  const response = await fetch(path, { signal: AbortSignal.timeout(DOWNLOAD_TIMEOUT_MS) }).catch(
    (error: Error) => {
      const reason = error.cause instanceof Error ? error.cause.message : error.message;
      throw new Error(`--previous: cannot download ${path}: ${reason}`, { cause: error });
    },
  );
  if (response.ok) return Readable.from(response.body ?? []);
  await response.body?.cancel();
  if (response.status === 404) return undefined;
  throw new Error(`--previous: cannot download ${path}: HTTP status ${response.status}`);
}
