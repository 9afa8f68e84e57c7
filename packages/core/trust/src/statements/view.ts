import { MeshError, type NodeId } from "@pi-controller/schema";
import { fromBase64Url } from "../crypto/encoding.ts";
import { dated } from "./dating.ts";
import { type Resolution, resolve } from "./resolve.ts";
import { readEnvelope, type SignedStatement } from "./signed-statement.ts";
import { isKind, isRevoked } from "./signer-rules.ts";
import type { Envelope, StatementOf, UserId } from "./statements.ts";
import type { MergeResult } from "./trust.ts";

/**
 * What this peer has verified, as of one moment; immutable. Only what is valid now is in it: a revoked member, an
 * expired or revoked token, a deleted user, a token of a revoked node are not, except where a list says so.
 */
export interface TrustView {
  readonly meshId: string;
  readonly meshName: string;
  readonly meshDisplayName: string | undefined;
  /** Ed25519, raw. */
  readonly authority: Uint8Array;
  /** PEM. */
  readonly rootCertificate: string;
  readonly members: ReadonlyMap<NodeId, StatementOf<"member">>;
  /** Nodes whose membership was revoked or that left, and that were not enrolled anew. */
  readonly revocations: ReadonlyMap<NodeId, StatementOf<"revocation">>;
  readonly authorityBoxes: StatementOf<"authority"> | undefined;
  readonly certificateRequests: ReadonlyMap<NodeId, StatementOf<"certificate-request">>;
  readonly certificates: ReadonlyMap<NodeId, StatementOf<"certificate">>;
  readonly meshSecrets: ReadonlyMap<NodeId, StatementOf<"mesh-secret">>;
  /** All that are not deleted, disabled ones included. */
  readonly users: ReadonlyMap<UserId, StatementOf<"user">>;
  /** Of the users, those who count as admins though their statements say otherwise: see `lastKeepers`. */
  readonly lastKeepers?: ReadonlySet<UserId>;
  readonly credentials: ReadonlyMap<UserId, StatementOf<"credential">>;
  /** Custom roles; the built-in ones are in the schema package. */
  readonly roles: ReadonlyMap<string, StatementOf<"role">>;
  /** All that are known, revoked and expired ones included: `isUsable` of its reader judges by time. */
  readonly joinTokens: ReadonlyMap<string, StatementOf<"join-token">>;
  readonly apiTokens: ReadonlyMap<string, StatementOf<"api-token">>;
  readonly clientCertificates: ReadonlyMap<string, StatementOf<"client-certificate">>;
  /** How many valid members a join token has admitted. */
  usesOf(joinToken: string): number;
}

