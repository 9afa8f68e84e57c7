import { DAY_MS, type NodeId } from "@pi-controller/schema";
import {
  type Envelope,
  formatApiToken,
  newSeed,
  newTokenId,
  publicKeyOfSeed,
  signStatement,
  toBase64Url,
  type UserKey,
} from "@pi-controller/trust";

/**
 * Signs the API token with which a restore acts for its admin, before anybody has logged in. What it signs outlasts its expiry.
 * It has no scope, because the gate refuses a scoped token the changes that take a password.
 */
export function restoreToken(
  admin: UserKey,
  node: NodeId,
  nowMs: number,
): { readonly token: string; readonly envelope: Envelope } {
  const [id, seed] = [newTokenId(), newSeed()];
  const createdAt = new Date(nowMs).toISOString();
  const statement = {
    kind: "api-token",
    version: 1,
    issuedAt: createdAt,
    id,
    user: admin.user.id,
    name: "Restore from a backup",
    publicKey: toBase64Url(publicKeyOfSeed(seed)),
    scope: null,
    createdAt,
    expiresAt: new Date(nowMs + DAY_MS).toISOString(),
    node,
    revoked: false,
  } as const;
  return { token: formatApiToken({ id, seed }), envelope: signStatement(statement, [admin]) };
}
