import {
  type AccessModel,
  accessModelOf,
  type Labels,
  MeshError,
  type NodeId,
  type Rule,
  type SecondFactorRequirement,
} from "@pi-controller/schema";
import { fromBase64Url } from "../crypto/index.ts";
import { dated, type Lookup } from "./dating.ts";
import type { Merged, PartEdit } from "./merge.ts";
import { type Resolution, resolve } from "./resolve.ts";
import { readEnvelope, type SignedStatement } from "./signed-statement.ts";
import { isRevoked } from "./signer-rules.ts";
import type { Envelope, StatementKind, StatementOf, UserId } from "./statements.ts";
import { endingOf, extendedScope, MAX_RULES_OF_SCOPE } from "./token-scope.ts";
import { withdrawalsDigest } from "./withdrawals.ts";

export interface RejectedStatement {
  /** Undefined if the statement could not be read. */
  readonly key: string | undefined;
  readonly reason: string;
}

/**
 * An immutable snapshot of the verified statements. Unless a field says otherwise, it leaves out revoked members,
 * expired or revoked tokens, deleted users, and tokens of stolen nodes.
 */
export interface TrustView {
  readonly meshId: string;
  readonly meshName: string;
  /** The time zone that the mesh was founded with. An admin may have set another since. */
  readonly foundingTimeZone: string | undefined;
  /** The `format` of the genesis. */
  readonly foundingFormat: number | undefined;
  readonly meshDisplayName: string | undefined;
  /** Ed25519, raw. */
  readonly authority: Uint8Array;
  /** The newest root, in PEM. */
  readonly rootCertificate: string;
  /** The root in the genesis, in PEM. */
  readonly foundingRootCertificate: string;
  /** The latest replacement of the root, finished or not, unless it was cancelled. */
  readonly rootReplacement: StatementOf<"root"> | undefined;
  readonly cancelledReplacement?: StatementOf<"root"> | undefined;
  readonly rootReports: ReadonlyMap<NodeId, StatementOf<"root-report">>;
  readonly members: ReadonlyMap<NodeId, StatementOf<"member">>;
  /** Nodes whose membership was revoked or that left, and that were not enrolled anew. */
  readonly revocations: ReadonlyMap<NodeId, StatementOf<"revocation">>;
  /** Without the boxes that are sealed to a key that their user no longer has. */
  readonly authorityBoxes: StatementOf<"authority"> | undefined;
  readonly certificateRequests: ReadonlyMap<NodeId, StatementOf<"certificate-request">>;
  readonly certificates: ReadonlyMap<NodeId, StatementOf<"certificate">>;
  /** All that are not deleted, disabled ones included. */
  readonly users: ReadonlyMap<UserId, StatementOf<"user">>;
  /** The names of deleted users, to attribute what they signed. Another user may have the same name by now. */
  readonly deletedUserNames?: ReadonlyMap<UserId, string>;
  /** How the access of disabled and deleted users has ended. A user is missing if nobody has said that. */
  readonly formerUsers?: ReadonlyMap<UserId, "retired" | "stolen">;
  /** For each user who has ever been disabled or deleted as stolen: the time in ms until which a thief may have acted as them. */
  readonly stolenUntilMs?: ReadonlyMap<UserId, number>;
  /** The ids of the API tokens that `apiTokens` leaves out because they were created on a stolen node. */
  readonly tokensOfStolenNodes?: ReadonlySet<string>;
  /** See `withdrawalsDigest`. Computed on first use. */
  readonly withdrawals?: () => string;
  /** Users who count as admins although their statements say otherwise. See `lastKeepers`. */
  readonly lastKeepers?: ReadonlySet<UserId>;
  /** The users and roles that have concurrent statements, or edits that have lost. Only their `sources` have the grants that have ended. */
  readonly contested?: readonly Merged[];
  readonly credentials: ReadonlyMap<UserId, StatementOf<"credential">>;
  /** Includes those that were turned off. */
  readonly secondFactors: ReadonlyMap<UserId, StatementOf<"second-factor">>;
  /** One for each node on which the user has entered a code, also of an earlier factor. */
  readonly codeUses: ReadonlyMap<UserId, readonly StatementOf<"code-use">[]>;
  readonly logouts: ReadonlyMap<UserId, StatementOf<"logout">>;
  /** Includes those of former members, so that removing a node revives no session. */
  readonly endedSessions: ReadonlyMap<NodeId, StatementOf<"ended-sessions">>;
  /** Includes those of former members too. `roles` and `apiTokens` already take them into account. */
  readonly endedGrants: ReadonlyMap<NodeId, StatementOf<"ended-grants">>;
  /** By token id, without those that have ended. The scopes in `apiTokens` already include them. */
  readonly renamedGrants?: ReadonlyMap<string, readonly StatementOf<"renamed-grant">[]>;
  readonly secondFactorRequiredOf: SecondFactorRequirement;
  /** The resources and built-in roles of this peer's features. These are not signed, and can differ between versions. */
  readonly accessModel: AccessModel;
  /** Custom roles. Like the scopes of API tokens, they leave out the grants that have ended. */
  readonly roles: ReadonlyMap<string, StatementOf<"role">>;
  /** Includes revoked and expired tokens; the caller must check their validity. */
  readonly joinTokens: ReadonlyMap<string, StatementOf<"join-token">>;
  /** The ids of join tokens that may have leaked: an admin has revoked them, or a node that they admitted. */
  readonly suspectJoinTokens: ReadonlySet<string>;
  readonly apiTokens: ReadonlyMap<string, StatementOf<"api-token">>;
  /** By token id. The expiries in `apiTokens` already take them into account. */
  readonly tokenLogouts?: ReadonlyMap<string, StatementOf<"token-logout">>;
  readonly clientCertificates: ReadonlyMap<string, StatementOf<"client-certificate">>;
  /** Includes revoked ones. */
  readonly oidcProviders: ReadonlyMap<string, StatementOf<"oidc-provider">>;
  /** Without the revoked lists, and without the grants that have ended. */
  readonly keptSignatures?: readonly StatementOf<"kept-signatures">[];
  /** How many valid members a join token has admitted. */
  usesOf(joinToken: string): number;
  /** The labels of the join token that has admitted a member. Unlike those in the roster, they are signed. */
  tokenLabelsOf(node: NodeId): Labels;
}

