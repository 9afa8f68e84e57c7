// The end-to-end encryption of relayed requests: an X25519 exchange that both ends sign, then ChaCha20-Poly1305.
import {
  createCipheriv,
  createDecipheriv,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
} from "node:crypto";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { type SelfReportSigner, SIGNATURE_BYTES } from "../membership/local-member.ts";

/** Domain separation from other signatures made with the same key. */
const DOMAIN = "pi-controller/relay/1";
const CIPHER = "chacha20-poly1305";
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** The members that a session is for. Both signatures cover all three. */
export interface Path {
  readonly origin: NodeId;
  readonly relay: NodeId;
  readonly target: NodeId;
}

/** One key for each direction, so that a request and its response can use the same number as their nonce. */
export interface SessionKeys {
  readonly request: Uint8Array;
  readonly response: Uint8Array;
}

/**
 * Begins a session at its origin.
 *
 * @returns the message for the target, and a function that takes its reply and throws MeshError PERMISSION_DENIED
 *   unless the target signed it for this offer
 */
export function offerSession(
  signer: SelfReportSigner,
  path: Path,
): { readonly offer: Uint8Array; readonly finish: (reply: Uint8Array) => SessionKeys } {
  const { privateKey, share } = newShare();
  return {
    offer: Buffer.concat([share, signer.sign(transcript(path, share))]),
    finish(reply) {
      const theirs = signedShare(signer, path.target, reply, (their) => transcript(path, share, their));
      return deriveKeys(privateKey, theirs, transcript(path, share, theirs));
    },
  };
}

/**
 * Answers an offer at the target. A replayed offer gets new keys, so earlier requests cannot be replayed with it.
 *
 * @throws MeshError PERMISSION_DENIED unless the origin signed it for this path
 */
export function acceptSession(
  signer: SelfReportSigner,
  path: Path,
  offer: Uint8Array,
): { readonly reply: Uint8Array; readonly keys: SessionKeys } {
  const theirs = signedShare(signer, path.origin, offer, (their) => transcript(path, their));
  const { privateKey, share } = newShare();
  const signed = transcript(path, theirs, share);
  return { reply: Buffer.concat([share, signer.sign(signed)]), keys: deriveKeys(privateKey, theirs, signed) };
}

/** @param number must never be used twice with one key */
export function seal(key: Uint8Array, number: number, parts: readonly Uint8Array[]): Uint8Array[] {
  const cipher = createCipheriv(CIPHER, key, nonceOf(number), { authTagLength: TAG_BYTES });
  return [...parts.map((part) => cipher.update(part)), cipher.final(), cipher.getAuthTag()];
}

/** @throws MeshError PERMISSION_DENIED unless the bytes were sealed with this key and number */
export function unseal(key: Uint8Array, number: number, sealed: Uint8Array): Buffer {
  try {
    const decipher = createDecipheriv(CIPHER, key, nonceOf(number), { authTagLength: TAG_BYTES });
    decipher.setAuthTag(sealed.subarray(-TAG_BYTES));
    const clear = decipher.update(sealed.subarray(0, -TAG_BYTES));
    decipher.final();
    return clear;
  } catch (error) {
    throw notAuthentic(error);
  }
}

function nonceOf(number: number): Buffer {
  const nonce = Buffer.alloc(NONCE_BYTES);
  nonce.writeUInt32BE(number, NONCE_BYTES - 4);
  return nonce;
}

/** A key pair for one session. `share` is its public half. */
function newShare(): { readonly privateKey: KeyObject; readonly share: Uint8Array } {
  const { privateKey, publicKey } = generateKeyPairSync("x25519");
  return { privateKey, share: publicKey.export({ format: "der", type: "spki" }).subarray(-KEY_BYTES) };
}

/** No id contains a line break. An offer has one share and a reply two, so neither can pass for the other. */
function transcript({ origin, relay, target }: Path, ...shares: Uint8Array[]): Uint8Array {
  return Buffer.concat([Buffer.from(`${DOMAIN}\n${origin}\n${relay}\n${target}\n`), ...shares]);
}

function signedShare(
  signer: SelfReportSigner,
  author: NodeId,
  message: Uint8Array,
  signedBytes: (share: Uint8Array) => Uint8Array,
): Uint8Array {
  const share = message.subarray(0, KEY_BYTES);
  const isSigned =
    message.byteLength === KEY_BYTES + SIGNATURE_BYTES &&
    signer.verify(author, signedBytes(share), message.subarray(KEY_BYTES));
  if (!isSigned) throw notAuthentic();
  return share;
}

function deriveKeys(privateKey: KeyObject, theirShare: Uint8Array, signed: Uint8Array): SessionKeys {
  try {
    const x = Buffer.from(theirShare).toString("base64url");
    const publicKey = createPublicKey({ key: { kty: "OKP", crv: "X25519", x }, format: "jwk" });
    const secret = diffieHellman({ privateKey, publicKey });
    const keys = Buffer.from(hkdfSync("sha256", secret, "", signed, 2 * KEY_BYTES));
    return { request: keys.subarray(0, KEY_BYTES), response: keys.subarray(KEY_BYTES) };
  } catch (error) {
    // OpenSSL refuses a share of low order, which would make the secret predictable.
    throw notAuthentic(error);
  }
}

function notAuthentic(cause?: unknown): MeshError {
  return new MeshError("PERMISSION_DENIED", "A relayed message is not authentic", { cause });
}
