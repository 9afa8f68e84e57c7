import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { nextTurn } from "@pi-controller/runtime/turns";
import { MeshError } from "@pi-controller/schema";
import type { Decrypter, Encrypter, Stanza } from "age-encryption";
import { adminIdentity, adminRecipient, readAdminKey } from "./admin-keys.ts";
import { ARMOR_BEGIN, decodeArmor, encodeArmor } from "./armor.ts";

const PREFIX = "AGE-SECRET-KEY-1";
/** The prefix, allowing for characters misread from paper, then 32 bytes and a checksum in Bech32 (BIP 173). */
const TYPED_KEY = /A[G6]E[S5]ECRETKEY[1IL]([0-9A-Z]{58})/;
/** Bech32 leaves out these four characters, so each can only stand for the one that it resembles. */
const LOOKALIKES: Readonly<Record<string, string>> = { O: "0", B: "8", I: "L", 1: "L" };
/** One chunk of an age file. */
const BYTES_PER_TURN = 64 * 1_024;

/** An age key pair (age-encryption.org/v1), or an admin's key in the form of `admin-keys.ts`. */
export interface AgeKey {
  /** The secret key, `AGE-SECRET-KEY-1…`. */
  readonly identity: string;
  /** The public key, `age1…`. */
  readonly recipient: string;
}

export async function newAgeKey(): Promise<AgeKey> {
  const { generateX25519Identity } = await load();
  return keyOf(await generateX25519Identity());
}

/**
 * Extracts the key from text that was typed, scanned or pasted. It tolerates white space, lower case, and the rest of the kit's
 * page. Characters that cannot occur in a key are read as their lookalikes; the checksum catches a wrong guess.
 *
 * @throws MeshError INVALID_ARGUMENT naming `field`
 */
export async function readAgeKey(text: string, field = "key"): Promise<AgeKey> {
  const adminKey = readAdminKey(text);
  if (adminKey !== undefined) return adminKey;
  const [, typed] = TYPED_KEY.exec(text.toUpperCase().replace(/[^0-9A-Z]/g, "")) ?? [];
  if (typed === undefined)
    throw wrongKey(`must start with ${PREFIX} and be 74 characters long. It is not your password`, field);
  try {
    return await keyOf(PREFIX + withoutLookalikes(typed));
  } catch {
    // The cause is dropped, because it may contain the key.
    throw wrongKey("contains a typo: compare it with the emergency kit", field);
  }
}

/** @param typed upper-case characters of a key, after its prefix */
export function withoutLookalikes(typed: string): string {
  return typed.replaceAll(/./g, (character) => LOOKALIKES[character] ?? character);
}

/** Encrypts for all recipients. @param notes further stanzas, which anybody can read. @returns an ASCII-armored age file */
export async function encrypt(
  content: Uint8Array,
  recipients: readonly string[],
  notes: readonly Stanza[] = [],
): Promise<string> {
  const encrypter = await encrypterFor(recipients);
  if (notes.length > 0) encrypter.addRecipient({ wrapFileKey: () => [...notes] });
  return encodeArmor(await buffer(await encrypter.encrypt(streamInTurns(content))));
}

/**
 * @param file an ASCII-armored age file
 * @throws MeshError INVALID_ARGUMENT naming `field` if the key belongs to another kit, or `backup` if the file is not an age file,
 *   or is truncated or damaged
 */
export async function decrypt(
  file: string,
  { identity }: Pick<AgeKey, "identity">,
  field = "key",
): Promise<Uint8Array> {
  const decrypter = await decrypterFor(identity);
  const bytes = await withoutArmor(file);
  try {
    return await buffer(await decrypter.decrypt(streamInTurns(bytes)));
  } catch (error) {
    throw doesNotOpen(error, identity, field);
  }
}

/** The stanzas in an armored file's header, which nothing has verified yet. @throws MeshError INVALID_ARGUMENT naming `backup` */
export async function stanzasOf(file: string): Promise<readonly Stanza[]> {
  const decrypter = new (await load()).Decrypter();
  let found: readonly Stanza[] | undefined;
  decrypter.addIdentity({
    unwrapFileKey(stanzas: Stanza[]) {
      found = stanzas;
      return null;
    },
  });
  // It always fails, for lack of a key.
  const error = await decrypter
    .decrypt(streamInTurns(await withoutArmor(file)))
    .catch((cause: unknown) => cause);
  if (found === undefined) throw badBackup("is incomplete or damaged", error);
  return found;
}