/** Builds the view of the current statements. See `TrustView` for what it leaves out. */
export function viewOf(
  resolution: Resolution,
  meshId: string,
  accessModel: AccessModel = accessModelOf([]),
): TrustView {
  const { genesis, standing } = resolution;
  const find = (key: string) => standing.get(key);
  const single = [...standing.values()].filter(
    ({ statement: { kind } }) => kind !== "user" && kind !== "role",
  );
  const ended = single.flatMap(({ statement }) => (statement.kind === "ended-grants" ? [statement] : []));
  const merged = [...resolution.merged.values()].map((each) => withoutEndedNames(each, ended));
  const byKind = Map.groupBy(
    [...single, ...merged].map(({ statement }) => statement),
    ({ kind }) => kind,
  );
  const all = <Kind extends StatementKind>(kind: Kind) => (byKind.get(kind) ?? []) as StatementOf<Kind>[];

  const members = new Map<NodeId, StatementOf<"member">>();
  const revocations = new Map<NodeId, StatementOf<"revocation">>();
  const uses = new Map<string, number>();
  const suspectJoinTokens = new Set(all("join-token").flatMap(({ id, revoked }) => (revoked ? [id] : [])));
  const departures = indexed(all("revocation"), "node", ({ by, node }) => by === node);
  for (const member of all("member")) {
    const { admittedBy, node, version } = member;
    const departure = departures.get(node);
    if (isRevoked(member, resolution)) {
      const revocation = resolution.revocations.get(node)?.statement;
      if (revocation !== undefined) revocations.set(node, revocation);
      if (admittedBy.token !== undefined && revocation?.retired === undefined)
        suspectJoinTokens.add(admittedBy.token);
    } else if (departure?.memberVersion === version) revocations.set(node, departure);
    else {
      members.set(node, member);
      if (admittedBy.token !== undefined) uses.set(admittedBy.token, (uses.get(admittedBy.token) ?? 0) + 1);
    }
  }
  for (const { statement } of resolution.revocations.values()) {
    // The revocation arrived before the member entry.
    if (!members.has(statement.node) && !revocations.has(statement.node)) {
      revocations.set(statement.node, statement);
    }
  }
  const isOfMember = ({ node }: { readonly node: NodeId }) => members.has(node);

  const users = indexed(all("user"), "id", ({ deleted }) => !deleted);
  const [authorityBoxes] = all("authority").map((authority) => withoutStaleBoxes(authority, users));
  const renamedGrants = grantsInEffect(all("renamed-grant"), ended, find);
  const apiTokens = all("api-token")
    .filter((token) => users.has(token.user) && !isOfStolenNode(token, resolution))
    .map((token) => ({ ...token, scope: scopeOf(token, ended, renamedGrants.get(token.id)) }))
    .map((token) => dated(token, find));
  const joinTokens = all("join-token").map((token) => dated(token, find));
  const rootReplacement = all("root").find(({ isCancelled }) => !isCancelled);
  const cancelledReplacement = all("root").find(({ isCancelled }) => isCancelled);
  const keepers = lastKeepers(users, authorityBoxes);
  for (const user of keepers) users.set(user.id, user);
  return {
    meshId,
    ...fromGenesis(genesis.statement),
    rootCertificate:
      rootReplacement?.certificate ?? cancelledReplacement?.previous ?? genesis.statement.rootCertificate,
    rootReplacement,
    cancelledReplacement,
    rootReports: indexed(all("root-report"), "node", isOfMember),
    members,
    revocations,
    authorityBoxes,
    certificateRequests: indexed(all("certificate-request"), "node", isOfMember),
    certificates: indexed(all("certificate"), "node", isOfMember),
    users,
    ...removedAmong(all("user"), byKind),
    lastKeepers: new Set(keepers.map(({ id }) => id)),
    contested: merged.filter(({ lost, sources }) => sources.length > 1 || lost.length > 0),
    credentials: indexed(all("credential"), "user"),
    secondFactors: indexed(all("second-factor"), "user"),
    codeUses: Map.groupBy(all("code-use"), ({ user }) => user),
    logouts: indexed(all("logout"), "user"),
    endedSessions: indexed(all("ended-sessions"), "node"),
    endedGrants: indexed(ended, "node"),
    renamedGrants,
    secondFactorRequiredOf: all("login-policy")[0]?.secondFactor ?? "nobody",
    accessModel,
    roles: indexed(all("role"), "name", ({ deleted }) => !deleted),
    joinTokens: indexed(joinTokens, "id"),
    suspectJoinTokens,
    ...withLogouts(apiTokens, all("token-logout")),
    tokensOfStolenNodes: idsOfStolenNodes(all("api-token"), resolution),
    clientCertificates: indexed(all("client-certificate"), "fingerprint", ({ user }) => users.has(user)),
    oidcProviders: indexed(all("oidc-provider"), "id"),
    keptSignatures: listsInEffect(all("kept-signatures"), ended),
    usesOf: (joinToken) => uses.get(joinToken) ?? 0,
    tokenLabelsOf: (node) => tokenThatAdmitted(members.get(node), joinTokens)?.labels ?? {},
  };
}

