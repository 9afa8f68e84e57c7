import type { NodeClock } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { SignedStatement } from "./signed-statement.ts";
import type { DatedBy, StatementOf } from "./statements.ts";

export type Token = StatementOf<"join-token"> | StatementOf<"api-token">;
/** Returns the current statement for a key. */
export type Lookup = (key: string) => SignedStatement | undefined;

/**
 * Why a date correction is invalid. Only the node that dated a token may correct it, and the lifetime must not change.
 */
export function whyDatesNothing(dating: StatementOf<"dating">, find: Lookup): string | undefined {
  const token = ["join-token", "api-token"]
    .map((kind) => find(`${kind}/${dating.token}`)?.statement)
    .find((statement) => statement !== undefined);
  if (token === undefined || !isToken(token)) return "it refers to an unknown token";
  if (token.datedBy?.node !== dating.node) return "the token was dated by another node";
  return lifeOf(dating) === lifeOf(token) ? undefined : "it changes the token's lifetime";
}

/** Applies the date correction that a token's node issued after finding that its clock was wrong, if there is one. */
export function dated<T extends Token>(token: T, find: Lookup): T {
  if (token.datedBy === undefined) return token;
  const dating = find(`dating/${token.datedBy.node}/${token.id}`)?.statement;
  if (dating?.kind !== "dating") return token;
  return { ...token, createdAt: dating.createdAt, expiresAt: dating.expiresAt };
}

export function isToken(statement: SignedStatement["statement"]): statement is Token {
  return statement.kind === "join-token" || statement.kind === "api-token";
}

/** A token's lifetime in ms. */
export function lifeOf({ createdAt, expiresAt }: Pick<Token, "createdAt" | "expiresAt">): number {
  return Date.parse(expiresAt) - Date.parse(createdAt);
}

/**
 * Records whose clock dated a token, unless the mesh agrees on the time.
 *
 * @returns fields to include in the token's statement
 */
export function datedBy(clock: NodeClock, node: NodeId): { readonly datedBy?: DatedBy } {
  const { basis } = clock.status();
  if (basis === "mesh") return {};
  return { datedBy: { node, time: basis === "unknown" ? "unknown" : "unconfirmed" } };
}