/** What a program sees of what stands: see `TrustView` for what is left out. */
export function viewOf(resolution: Resolution, meshId: string): TrustView {
  const { genesis, standing } = resolution;
  const members = new Map<string, StatementOf<"member">>();
  const departures = new Map<string, StatementOf<"revocation">>();
  const revocations = new Map<string, StatementOf<"revocation">>();
  const requests = new Map<string, StatementOf<"certificate-request">>();
  const certificates = new Map<string, StatementOf<"certificate">>();
  const meshSecrets = new Map<string, StatementOf<"mesh-secret">>();
  const users = new Map<string, StatementOf<"user">>();
  const credentials = new Map<string, StatementOf<"credential">>();
  const roles = new Map<string, StatementOf<"role">>();
  const joinTokens = new Map<string, StatementOf<"join-token">>();
  const apiTokens = new Map<string, StatementOf<"api-token">>();
  const clientCertificates = new Map<string, StatementOf<"client-certificate">>();
  const uses = new Map<string, number>();
  let authorityBoxes: StatementOf<"authority"> | undefined;

  const all = [...standing.values()];
  const find = (key: string) => standing.get(key);
  for (const signed of all) {
    const { statement } = signed;
    if (statement.kind === "revocation" && statement.by === statement.node) {
      departures.set(statement.node, statement);
    } else if (statement.kind === "user" && !statement.deleted) users.set(statement.id, statement);
  }
  for (const signed of all) {
    if (!isKind(signed, "member")) continue;
    const { statement } = signed;
    const revoked = isRevoked(statement, resolution);
    const departure = departures.get(statement.node);
    if (revoked) {
      const revocation = resolution.revocations.get(statement.node)?.statement;
      if (revocation !== undefined) revocations.set(statement.node, revocation);
    } else if (departure?.memberVersion === statement.version) revocations.set(statement.node, departure);
    else {
      members.set(statement.node, statement);
      const token = statement.admittedBy.token;
      if (token !== undefined) uses.set(token, (uses.get(token) ?? 0) + 1);
    }
  }
  for (const { statement } of resolution.revocations.values()) {
    // Revoked before its entry was learned.
    if (!members.has(statement.node) && !revocations.has(statement.node)) {
      revocations.set(statement.node, statement);
    }
  }
  for (const { statement } of all) {
    switch (statement.kind) {
      case "authority":
        authorityBoxes = statement;
        break;
      case "certificate-request":
        if (members.has(statement.node)) requests.set(statement.node, statement);
        break;
      case "certificate":
        if (members.has(statement.node)) certificates.set(statement.node, statement);
        break;
      case "mesh-secret":
        if (members.has(statement.node)) meshSecrets.set(statement.node, statement);
        break;
      case "credential":
        credentials.set(statement.user, statement);
        break;
      case "role":
        if (!statement.deleted) roles.set(statement.name, statement);
        break;
      case "join-token":
        joinTokens.set(statement.id, dated(statement, find));
        break;
      case "api-token":
        if (users.has(statement.user) && !isOfRevokedNode(statement, resolution)) {
          apiTokens.set(statement.id, dated(statement, find));
        }
        break;
      case "client-certificate":
        if (users.has(statement.user)) clientCertificates.set(statement.fingerprint, statement);
        break;
      case "dating":
      case "genesis":
      case "member":
      case "revocation":
      case "user":
        break;
    }
  }
  const keepers = lastKeepers(users, authorityBoxes);
  for (const user of keepers) users.set(user.id, user);
  return {
    meshId,
    meshName: genesis.statement.meshName,
    meshDisplayName: genesis.statement.displayName,
    authority: fromBase64Url(genesis.statement.authority) ?? new Uint8Array(),
    rootCertificate: genesis.statement.rootCertificate,
    members,
    revocations,
    authorityBoxes,
    certificateRequests: requests,
    certificates,
    meshSecrets,
    users,
    lastKeepers: new Set(keepers.map(({ id }) => id)),
    credentials,
    roles,
    joinTokens,
    apiTokens,
    clientCertificates,
    usesOf: (joinToken) => uses.get(joinToken) ?? 0,
  };
}

/** Whoever had the node may have kept what was shown on it; what was made there after it was enrolled anew is good. */
function isOfRevokedNode(token: StatementOf<"api-token">, resolution: Resolution): boolean {
  const revocation = resolution.revocations.get(token.node);
  return revocation !== undefined && Date.parse(token.createdAt) <= revocation.issuedAtMs;
}

const ADMIN = "admin";

type User = StatementOf<"user">;

/**
 * Pure: who is an admin after all where nobody is one. On two nodes at once, two admins may have taken the role from
 * each other, or disabled each other: what is left of the two is a mesh that nobody could ever change again. Then
 * those count as admins, on every node alike, to whom the authority is sealed: they can open it in any case.
 *
 * @param users that are not deleted
 * @returns them as they count; none when there is an admin, as nearly always
 */
export function lastKeepers(
  users: ReadonlyMap<UserId, User>,
  authority: StatementOf<"authority"> | undefined,
): readonly User[] {
  for (const { disabled, roles } of users.values()) if (!disabled && roles.includes(ADMIN)) return [];
  return Object.keys(authority?.boxes ?? {}).flatMap((id) => {
    const user = users.get(id);
    if (user === undefined) return [];
    return [{ ...user, disabled: false, roles: [...new Set([...user.roles, ADMIN])] }];
  });
}

export interface VerifiedMesh {
  readonly view: TrustView;
  /** What stands: to be kept. */
  readonly envelopes: readonly Envelope[];
  readonly rejected: MergeResult["rejected"];
}

/**
 * Verifies what somebody says of a mesh, on a node that does not belong to it yet.
 *
 * @param envelopes as they came
 * @param meshId of the mesh that it has to be: whoever admits this node may be nobody
 * @throws MeshError FAILED_PRECONDITION when the genesis of that mesh is not among them
 */
export function verifyAll(envelopes: readonly unknown[], meshId: string): VerifiedMesh {
  const statements: SignedStatement[] = [];
  const rejected: { key: string | undefined; reason: string }[] = [];
  for (const envelope of envelopes) {
    try {
      statements.push(readEnvelope(envelope));
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      rejected.push({ key: undefined, reason: error.message });
    }
  }
  const resolution = resolve(statements, meshId);
  for (const { signed, reason } of resolution.rejected) rejected.push({ key: signed.key, reason });
  const standing = [...resolution.standing.values()].map(({ envelope }) => envelope);
  return { view: viewOf(resolution, meshId), envelopes: standing, rejected };
}