function fromGenesis(genesis: StatementOf<"genesis">) {
  return {
    meshName: genesis.meshName,
    meshDisplayName: genesis.displayName,
    authority: fromBase64Url(genesis.authority) ?? new Uint8Array(),
    foundingFormat: genesis.format,
    foundingRootCertificate: genesis.rootCertificate,
    foundingTimeZone: genesis.timeZone,
  };
}

function tokenThatAdmitted(
  member: StatementOf<"member"> | undefined,
  tokens: readonly StatementOf<"join-token">[],
): StatementOf<"join-token"> | undefined {
  const by = member?.admittedBy;
  return by?.kind === "join-token" ? tokens.find(({ id }) => id === by.token) : undefined;
}

/** Indexes the statements that pass `counts` by one of their fields. */
function indexed<S, Field extends keyof S>(
  statements: readonly S[],
  field: Field,
  counts: (statement: S) => boolean = () => true,
): Map<S[Field], S> {
  const index = new Map<S[Field], S>();
  for (const statement of statements) if (counts(statement)) index.set(statement[field], statement);
  return index;
}

/** A statement whose rules can name objects. */
export type Grant = StatementOf<"api-token" | "kept-signatures" | "role">;

/** Identifies a token, or one version of a role or list, so that a later version can grant a name again. */
export function grantKeyOf(grant: Grant): string {
  if (grant.kind === "role") return `role/${grant.name}/${grant.version}/${grant.issuedAt}`;
  return grant.kind === "api-token" ? `api-token/${grant.id}` : `${grant.kind}/${grant.id}/${grant.version}`;
}

