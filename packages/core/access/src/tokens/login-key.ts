import {
  deriveKey,
  fromBase64Url,
  inDomain,
  privateKeyOfSeed,
  publicKeyOfSeed,
  signWith,
  toBase64Url,
  verifyEncodedSignature,
} from "@pi-controller/trust";

// A login key is an Ed25519 key that a node can have only if the user has logged in on it, with a client certificate or through
// OpenID. It countersigns each token that the node signs for that user. A reusable delegation would not do: signatures are
// kept in shared documents, from which a thief who has the node's key could take it.

type Claims = Readonly<Record<string, unknown>>;

/**
 * Derives a certificate's login key. The mesh stores only the certificate's hash, and its serial number and signature are random,
 * so no node can compute the key until a client presents the certificate to it.
 *
 * @returns the key's seed
 */
export function certificateLoginSeed(der: Uint8Array): Uint8Array {
  return deriveKey(der, "client certificate login key");
}

/** @returns the public key, in base64url */
export function loginKeyOf(seed: Uint8Array): string {
  return toBase64Url(publicKeyOfSeed(seed));
}

/** @returns a token's claims with a `proof`, which is the login key's signature of its type and all other claims */
export function withProof(type: string, claims: Claims, seed: Uint8Array): Claims {
  return { ...claims, proof: toBase64Url(signWith(privateKeyOfSeed(seed), provenBytes(type, claims))) };
}

/** Verifies the result of `withProof`. @param loginKey the public key, in base64url */
export function hasProof(type: string, { proof, ...claims }: Claims, loginKey: string): boolean {
  if (typeof proof !== "string") return false;
  return verifyEncodedSignature(fromBase64Url(loginKey, 32), provenBytes(type, claims), proof);
}

function provenBytes(type: string, claims: Claims): Uint8Array {
  const sorted = Object.entries(claims).toSorted(([one], [other]) => (one < other ? -1 : 1));
  return inDomain("login proof", JSON.stringify([type, sorted]));
}
