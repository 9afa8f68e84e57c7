// When expired statements are deleted. An API token or client certificate outlasts its expiry, because its public key verifies
// the records that it has signed. The rules depend only on the statements and the time, so nodes agree without a vote.

import { DAY_MS } from "@pi-controller/schema";
import { dated, isToken, type Lookup } from "./dating.ts";
import type { SignedStatement } from "./signed-statement.ts";
import { type Statement, type StatementOf, shortCredentialId } from "./statements.ts";

/** Expired statements are kept this long, so that users can see them and differing clocks do no harm. */
const KEPT_DAYS = 30;
/** Keeps peers whose clocks differ by less than this from repeatedly deleting and restoring a record. */
const MARGIN_DAYS = 1;
/** How many long-expired credentials of each user are kept although no record needs them, and how many revoked ones. */
export const SPARE_CREDENTIALS = 100;

type Credential = StatementOf<"api-token" | "client-certificate">;
type Standing = ReadonlyMap<string, SignedStatement>;

interface OldCredential {
  readonly key: string;
  readonly credential: Credential;
}

/** The short ids of the credentials, and of the lists of kept signatures, that a record on any node needs. */
export function credentialsInUse(statements: Iterable<SignedStatement>): ReadonlySet<string> {
  return new Set(
    [...statements].flatMap(({ statement }) =>
      statement.kind === "credential-use" ? statement.credentials : [],
    ),
  );
}

/** @param inUse from `credentialsInUse` */
export function isInUse(statement: Statement, inUse: ReadonlySet<string>): boolean {
  if (amendsToken(statement)) return inUse.has(statement.token);
  if (statement.kind === "api-token" || statement.kind === "kept-signatures") return inUse.has(statement.id);
  return statement.kind === "client-certificate" && inUse.has(shortCredentialId(statement.fingerprint));
}

/**
 * Whether a statement belongs in the mesh document, or is too old to propagate.
 *
 * @param context.find looks up a token's date correction
 */
export function isPropagated(
  statement: Statement,
  context: { readonly nowMs: number; readonly find: Lookup; readonly inUse: ReadonlySet<string> },
): boolean {
  const soonMs = context.nowMs + MARGIN_DAYS * DAY_MS;
  if (!isOld(withDates(statement, context.find), soonMs)) return true;
  return isInUse(statement, context.inUse) || isNewlyRevoked(statement, soonMs);
}

/**
 * Keys of the statements to drop and no longer accept. A join token is kept while a member entry refers to it, because
 * verifying the entry needs it.
 *
 * @param before the statements that this node had until now
 */
export function forgettable(standing: Standing, before: Standing, nowMs: number): Set<string> {
  const all = [...standing.values()];
  const find: Lookup = (key) => standing.get(key);
  const admitting = new Set(
    all.map(({ statement }) => (statement.kind === "member" ? statement.admittedBy.token : undefined)),
  );
  const old = all.filter(({ statement }) => isOld(withDates(statement, find), nowMs));
  const inUse = credentialsInUse(all);
  const kept = keptCredentials(oldCredentials(old, find), { before, inUse, nowMs });
  const over = old.filter(({ key, statement }) => {
    if (statement.kind === "join-token") return !admitting.has(statement.id);
    if (statement.kind === "kept-signatures") return !inUse.has(statement.id);
    return !kept.has(amendsToken(statement) ? `api-token/${statement.token}` : key);
  });
  return new Set(over.map(({ key }) => key));
}

/** The credentials among the statements, latest expiry first. */
function oldCredentials(old: readonly SignedStatement[], find: Lookup): OldCredential[] {
  const endOf = ({ credential }: OldCredential): number => Date.parse(credential.expiresAt);
  return old
    .flatMap(({ key, statement }) => {
      const credential = withDates(statement, find);
      return isCredential(credential) ? [{ key, credential }] : [];
    })
    .sort((one, other) => endOf(other) - endOf(one) || (one.key < other.key ? -1 : 1));
}

/**
 * Selects the long-expired credentials to keep. Only later revocations displace a revoked one, so it lasts at least as long as
 * an unrevoked copy on another node. From then on, such a copy is refused.
 */
function keptCredentials(
  latestFirst: readonly OldCredential[],
  {
    before,
    inUse,
    nowMs,
  }: { readonly before: Standing; readonly inUse: ReadonlySet<string>; readonly nowMs: number },
): Set<string> {
  const kept = new Set<string>();
  for (const ofUser of Map.groupBy(latestFirst, ({ credential }) => credential.user).values()) {
    let laterRevocations = 0;
    // A new node receives all statements at once, and cannot have forgotten any.
    let knownRevocations = 0;
    for (const [rank, { credential, key }] of ofUser.entries()) {
      const { revoked } = credential;
      if (!revoked && !before.has(key) && knownRevocations >= SPARE_CREDENTIALS) continue;
      const isSpare = (revoked ? laterRevocations : rank) < SPARE_CREDENTIALS;
      if (isSpare || isInUse(credential, inUse) || isNewlyRevoked(credential, nowMs)) kept.add(key);
      if (revoked) laterRevocations++;
      if (revoked && before.has(key)) knownRevocations++;
    }
  }
  return kept;
}

/**
 * Whether a document record can be removed, because it expired long ago or its user was deleted.
 *
 * @param isDeleted whether a user is known and deleted
 */
export function isOver(statement: Statement, nowMs: number, isDeleted: (user: string) => boolean): boolean {
  if ("user" in statement && statement.kind !== "client-certificate" && isDeleted(statement.user))
    return true;
  return isOld(statement, nowMs);
}

/** Whether a statement expired more than 30 days ago. */
export function isOld(statement: Statement, nowMs: number): boolean {
  return "expiresAt" in statement && nowMs > Date.parse(statement.expiresAt) + KEPT_DAYS * DAY_MS;
}

function isNewlyRevoked(statement: Statement, nowMs: number): boolean {
  return (
    isCredential(statement) &&
    statement.revoked &&
    nowMs <= Date.parse(statement.issuedAt) + KEPT_DAYS * DAY_MS
  );
}

/** Such a statement is kept as long as its token. */
function amendsToken(
  statement: Statement,
): statement is StatementOf<"dating" | "renamed-grant" | "token-logout"> {
  return ["dating", "renamed-grant", "token-logout"].includes(statement.kind);
}

function isCredential(statement: Statement): statement is Credential {
  return statement.kind === "api-token" || statement.kind === "client-certificate";
}

function withDates(statement: Statement, find: Lookup): Statement {
  if (statement.kind !== "token-logout") return isToken(statement) ? dated(statement, find) : statement;
  // The holder signs the logout. By naming a past expiry, they could have it dropped while the token is still valid.
  const token = find(`api-token/${statement.token}`)?.statement;
  return token?.kind === "api-token" ? { ...statement, expiresAt: dated(token, find).expiresAt } : statement;
}
