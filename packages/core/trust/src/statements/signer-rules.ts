import type { SignedStatement } from "./signed-statement.ts";
import type { Statement, StatementKind, StatementOf } from "./statements.ts";

/** Allowed clock skew between an admin and a sponsor when checking whether a join token was still valid. */
const TOKEN_TOLERANCE_MS = 10 * 60_000;

/**
 * Highest version for signers other than the authority. The authority may exceed it, so it can always supersede their
 * statements.
 */
export const MAX_VERSION_OF_OTHERS = 2 ** 32;

export type Signed<Kind extends StatementKind> = SignedStatement<StatementOf<Kind>>;

export interface VerifiedStatements {
  /** The valid statement for each key. */
  readonly standing: ReadonlyMap<string, SignedStatement>;
  readonly genesis: Signed<"genesis">;
}

/** The statements verified so far, against which the remaining ones are checked. */
export interface Foundation {
  /** The authority's public key, in base64url. */
  readonly authority: string;
  readonly joinTokens: ReadonlyMap<string, Signed<"join-token">>;
  readonly users: ReadonlyMap<string, StatementOf<"user">>;
  /** The authority's revocations by node, excluding departures. */
  readonly revocations: ReadonlyMap<string, Signed<"revocation">>;
  /** Every validly signed member entry by node, including revoked ones. */
  readonly members: ReadonlyMap<string, Signed<"member">>;
  /** Filled before the logouts of tokens are checked. */
  readonly apiTokens: ReadonlyMap<string, StatementOf<"api-token">>;
}

/** @returns why the statement's signatures are invalid; undefined if they are valid */
export function whyNotSigned(signed: SignedStatement, foundation: Foundation): string | undefined {
  // Reject extra signatures, so that every signature present has been verified.
  if (signed.envelope.signatures.length !== signaturesNeeded(signed.statement)) {
    return "it has the wrong number of signatures";
  }
  const byAuthority = signed.isSignedByKey({ kind: "authority" }, foundation.authority);
  const { statement } = signed;
  if (!byAuthority && statement.version > MAX_VERSION_OF_OTHERS) return "its version is too high";
  switch (statement.kind) {
    case "genesis":
    case "authority":
    case "join-token":
    case "user":
    case "role":
    case "login-policy":
    case "root":
    case "certificate":
    case "client-certificate":
    case "oidc-provider":
      return byAuthority ? undefined : "it is not signed by the authority";
    case "member":
      return whyNoMember(signed as Signed<"member">, byAuthority, foundation);
    case "revocation":
      return whyNoRevocation(signed as Signed<"revocation">, byAuthority, foundation);
    case "certificate-request":
    case "ended-sessions":
    case "root-report":
      return whyNotOfNode(signed, statement.node, foundation);
    case "ended-grants":
      // The authority signs those of former members.
      return byAuthority ? undefined : whyNotOfNode(signed, statement.node, foundation);
    case "dating":
    case "credential-use":
      return whyNotOfTrustedNode(signed, statement.node, foundation);
    case "credential":
    case "code-use":
      return whyNotOfUser(signed, statement.user, foundation);
    case "logout":
    case "renamed-grant":
      return byAuthority ? undefined : whyNotOfUser(signed, statement.user, foundation);
    case "second-factor":
      // The authority may reset a factor, but cannot set one up in a user's name.
      if (byAuthority && statement.factor === null) return undefined;
      return whyNotOfUser(signed, statement.user, foundation);
    case "api-token":
      // The authority may revoke a token, but cannot create one in a user's name.
      if (byAuthority && statement.revoked) return undefined;
      return whyNotOfUser(signed, statement.user, foundation);
    case "kept-signatures":
      if (statement.rules === null) return whyNotOfUser(signed, statement.author, foundation);
      return byAuthority ? undefined : "it is not signed by the authority";
    case "token-logout":
      return whyNotOfToken(signed as Signed<"token-logout">, foundation);
  }
}

/**
 * Checks each signature against the currently known key. The results are cached, which keeps the later synchronous
 * verification of the whole set fast.
 */
export function checkSignatures(signed: SignedStatement, { genesis, standing }: VerifiedStatements): void {
  for (const { by } of signed.envelope.signatures) {
    if (by.kind === "node") signed.isSignedByNode(by.node);
    else if (by.kind === "authority") signed.isSignedByKey(by, genesis.statement.authority);
    else {
      const known = standing.get(by.kind === "user" ? `user/${by.user}` : `join-token/${by.token}`);
      if (known === undefined) continue;
      if (isKind(known, "user")) signed.isSignedByKey(by, known.statement.signingKey);
      else if (isKind(known, "join-token")) signed.isSignedByKey(by, known.statement.publicKey);
    }
  }
}