function listsInEffect(
  lists: readonly StatementOf<"kept-signatures">[],
  ended: readonly StatementOf<"ended-grants">[],
): StatementOf<"kept-signatures">[] {
  return lists
    .filter(({ revoked }) => !revoked)
    .map((list) => ({
      ...list,
      rules: list.rules && withoutEnded(list.rules, list, ended),
      scope: list.scope && withoutEnded(list.scope, list, ended),
    }));
}

/** Also covers a role's lost edits, so that restoring one does not grant a new object that reuses a deleted name. */
function withoutEndedNames(merged: Merged, ended: readonly StatementOf<"ended-grants">[]): Merged {
  if (merged.statement.kind !== "role") return merged;
  const { edits, lost, sources, statement } = merged as Merged<Role>;
  const remaining = (rules: Rule[]) => sources.reduce((left, each) => withoutEnded(left, each, ended), rules);
  const inEdit = ({ value, ...edit }: PartEdit<Role>): PartEdit<Role> => ({
    ...edit,
    value: { ...value, ...(value.rules && { rules: remaining(value.rules) }) },
  });
  return {
    statement: { ...statement, rules: remaining(statement.rules) },
    sources,
    edits: edits.map(inEdit),
    lost: lost.map(inEdit),
  };
}

function withoutEnded(
  rules: Rule[],
  grant: Grant,
  statements: readonly StatementOf<"ended-grants">[],
): Rule[] {
  const ended = new Set(statements.flatMap(({ grants }) => grants[grantKeyOf(grant)] ?? []));
  if (ended.size === 0) return rules;
  return rules.flatMap((rule) => {
    const names = rule.names?.filter((name) => !rule.resources.some((each) => ended.has(`${each}/${name}`)));
    if (names === undefined) return rule;
    return names.length === 0 ? [] : { ...rule, names };
  });
}

/** Groups by token the grants that have not ended, and that name the token's own user: anybody can sign one in their own name. */
function grantsInEffect(
  renamed: readonly StatementOf<"renamed-grant">[],
  ended: readonly StatementOf<"ended-grants">[],
  find: Lookup,
): Map<string, StatementOf<"renamed-grant">[]> {
  const inEffect = renamed.filter((grant) => {
    const token = find(`api-token/${grant.token}`)?.statement;
    if (token?.kind !== "api-token" || token.user !== grant.user) return false;
    return !ended.some(({ grants }) => grants[grantKeyOf(token)]?.includes(endingOf(grant)));
  });
  // Sorted, so that all nodes arrive at the same scope.
  inEffect.sort((one, other) => (one.name < other.name ? -1 : 1));
  return Map.groupBy(inEffect, ({ token }) => token);
}

function scopeOf(
  token: StatementOf<"api-token">,
  ended: readonly StatementOf<"ended-grants">[],
  renamed: readonly StatementOf<"renamed-grant">[] | undefined,
): Rule[] | null {
  if (token.scope === null) return null;
  const scope = withoutEnded(token.scope, token, ended);
  // A revocation signs this scope again, so it has to fit into a statement.
  return renamed === undefined ? scope : extendedScope(scope, renamed).slice(0, MAX_RULES_OF_SCOPE);
}

function withLogouts(
  tokens: readonly StatementOf<"api-token">[],
  logouts: readonly StatementOf<"token-logout">[],
): Pick<TrustView, "apiTokens" | "tokenLogouts"> {
  const apiTokens = new Map(tokens.map((token) => [token.id, token]));
  const tokenLogouts = new Map<string, StatementOf<"token-logout">>();
  for (const logout of logouts) {
    const token = apiTokens.get(logout.token);
    if (token === undefined) continue;
    // The holder signs the logout, and could name a later expiry than the token had.
    tokenLogouts.set(token.id, { ...logout, expiresAt: token.expiresAt });
    if (Date.parse(logout.endedAt) < Date.parse(token.expiresAt))
      apiTokens.set(token.id, { ...token, expiresAt: logout.endedAt });
  }
  return { apiTokens, tokenLogouts };
}

