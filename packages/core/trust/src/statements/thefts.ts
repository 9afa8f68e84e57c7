// Whether a thief may have done something. Everything that stops after a theft asks here.
import type { TrustView } from "./view.ts";

/** Whether a user has been disabled or deleted as stolen since `atMs`. Enabling them again does not change the answer. */
export function wasUserStolen(view: TrustView, userId: string, atMs: number): boolean {
  return atMs <= (view.stolenUntilMs?.get(userId) ?? Number.NEGATIVE_INFINITY);
}

export function wasNodeStolen(view: TrustView, node: string): boolean {
  const revocation = view.revocations.get(node);
  return revocation !== undefined && revocation.keepsSignatures !== true;
}

interface LoginUse {
  readonly userId: string;
  /** `<node>/<session id>`, a local session's id, the id of an API token, or a certificate's fingerprint. */
  readonly credentialId: string;
  readonly atMs: number;
}

/** Whether a session, API token or certificate has ended as stolen since its use: by itself, with its node, or with its password. */
export function wasLoginStolen(view: TrustView, { atMs, credentialId, userId }: LoginUse): boolean {
  const certificate = view.clientCertificates.get(credentialId);
  // A certificate depends on neither a node nor a password.
  if (certificate !== undefined) return certificate.stolen === true;
  const [node = ""] = credentialId.split("/");
  return (
    view.apiTokens.get(credentialId)?.stolen === true ||
    view.tokensOfStolenNodes?.has(credentialId) === true ||
    wasNodeStolen(view, node) ||
    atMs <= Date.parse(view.users.get(userId)?.passwordStolenAt ?? "")
  );
}
