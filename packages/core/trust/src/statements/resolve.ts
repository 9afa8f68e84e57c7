import { MeshError } from "@pi-controller/schema";
import { whyDatesNothing } from "./dating.ts";
import { type Mergeable, type Merged, merge } from "./merge.ts";
import { compareStatements, keptStatements } from "./precedence.ts";
import { keyOf, meshIdOf, type SignedStatement } from "./signed-statement.ts";
import {
  type Foundation,
  isKind,
  type Signed,
  type VerifiedStatements,
  whyNotSigned,
} from "./signer-rules.ts";
import { type StatementKind, type StatementOf } from "./statements.ts";

export interface Rejection {
  readonly signed: SignedStatement;
  readonly reason: string;
}

/** The valid, current statements of a set. */
export interface Resolution extends VerifiedStatements {
  /** The authority's revocations, by node. */
  readonly revocations: ReadonlyMap<string, Signed<"revocation">>;
  /** The users and roles, by key. */
  readonly merged: ReadonlyMap<string, Merged>;
  readonly rejected: readonly Rejection[];
}

/** Kinds that only the authority signs, and on which the rules for other kinds depend. */
const FIRST: readonly StatementKind[] = ["authority", "join-token"];

/**
 * Verifies a set of statements in dependency order and picks the winner for each key. The result does not depend on the
 * input order.
 *
 * @throws MeshError FAILED_PRECONDITION if the mesh's genesis is missing
 */
export function resolve(statements: Iterable<SignedStatement>, meshId: string): Resolution {
  const all = [...statements];
  const genesis = all.find(
    (signed): signed is Signed<"genesis"> => isKind(signed, "genesis") && isGenesis(signed, meshId),
  );
  if (genesis === undefined) {
    throw new MeshError("FAILED_PRECONDITION", "The mesh's genesis statement is missing or invalid");
  }
  const standing = new Map<string, SignedStatement>([[genesis.key, genesis]]);
  const rejected: Rejection[] = [];
  const foundation = {
    authority: genesis.statement.authority,
    joinTokens: new Map<string, Signed<"join-token">>(),
    users: new Map<string, StatementOf<"user">>(),
    revocations: new Map<string, Signed<"revocation">>(),
    members: new Map<string, Signed<"member">>(),
    apiTokens: new Map<string, StatementOf<"api-token">>(),
  };
  const verify = (signed: SignedStatement): boolean => {
    const reason = whyNotSigned(signed, foundation);
    if (reason !== undefined) rejected.push({ signed, reason });
    return reason === undefined;
  };
  const settle = (signed: SignedStatement): void => {
    if (verify(signed)) take(standing, signed);
  };

  const usersAndRoles: SignedStatement[] = [];
  const members: Signed<"member">[] = [];
  const rest: SignedStatement[] = [];
  for (const signed of all) {
    if (signed === genesis) continue;
    if (isKind(signed, "genesis")) rejected.push({ signed, reason: "it is the genesis of another mesh" });
    else if (FIRST.includes(signed.statement.kind) || isAuthorityRevocation(signed)) settle(signed);
    else if (isKind(signed, "user") || isKind(signed, "role")) usersAndRoles.push(signed);
    else if (isKind(signed, "member")) members.push(signed);
    else rest.push(signed);
  }
  for (const signed of standing.values()) {
    if (isKind(signed, "join-token")) foundation.joinTokens.set(signed.statement.id, signed);
    else if (isKind(signed, "revocation")) foundation.revocations.set(signed.statement.node, signed);
  }
  const merged = new Map<string, Merged>();
  for (const concurrent of keptStatements(usersAndRoles.filter(verify))) {
    for (const signed of concurrent) standing.set(signed.key, signed);
    const result = merge(concurrent.map(({ statement }) => statement) as [Mergeable, ...Mergeable[]]);
    merged.set(keyOf(result.statement), result);
    if (result.statement.kind === "user") foundation.users.set(result.statement.id, result.statement);
  }

  admit(members, foundation);
  for (const signed of foundation.members.values()) standing.set(signed.key, signed);
  for (const signed of members) verify(signed);

  for (const signed of rest) if (!isKind(signed, "dating") && !isKind(signed, "token-logout")) settle(signed);
  for (const signed of standing.values())
    if (isKind(signed, "api-token")) foundation.apiTokens.set(signed.statement.id, signed.statement);
  for (const signed of rest) if (isKind(signed, "token-logout")) settle(signed);
  for (const signed of rest.filter((each) => isKind(each, "dating"))) {
    const reason = whyDatesNothing(signed.statement, (key) => standing.get(key));
    if (reason === undefined) settle(signed);
    else rejected.push({ signed, reason });
  }
  return { standing, genesis, revocations: foundation.revocations, merged, rejected };
}

function isGenesis(signed: Signed<"genesis">, meshId: string): boolean {
  const { authority } = signed.statement;
  // The network key is derived from the signature, so there must be no other one beside it.
  if (signed.envelope.signatures.length !== 1) return false;
  return meshIdOf(signed.envelope) === meshId && signed.isSignedByKey({ kind: "authority" }, authority);
}

function isAuthorityRevocation(signed: SignedStatement): boolean {
  return isKind(signed, "revocation") && signed.statement.by !== signed.statement.node;
}

function take(standing: Map<string, SignedStatement>, signed: SignedStatement): void {
  const other = standing.get(signed.key);
  if (other === undefined || compareStatements(signed, other) > 0) standing.set(signed.key, signed);
}

/**
 * Finds the valid member entries: first the authority's, then transitively those sponsored by valid members. Fills
 * `foundation.members` with the winning entry for each node.
 */
function admit(
  entries: readonly Signed<"member">[],
  foundation: Foundation & { readonly members: Map<string, Signed<"member">> },
): void {
  const waiting = Map.groupBy(entries, ({ statement: { admittedBy } }) =>
    admittedBy.kind === "authority" ? undefined : admittedBy.sponsor,
  );
  const good = new Set<Signed<"member">>();
  let next = waiting.get(undefined) ?? [];
  while (next.length > 0) {
    const found = next.filter(
      (signed) => !good.has(signed) && whyNotSigned(signed, foundation) === undefined,
    );
    for (const signed of found) {
      good.add(signed);
      const other = foundation.members.get(signed.statement.node);
      const better = other === undefined || compareStatements(signed, other) > 0;
      if (better) foundation.members.set(signed.statement.node, signed);
    }
    next = found.flatMap((signed) => waiting.get(signed.statement.node) ?? []);
  }
}
