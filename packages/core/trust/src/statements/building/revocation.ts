import { MeshError, type NodeId } from "@pi-controller/schema";
import type { NodeKey } from "../../crypto/index.ts";
import type { AuthorityKey } from "../../keys.ts";
import { type Envelope, MAX_KEPT_TOKENS, type StatementSigner } from "../statements.ts";
import type { TrustView } from "../view.ts";

/**
 * Builds the statements that revoke a member, which must be published together: the revocation, and re-signed entries for
 * the nodes that it sponsored.
 *
 * @param node a member, or a node that has left
 * @throws MeshError NOT_FOUND if the node is neither
 */
export function revocationStatements(
  signer: StatementSigner,
  view: TrustView,
  node: NodeId,
  reason: string,
  authority: AuthorityKey,
  meaning: "retired" | "stolen" = "stolen",
): Envelope[] {
  const departure = view.revocations.get(node);
  const left = departure?.by === node ? departure.memberVersion : undefined;
  const memberVersion = view.members.get(node)?.version ?? left;
  if (memberVersion === undefined) throw new MeshError("NOT_FOUND", `${node} is not a member of this mesh`);
  const by = authority.user.user.id;
  // With the lowest version, a retirement never outranks a theft. `signStatement` makes it lose a tie too.
  const retirement =
    meaning === "retired"
      ? ({ version: 1, retired: { keptTokens: tokensMadeOn(node, view) }, keepsSignatures: true } as const)
      : {};
  const revocation = signer.sign({ kind: "revocation", node, memberVersion, reason, by, ...retirement }, [
    authority,
  ]);
  return [
    revocation,
    ...adoptSponsored(signer, view, node, authority),
    ...adoptEndedGrants(signer, view, authority),
  ];
}

/** Includes expired tokens, whose keys still verify what they have signed. */
function tokensMadeOn(node: NodeId, { apiTokens }: TrustView): string[] {
  return [...apiTokens.values()]
    .filter((token) => token.node === node)
    .sort((one, other) => Date.parse(other.expiresAt) - Date.parse(one.expiresAt))
    .slice(0, MAX_KEPT_TOKENS)
    .map(({ id }) => id);
}

/**
 * The statement with which a node leaves. The nodes that it sponsored stay members.
 *
 * @throws MeshError NOT_FOUND when it is not a member
 */
export function departureStatement(
  signer: StatementSigner,
  view: Pick<TrustView, "members">,
  key: NodeKey,
): Envelope {
  const { node } = key;
  const memberVersion = view.members.get(node)?.version;
  if (memberVersion === undefined) throw new MeshError("NOT_FOUND", "This node is not a member of a mesh");
  return signer.sign(
    { kind: "revocation", node, memberVersion, reason: "it left", by: node, keepsSignatures: true },
    [key],
  );
}

/**
 * Re-signs, as the authority, the entries of all nodes that one sponsor admitted by join token. Publish them together
 * with the sponsor's revocation, which voids the original entries.
 */
function adoptSponsored(
  signer: StatementSigner,
  view: Pick<TrustView, "members">,
  sponsor: NodeId,
  authority: AuthorityKey,
): Envelope[] {
  const envelopes: Envelope[] = [];
  for (const { node, boxKey, admittedBy } of view.members.values()) {
    if (admittedBy.kind !== "join-token" || admittedBy.sponsor !== sponsor || node === sponsor) continue;
    const { token } = admittedBy;
    const by = { kind: "authority", user: authority.user.user.id, token } as const;
    envelopes.push(signer.sign({ kind: "member", node, boxKey, admittedBy: by }, [authority]));
  }
  return envelopes;
}

/** A former member's signatures become void once its sponsor is revoked, which would bring back the grants that it ended. */
function adoptEndedGrants(
  signer: StatementSigner,
  view: Pick<TrustView, "endedGrants" | "revocations">,
  authority: AuthorityKey,
): Envelope[] {
  return [...view.endedGrants.values()]
    .filter(({ node }) => view.revocations.has(node))
    .map(({ grants, kind, node }) => signer.sign({ kind, node, grants }, [authority]));
}
