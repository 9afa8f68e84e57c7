import { createPrivateKey, createPublicKey, type KeyObject, sign, verify } from "node:crypto";
import { fromBase64Url } from "./encoding.ts";

export const SEED_BYTES = 32;
export const SIGNATURE_BYTES = 64;
/** The PKCS #8 prefix of an Ed25519 seed (RFC 8410 section 7). */
const PKCS8_PREFIX = Buffer.from("302e020100300506032b657004220420", "hex");
/** The SubjectPublicKeyInfo prefix of an Ed25519 key (RFC 8410 section 4). */
const SPKI_PREFIX = Buffer.from("302a300506032b6570032100", "hex");

/** The private key of a seed (RFC 8032: 32 bytes). */
export function privateKeyOfSeed(seed: Uint8Array): KeyObject {
  if (seed.byteLength !== SEED_BYTES) throw new RangeError(`A seed must be ${SEED_BYTES} bytes long`);
  return createPrivateKey({ key: Buffer.concat([PKCS8_PREFIX, seed]), format: "der", type: "pkcs8" });
}

/** The public key of a seed, raw. */
export function publicKeyOfSeed(seed: Uint8Array): Uint8Array {
  return rawPublicKey(createPublicKey(privateKeyOfSeed(seed)));
}

/** The 32 bytes of a public key, Ed25519 or X25519. */
export function rawPublicKey(key: KeyObject): Uint8Array {
  return new Uint8Array(key.export({ format: "der", type: "spki" }).subarray(-32));
}

/** @param raw 32 bytes; whether they are a valid curve point is only checked during verification */
export function publicKeyFromRaw(raw: Uint8Array): KeyObject {
  if (raw.byteLength !== SEED_BYTES) throw new RangeError("An Ed25519 public key must be 32 bytes long");
  return createPublicKey({ key: Buffer.concat([SPKI_PREFIX, raw]), format: "der", type: "spki" });
}

/** Signs with Ed25519 (RFC 8032). The caller adds domain separation with `inDomain`. */
export function signWith(key: KeyObject, bytes: Uint8Array): Uint8Array {
  return new Uint8Array(sign(null, bytes, key));
}

/** Never throws: a malformed signature or key simply fails to verify. */
export function verifySignature(
  publicKey: Uint8Array | KeyObject,
  bytes: Uint8Array,
  signature: Uint8Array,
): boolean {
  if (signature.byteLength !== SIGNATURE_BYTES) return false;
  try {
    const key = publicKey instanceof Uint8Array ? publicKeyFromRaw(publicKey) : publicKey;
    return verify(null, bytes, key, signature);
  } catch {
    return false;
  }
}

/** Like `verifySignature`, for a signature in base64url. Returns false if `publicKey` is undefined. */
export function verifyEncodedSignature(
  publicKey: Uint8Array | KeyObject | undefined,
  bytes: Uint8Array,
  signature: string,
): boolean {
  const value = fromBase64Url(signature, SIGNATURE_BYTES);
  return publicKey !== undefined && value !== undefined && verifySignature(publicKey, bytes, value);
}

/**
 * Adds domain separation to the bytes to sign, so that a signature for one purpose is invalid for any other.
 *
 * @param domain such as "statement"
 */
export function inDomain(domain: string, bytes: Uint8Array | string): Uint8Array {
  return Buffer.concat([Buffer.from(`pi-controller ${domain} v1\0`), Buffer.from(bytes)]);
}
