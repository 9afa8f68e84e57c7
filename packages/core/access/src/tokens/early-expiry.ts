import { timestamp } from "../authentication/principal.ts";
import type { IntentClaims } from "./intent-claims.ts";

/**
 * The expiry that ends a token or certificate now. Unlike a revocation, that keeps what it has signed, with its scope.
 *
 * @param signed the claims of all valid signatures
 */
export function earlyExpiry(
  { expiresAt, id }: { readonly id: string; readonly expiresAt: string },
  signed: readonly IntentClaims[],
  nowMs: number,
): string {
  // This node may just have started with a clock that is behind the last signature.
  const endMs = signed.reduce(
    (ms, { cred, iat }) => (cred === id ? Math.max(ms, iat * 1_000 + 1) : ms),
    nowMs,
  );
  return timestamp(Math.min(endMs, Date.parse(expiresAt)));
}
