import { mkdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { generateKeyPair, privateKeyFromProtobuf, privateKeyToProtobuf } from "@libp2p/crypto/keys";
import type { Ed25519PrivateKey } from "@libp2p/interface";
import { peerIdFromPrivateKey } from "@libp2p/peer-id";
import { ifThere, type KeyCipher, plainKeys, writePrivateFile } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";

const FILE_NAME = "identity.key";
const DIRECTORY_MODE = 0o700;
/** A protobuf of 68 bytes in base64, with room to spare. */
const MAX_FILE_BYTES = 1024;

export interface Identity {
  readonly privateKey: Ed25519PrivateKey;
  readonly peer: NodeId;
  /** True if this call generated the key. */
  readonly created: boolean;
}

/**
 * Loads this peer's private key from `identity.key` in its data directory, or generates it on the first
 * start. The file holds libp2p's protobuf encoding of the key in base64.
 *
 * @param keys seals and unseals the file's content
 * @throws MeshError FAILED_PRECONDITION if the file is readable by others, is not a regular file, or cannot
 * be read or written; DATA_LOSS if it holds no Ed25519 key. An existing key is never replaced.
 */
export async function loadOrCreateIdentity(
  dataDirectory: string,
  keys: KeyCipher = plainKeys,
): Promise<Identity> {
  const path = join(dataDirectory, FILE_NAME);
  const existing = await readIdentityFile(path);
  if (existing !== undefined) return identityOf(parseKey(path, existing, keys), false);
  const privateKey = await generateKeyPair("Ed25519");
  try {
    await mkdir(dataDirectory, { recursive: true, mode: DIRECTORY_MODE });
    const text = `${Buffer.from(privateKeyToProtobuf(privateKey)).toString("base64")}\n`;
    await writePrivateFile(path, keys.seal(text));
  } catch (error) {
    throw unusable(path, "cannot be written", error);
  }
  return identityOf(privateKey, true);
}

/** Generates a key for a throwaway identity. */
export function temporaryKey(): Promise<Ed25519PrivateKey> {
  return generateKeyPair("Ed25519");
}

function identityOf(privateKey: Ed25519PrivateKey, created: boolean): Identity {
  return { privateKey, peer: peerIdFromPrivateKey(privateKey).toString(), created };
}

async function readIdentityFile(path: string): Promise<string | undefined> {
  try {
    const status = await ifThere(stat(path));
    if (status === undefined) return undefined;
    if (!status.isFile()) throw unusable(path, "is not a file");
    if ((status.mode & 0o077) !== 0) {
      const mode = (status.mode & 0o777).toString(8);
      throw unusable(path, `can be read by other users (mode ${mode}); run: chmod 600 ${path}`);
    }
    if (status.size > MAX_FILE_BYTES) throw noKey(path);
    return await ifThere(readFile(path, "utf8"));
  } catch (error) {
    if (error instanceof MeshError) throw error;
    throw unusable(path, "cannot be read", error);
  }
}

function parseKey(path: string, stored: string, keys: KeyCipher): Ed25519PrivateKey {
  try {
    const privateKey = privateKeyFromProtobuf(Buffer.from(keys.open(stored).trim(), "base64"));
    if (privateKey.type === "Ed25519") return privateKey;
  } catch (error) {
    throw noKey(path, error);
  }
  throw noKey(path);
}

function unusable(path: string, why: string, cause?: unknown): MeshError {
  const because = cause instanceof Error ? `: ${cause.message}` : "";
  return new MeshError("FAILED_PRECONDITION", `The identity file ${path} ${why}${because}`, { cause });
}

function noKey(path: string, cause?: unknown): MeshError {
  const message = `The identity file ${path} does not contain an Ed25519 key. Restore it from a backup, or move it aside to give this peer a new identity`;
  return new MeshError("DATA_LOSS", message, { cause });
}
