// A change of password ends the user's logins, and would end everything that those logins have signed. So the new credential
// lists the signatures that are valid at that moment. A login that was stolen can backdate a signature, but cannot add to the list.
import { hash } from "node:crypto";
import { MAX_CARRIED_SIGNATURES, type TrustView } from "@pi-controller/trust";
import { principalOf } from "../authentication/principal.ts";
import type { Principal } from "../caller.ts";
import { type IntentClaims, readClaims } from "./intent-claims.ts";
import { trustsNode } from "./jwt-logins.ts";

const HASH_BYTES = 16;

/** Port: lists the signatures of all records that this node can verify now. Never rejects. */
export type ValidSignatures = () => Promise<readonly string[]>;

export interface PasswordReplacement {
  readonly userId: string;
  /** An admin's reset gives the user new keys, which also voids their API tokens. */
  readonly isReset: boolean;
}

/**
 * Selects the signatures that a new password would end.
 *
 * @param valid signatures of any user; beyond `MAX_CARRIED_SIGNATURES`, the oldest are left out
 * @param view from before the change
 * @returns their hashes, for the new credential
 */
export function hashesToCarry(
  valid: readonly string[],
  change: PasswordReplacement,
  view: TrustView,
): string[] {
  const current = valid
    .map((signature) => ({ signature, claims: readClaims(signature) }))
    .filter(({ claims }) => claims !== undefined && isEndedBy(change, claims, view))
    .sort((a, b) => (b.claims?.iat ?? 0) - (a.claims?.iat ?? 0))
    .map(({ signature }) => hashOf(signature));
  // This node may not have every record. A reset is also the cure for a stolen key, with which a thief can write that list.
  const earlier = change.isReset ? [] : carriedHashes(change.userId, view);
  return [...new Set([...current, ...earlier])].slice(0, MAX_CARRIED_SIGNATURES);
}

/**
 * Verifies a signature by the list in its signer's credential. It still ends with its node, its user and its OpenID provider.
 *
 * @returns the signer with their current rights; undefined if the signature has to be verified in the usual way
 */
export function carriedSigner(signature: string, digest: string, view: TrustView): Principal | undefined {
  const claims = readClaims(signature);
  if (
    claims?.digest !== digest ||
    claims.iss !== view.meshId ||
    !trustsNode(view, claims.node, { offline: true })
  )
    return undefined;
  const { cred, provider, sub } = claims;
  const user = view.users.get(sub);
  if (user === undefined || user.disabled || view.apiTokens.has(cred)) return undefined;
  if (provider !== undefined && view.oidcProviders.get(provider)?.revoked !== false) return undefined;
  if (!carriedHashes(sub, view).includes(hashOf(signature))) return undefined;
  return principalOf(user, view, { via: "jwt", credentialId: cred, expiresAtMs: Number.POSITIVE_INFINITY });
}

export function dependsOnPassword({ via }: IntentClaims): boolean {
  return via === "session" || via === "oidc";
}

function isEndedBy({ isReset, userId }: PasswordReplacement, claims: IntentClaims, view: TrustView): boolean {
  if (claims.sub !== userId) return false;
  if (claims.via !== "api-token") return dependsOnPassword(claims);
  const token = view.apiTokens.get(claims.cred);
  // A valid signature without a token was carried over before. Once the token is gone, only the node that the signature
  // names can end it, so that has to be the node from which the token could have been stolen.
  return token === undefined || (isReset && token.node === claims.node);
}

/** Disabling the user voids the list. */
function carriedHashes(userId: string, view: TrustView): readonly string[] {
  const carried = view.credentials.get(userId)?.carriedSignatures;
  const sessionsSince = view.users.get(userId)?.sessionsSince ?? 1;
  return carried === undefined || carried.userVersion < sessionsSince ? [] : carried.hashes;
}

/** Covers only the signed text, because anybody can vary the encoding of the rest in search of a collision. */
function hashOf(signature: string): string {
  const signedText = signature.split(".", 2).join(".");
  return hash("sha256", signedText, "buffer").subarray(0, HASH_BYTES).toString("base64url");
}
