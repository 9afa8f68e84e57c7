import type { Clock, Logger, NodeClock } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { SignedStatement } from "./signed-statement.ts";
import type { DatedBy, SigningKey, StatementDraft, StatementOf } from "./statements.ts";
import type { Trust } from "./trust.ts";
import type { TrustView } from "./view.ts";

type Token = StatementOf<"join-token"> | StatementOf<"api-token">;
/** What stands under a key. */
export type Lookup = (key: string) => SignedStatement | undefined;

/** Why a dating counts for nothing: only the node that dated a token may date it anew, and for no longer a life. */
export function whyDatesNothing(dating: StatementOf<"dating">, find: Lookup): string | undefined {
  const token = ["join-token", "api-token"]
    .map((kind) => find(`${kind}/${dating.token}`)?.statement)
    .find((statement) => statement !== undefined);
  if (token === undefined || !isToken(token)) return "the token that it dates is not known";
  if (token.datedBy?.node !== dating.node) return "another node dated the token";
  return lifeOf(dating) === lifeOf(token) ? undefined : "it changes how long the token lasts";
}

/** A token with the times that count: those that its node found out later, where its clock was wrong. */
export function dated<T extends Token>(token: T, find: Lookup): T {
  if (token.datedBy === undefined) return token;
  const dating = find(`dating/${token.datedBy.node}/${token.id}`)?.statement;
  if (dating?.kind !== "dating") return token;
  return { ...token, createdAt: dating.createdAt, expiresAt: dating.expiresAt };
}

export function isToken(statement: SignedStatement["statement"]): statement is Token {
  return statement.kind === "join-token" || statement.kind === "api-token";
}

function lifeOf({ createdAt, expiresAt }: Pick<Token, "createdAt" | "expiresAt">): number {
  return Date.parse(expiresAt) - Date.parse(createdAt);
}

export interface RedatingComponents {
  readonly trust: Pick<Trust, "view" | "statement" | "clock" | "sign" | "publish">;
  readonly nodeKey: SigningKey & { readonly node: NodeId };
  readonly clock: Pick<Clock, "monotonic">;
  readonly logger: Logger;
}

/** Smaller errors are no cause to trouble the mesh. */
const TOLERANCE_MS = 120_000;
/** A clock that was not set right for so long after a token was made was right. */
const WATCHED_MS = 86_400_000;

/**
 * Names whose clock dates a token, unless the mesh agrees on the time.
 *
 * @returns to be a part of the token's statement
 */
export function datedBy(clock: NodeClock, node: NodeId): { readonly datedBy?: DatedBy } {
  const { basis } = clock.status();
  if (basis === "mesh") return {};
  return { datedBy: { node, time: basis === "unknown" ? "unknown" : "unconfirmed" } };
}

/**
 * Dates tokens anew that this node made while its clock was wrong, once it is right: else one that was made for a month
 * on a first start in 1970 would be over at once, and one that was made in 2030 good for years.
 *
 * @returns what is to be called again and again; it throws as `Trust.publish`
 */
export function redater({ clock, logger, nodeKey, trust }: RedatingComponents): () => Promise<void> {
  /** When the tokens were made that may have to be dated, on the monotonic clock. */
  const made = new Map<string, number>();
  /** All whose turn has come, or that were made before this start by a clock that was not known to be wrong. */
  const known = new Set<string>();
  let notedView: TrustView | undefined;

  return async () => {
    const monotonicMs = clock.monotonic();
    if (trust.view !== notedView) takeNote(trust.view, monotonicMs);
    if (made.size === 0 || trust.clock.status().basis === "unknown") return;
    const nowMs = trust.clock.now();
    const drafts: StatementDraft[] = [];
    for (const [id, madeMs] of made) {
      const token = trust.view.apiTokens.get(id) ?? trust.view.joinTokens.get(id);
      const ageMs = monotonicMs - madeMs;
      if (token === undefined || ageMs > WATCHED_MS) made.delete(id);
      if (token === undefined || token.revoked) continue;
      const createdMs = Math.floor(nowMs - ageMs);
      if (Math.abs(createdMs - Date.parse(token.createdAt)) > TOLERANCE_MS) {
        drafts.push(datingOf(token, nodeKey.node, createdMs));
      }
    }
    if (drafts.length === 0) return;
    logger.info({ count: drafts.length }, "Tokens that were made while the clock was wrong are dated anew");
    await trust.publish(drafts.map((draft) => trust.sign(draft, [nodeKey])));
  };

  function takeNote(view: TrustView, monotonicMs: number): void {
    const isStart = notedView === undefined;
    notedView = view;
    for (const { id, datedBy: by } of [...view.apiTokens.values(), ...view.joinTokens.values()]) {
      if (by?.node !== nodeKey.node || known.has(id)) continue;
      known.add(id);
      const isOpen = by.time === "unknown" && trust.statement(`dating/${nodeKey.node}/${id}`) === undefined;
      if (!isStart || isOpen) made.set(id, monotonicMs);
    }
  }
}

/** It lasts as long as it was meant to. */
function datingOf(token: Token, node: NodeId, createdMs: number): StatementDraft {
  return {
    kind: "dating",
    node,
    token: token.id,
    createdAt: new Date(createdMs).toISOString(),
    expiresAt: new Date(createdMs + lifeOf(token)).toISOString(),
  };
}