/** A thief may have kept the tokens shown on the node. Tokens created after it enrolled again are valid. */
function isOfStolenNode(token: StatementOf<"api-token">, resolution: Resolution): boolean {
  const revocation = resolution.revocations.get(token.node);
  if (revocation === undefined || revocation.statement.retired?.keptTokens.includes(token.id)) return false;
  return Date.parse(token.createdAt) <= revocation.issuedAtMs;
}

function idsOfStolenNodes(tokens: readonly StatementOf<"api-token">[], resolution: Resolution): Set<string> {
  return new Set(tokens.filter((token) => isOfStolenNode(token, resolution)).map(({ id }) => id));
}

const ADMIN = "admin";

type Role = StatementOf<"role">;
type User = StatementOf<"user">;

function withoutStaleBoxes(
  authority: StatementOf<"authority">,
  users: ReadonlyMap<UserId, User>,
): StatementOf<"authority"> {
  const { boxKeys } = authority;
  if (boxKeys === undefined) return authority;
  const boxes = Object.entries(authority.boxes).filter(([id]) => boxKeys[id] === users.get(id)?.boxKey);
  return { ...authority, boxes: Object.fromEntries(boxes) };
}

/**
 * Fallback admins for a mesh in which no admin can unseal the authority. Concurrent changes on different nodes can cause
 * that, as when two admins demote or disable each other. Every node then treats the users that the authority is sealed
 * to as admins, since they can open it anyway.
 *
 * @param users the users that are not deleted
 * @returns those users, enabled and with the admin role; empty in the usual case that one of them is an admin
 */
export function lastKeepers(
  users: ReadonlyMap<UserId, User>,
  authority: StatementOf<"authority"> | undefined,
): readonly User[] {
  const holders = Object.keys(authority?.boxes ?? {}).flatMap((id) => users.get(id) ?? []);
  if (holders.some(({ disabled, roles }) => !disabled && roles.includes(ADMIN))) return [];
  return holders.map((user) => ({ ...user, disabled: false, roles: [...new Set([...user.roles, ADMIN])] }));
}

export interface VerifiedMesh {
  readonly view: TrustView;
  /** The valid statements, which the caller should store. */
  readonly envelopes: readonly Envelope[];
  readonly rejected: readonly RejectedStatement[];
}

/**
 * Verifies a mesh's statements on a node that is not yet a member.
 *
 * @param envelopes untrusted input
 * @param meshId the expected mesh, because the admitting peer may be an impostor
 * @throws MeshError FAILED_PRECONDITION if that mesh's genesis is missing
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

function removedAmong(
  users: readonly StatementOf<"user">[],
  byKind: ReadonlyMap<StatementKind, StatementOf<StatementKind>[]>,
): Pick<TrustView, "deletedUserNames" | "formerUsers" | "stolenUntilMs" | "withdrawals"> {
  let withdrawals: string | undefined;
  return {
    deletedUserNames: new Map(users.flatMap(({ deleted, id, name }) => (deleted ? [[id, name]] : []))),
    formerUsers: new Map(
      users
        .filter(({ deleted, disabled, stolen }) => (deleted || disabled) && stolen !== undefined)
        .map(({ id, stolen }) => [id, stolen === true ? "stolen" : "retired"]),
    ),
    stolenUntilMs: new Map(
      users.flatMap(({ deleted, disabled, id, stolen, stolenAt }): [UserId, number][] => {
        // A node that has not heard of the theft yet still lets the thief in.
        if ((deleted || disabled) && stolen === true) return [[id, Number.POSITIVE_INFINITY]];
        return stolenAt === undefined ? [] : [[id, Date.parse(stolenAt)]];
      }),
    ),
    withdrawals: () => (withdrawals ??= withdrawalsDigest([...byKind.values()].flat())),
  };
}
