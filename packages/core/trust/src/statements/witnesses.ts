// A signer chooses a signature's date, so only the nodes that saw the signature know that it was made before its credential expired.
import type { NodeId } from "@pi-controller/schema";
import type { StatementOf } from "./statements.ts";
import type { TrustView } from "./view.ts";

/** How long a new member abstains. After that its silence counts as "no", or one remaining witness would be a majority. */
const ABSTAIN_MS = 7 * 86_400_000;

export type ExpiringCredential = StatementOf<"api-token"> | StatementOf<"client-certificate">;
type Witnesses = Pick<TrustView, "members" | "witnesses">;

/** The id by which signatures name a credential. */
export function credentialId(credential: ExpiringCredential): string {
  return credential.kind === "api-token" ? credential.id : credential.fingerprint;
}

/** Whether a node has listed a credential's signatures since it expired. The list may be empty. */
export function hasWitnessed(view: Witnesses, node: NodeId, { expiresAt }: ExpiringCredential): boolean {
  const witness = view.witnesses.get(node);
  return witness !== undefined && Date.parse(expiresAt) <= Date.parse(witness.issuedAt);
}

/** The hashes of a credential's signatures that a node vouches for. */
export function witnessedBy(
  view: Witnesses,
  node: NodeId,
  credential: ExpiringCredential,
): readonly string[] {
  return view.witnesses.get(node)?.signatures[credentialId(credential)] ?? [];
}

/**
 * Whether more than half of the members vouch for a signature. Those that have only just joined abstain.
 *
 * @param hash of the signature; without it, any signature of the credential counts
 */
export function isWitnessedByMajority(
  view: Witnesses,
  { credential, hash }: { readonly credential: ExpiringCredential; readonly hash?: string },
  nowMs: number,
): boolean {
  const newSinceMs = Math.max(Date.parse(credential.expiresAt), nowMs - ABSTAIN_MS);
  const voters = [...view.members.values()].filter(
    ({ issuedAt, node }) => view.witnesses.has(node) || Date.parse(issuedAt) <= newSinceMs,
  );
  const inFavour = voters.filter(({ node }) =>
    witnessedBy(view, node, credential).some((each) => hash === undefined || each === hash),
  );
  return inFavour.length > voters.length / 2;
}
