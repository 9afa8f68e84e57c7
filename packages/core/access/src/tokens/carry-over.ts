// A change of password ends the user's logins, and would end everything that those logins have signed. So the new credential
// lists the signatures that are valid at that moment. A login that was stolen can backdate a signature, but cannot add to the list.
import { hash } from "node:crypto";
import { type CarriedSignatures, MAX_CARRIED_SIGNATURES, type TrustView } from "@pi-controller/trust";
import { type IntentClaims, readClaims } from "./intent-claims.ts";

/** 96 bits in base64url, which is ample against a second preimage. */
const HASH_LENGTH = 16;

/** Port: lists the signatures of all records that this node can verify now. Never rejects. */
export type ValidSignatures = () => Promise<readonly string[]>;

/**
 * Selects the signatures that depend on a user's password. Those of API tokens and certificates do not, and must end when
 * these are revoked.
 *
 * @param valid signatures of any user; beyond `MAX_CARRIED_SIGNATURES`, the oldest are left out
 * @returns their hashes, for `CarriedSignatures`
 */
export function hashesToCarry(valid: readonly string[], userId: string): string[] {
  return [...new Set(valid)]
    .map((signature) => ({ signature, claims: readClaims(signature) }))
    .filter(({ claims }) => claims?.sub === userId && dependsOnPassword(claims))
    .sort((a, b) => (b.claims?.iat ?? 0) - (a.claims?.iat ?? 0))
    .slice(0, MAX_CARRIED_SIGNATURES)
    .map(({ signature }) => hashOf(signature));
}

export function dependsOnPassword({ via }: IntentClaims): boolean {
  return via === "session" || via === "oidc";
}

/** Whether the signer's current credential lists the signature. Disabling the user voids the list. */
export function isCarriedOver(signature: string, userId: string, view: TrustView): boolean {
  const carried: CarriedSignatures | undefined = view.credentials.get(userId)?.carriedSignatures;
  if (carried === undefined || carried.userVersion < (view.users.get(userId)?.sessionsSince ?? 1))
    return false;
  return carried.hashes.includes(hashOf(signature));
}

function hashOf(signature: string): string {
  return hash("sha256", signature, "base64url").slice(0, HASH_LENGTH);
}
