import { createHmac, createSecretKey } from "node:crypto";
import type { Vault } from "@pi-controller/feature/state";
import type { Seal } from "@pi-controller/pins";
import { deriveKey, seal, unseal } from "@pi-controller/trust";

/** The length of the seed at the start of libp2p's Ed25519 private key. */
const SEED_BYTES = 32;

/**
 * Authenticates the pin records that this node wrote itself, with HMAC-SHA-256 (RFC 2104). The key is derived from the
 * node's identity by HKDF (RFC 5869) and used for nothing else. Anyone who has the card can derive it.
 */
export function sealOf(privateKey: { readonly raw: Uint8Array }): Seal {
  // Created once, because importing raw bytes takes ten times as long as computing a MAC.
  const key = createSecretKey(deriveKey(privateKey.raw.subarray(0, SEED_BYTES), "gpio records"));
  return { mac: (text) => createHmac("sha256", key).update(text).digest("base64") };
}

/** Encrypts data that only this node may read. Each subject has its own key, which is derived in the same way. */
export function ownVault(privateKey: { readonly raw: Uint8Array }, subject: string): Vault {
  const key = deriveKey(privateKey.raw.subarray(0, SEED_BYTES), subject);
  return {
    seal: (text) => seal(key, Buffer.from(text), subject),
    open: (sealed) => Buffer.from(unseal(key, sealed, subject)).toString(),
  };
}