async function withoutArmor(file: string): Promise<Uint8Array> {
  try {
    return await decodeArmor(file);
  } catch (error) {
    const isCut = file.trimStart().startsWith(ARMOR_BEGIN);
    throw badBackup(isCut ? "is incomplete or damaged" : "is not a Pi-Controller backup", error);
  }
}

async function encrypterFor(recipients: readonly string[]): Promise<Encrypter> {
  const encrypter = new (await load()).Encrypter();
  for (const recipient of recipients) encrypter.addRecipient(adminRecipient(recipient) ?? recipient);
  return encrypter;
}

async function decrypterFor(identity: string): Promise<Decrypter> {
  const decrypter = new (await load()).Decrypter();
  decrypter.addIdentity(adminIdentity(identity) ?? identity);
  return decrypter;
}

function doesNotOpen(error: unknown, identity: string, field: string): MeshError {
  if (!(error instanceof Error && error.message.startsWith("no identity matched")))
    return badBackup("is incomplete or damaged", error);
  const reason =
    readAdminKey(identity) === undefined
      ? "it belongs to another emergency kit"
      : "it was made for a kit, for other admins, or before your password was reset";
  return wrongKey(`does not decrypt this backup: ${reason}`, field);
}

/** The cipher is written in JavaScript, and would hold up the main thread for seconds if it got a whole backup at once. */
function streamInTurns(bytes: Uint8Array): ReadableStream<Uint8Array> {
  let offset = 0;
  return new ReadableStream({
    async pull(controller) {
      if (offset > 0) await nextTurn();
      controller.enqueue(bytes.subarray(offset, offset + BYTES_PER_TURN));
      offset += BYTES_PER_TURN;
      if (offset >= bytes.length) controller.close();
    },
  });
}

/** The key that an age header wraps. It decrypts only that one file. */
export type FileKey = Uint8Array;

/** A header is text that ends in a MAC, about 400 bytes for two recipients. */
export const MAX_HEADER_BYTES = 4_096;

/** Encrypts a stream for all recipients. @returns a binary age file */
export async function sealStream(
  content: Readable,
  recipients: readonly string[],
): Promise<AsyncIterable<Uint8Array>> {
  const encrypter = await encrypterFor(recipients);
  return encrypter.encrypt(Readable.toWeb(content) as ReadableStream<Uint8Array>);
}

/** @throws MeshError INVALID_ARGUMENT naming `backup`. A later error of the stream means that the file is damaged */
export async function openStream(content: Readable, key: FileKey): Promise<Readable> {
  const decrypter = new (await load()).Decrypter();
  decrypter.addIdentity({ unwrapFileKey: () => key });
  try {
    return Readable.from(await decrypter.decrypt(Readable.toWeb(content) as ReadableStream<Uint8Array>));
  } catch (error) {
    throw badBackup("is incomplete or damaged", error);
  }
}

/** The header of a binary age file, which is not secret. @throws MeshError INVALID_ARGUMENT naming `backup` */
export function ageHeader(start: Uint8Array): Uint8Array {
  const text = Buffer.from(start.subarray(0, MAX_HEADER_BYTES)).toString("latin1");
  const [header] = /^age-encryption\.org\/v1\n[^]*?\n--- [^\n]+\n/.exec(text) ?? [];
  if (header === undefined) throw badBackup("is not a cluster backup");
  return Buffer.from(header, "latin1");
}

/** @throws MeshError INVALID_ARGUMENT naming `field` when the key belongs to another kit */
export async function fileKeyOf(
  header: Uint8Array,
  { identity }: Pick<AgeKey, "identity">,
  field = "key",
): Promise<FileKey> {
  const decrypter = await decrypterFor(identity);
  try {
    return await decrypter.decryptHeader(header);
  } catch (error) {
    throw doesNotOpen(error, identity, field);
  }
}

export function badBackup(message: string, cause?: unknown): MeshError {
  const details = { fields: [{ field: "backup", message }] };
  return new MeshError("INVALID_ARGUMENT", `The backup ${message}`, { ...details, cause });
}

function wrongKey(message: string, field = "key"): MeshError {
  return new MeshError("INVALID_ARGUMENT", `The key ${message}`, { fields: [{ field, message }] });
}

async function keyOf(identity: string): Promise<AgeKey> {
  const { identityToRecipient } = await load();
  return { identity, recipient: await identityToRecipient(identity) };
}

/** Imported on demand, because only backups need these 200 kB. */
function load() {
  return import("age-encryption");
}