/** A join token entry needs three signatures: the token's, the node's and the sponsor's. */
function signaturesNeeded(statement: Statement): number {
  return statement.kind === "member" && statement.admittedBy.kind === "join-token" ? 3 : 1;
}

function whyNoMember(
  signed: Signed<"member">,
  byAuthority: boolean,
  foundation: Foundation,
): string | undefined {
  const { node, admittedBy } = signed.statement;
  if (admittedBy.kind === "authority") return byAuthority ? undefined : "it is not signed by the authority";
  const token = foundation.joinTokens.get(admittedBy.token);
  if (token === undefined) return "its join token is unknown";
  const { publicKey, expiresAt, revoked } = token.statement;
  if (admittedBy.sponsor === node) return "a node cannot sponsor itself";
  if (!signed.isSignedByKey({ kind: "join-token", token: admittedBy.token }, publicKey)) {
    return "it is not signed by its join token";
  }
  if (!signed.isSignedByNode(node)) return "it is not signed by the node itself";
  if (!signed.isSignedByNode(admittedBy.sponsor)) return "it is not signed by its sponsor";
  const { issuedAtMs } = signed;
  if (issuedAtMs > Date.parse(expiresAt) + TOKEN_TOLERANCE_MS) return "its join token had expired";
  if (revoked && issuedAtMs > token.issuedAtMs + TOKEN_TOLERANCE_MS) return "its join token had been revoked";
  const sponsor = foundation.members.get(admittedBy.sponsor);
  if (sponsor === undefined) return "its sponsor is not a member";
  if (isRevoked(sponsor.statement, foundation)) return "its sponsor was revoked";
  return undefined;
}

function whyNoRevocation(
  signed: Signed<"revocation">,
  byAuthority: boolean,
  foundation: Foundation,
): string | undefined {
  const { node, by, memberVersion } = signed.statement;
  if (by === node) {
    const reason = whyNotOfNode(signed, node, foundation);
    if (reason !== undefined) return reason;
    // The departure with the highest member version wins, so one for a future version would undo the current one.
    const known = foundation.members.get(node)?.statement.version ?? 0;
    return memberVersion <= known ? undefined : "the node never had that member version";
  }
  if (!by.startsWith("user-")) return "a node can only revoke itself";
  return byAuthority ? undefined : "it is not signed by the authority";
}

/** A thief with a node's card must not be able to extend tokens, or have them kept, indefinitely. */
function whyNotOfTrustedNode(
  signed: SignedStatement,
  node: string,
  foundation: Foundation,
): string | undefined {
  const member = foundation.members.get(node)?.statement;
  if (member !== undefined && isRevoked(member, foundation)) return "the node was revoked";
  return whyNotOfNode(signed, node, foundation);
}

function whyNotOfNode(signed: SignedStatement, node: string, foundation: Foundation): string | undefined {
  if (!foundation.members.has(node)) return "the node is not a member";
  return signed.isSignedByNode(node) ? undefined : "it is not signed by the node";
}

function whyNotOfUser(signed: SignedStatement, user: string, foundation: Foundation): string | undefined {
  const statement = foundation.users.get(user);
  if (statement === undefined || statement.deleted) return "the user does not exist";
  // A reset gives the user a new key, which voids the old key's signatures.
  return signed.isSignedByKey({ kind: "user", user }, statement.signingKey)
    ? undefined
    : "it is not signed by the user";
}

/** The token's own key signs, in its user's name. */
function whyNotOfToken(signed: Signed<"token-logout">, foundation: Foundation): string | undefined {
  const { token: id, user } = signed.statement;
  const token = foundation.apiTokens.get(id);
  if (token?.user !== user) return "it refers to an unknown token";
  return signed.isSignedByKey({ kind: "user", user }, token.publicKey)
    ? undefined
    : "it is not signed by the token";
}

/** Whether the authority has revoked an entry. A voluntary departure does not void the node's earlier signatures. */
export function isRevoked(
  member: StatementOf<"member">,
  foundation: Pick<Foundation, "revocations">,
): boolean {
  const revocation = foundation.revocations.get(member.node)?.statement;
  return revocation !== undefined && member.version <= revocation.memberVersion;
}

export function isKind<Kind extends Statement["kind"]>(
  signed: SignedStatement,
  kind: Kind,
): signed is Signed<Kind> {
  return signed.statement.kind === kind;
}
