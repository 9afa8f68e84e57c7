import type { Clock, Logger } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { lifeOf, type Token } from "./dating.ts";
import type { SigningKey, StatementDraft } from "./statements.ts";
import type { Trust } from "./trust.ts";
import type { TrustView } from "./view.ts";

export interface RedatingComponents {
  readonly trust: Pick<Trust, "view" | "statement" | "clock" | "sign" | "publish">;
  readonly nodeKey: SigningKey & { readonly node: NodeId };
  readonly clock: Pick<Clock, "monotonic">;
  readonly logger: Logger;
}

/** Smaller errors are not worth a new statement. */
const TOLERANCE_MS = 120_000;
/** If the clock is not corrected within this time after a token was created, it is assumed to have been right. */
const WATCHED_MS = 86_400_000;

/**
 * Corrects the dates of tokens that this node created while its clock was wrong. Otherwise a one-month token from a first
 * start in 1970 would expire at once, and one from a clock set to 2030 would be valid for years.
 *
 * @returns a function to call periodically; it throws as `Trust.publish`
 */
export function redater({ clock, logger, nodeKey, trust }: RedatingComponents): () => Promise<void> {
  /** Monotonic creation times of the tokens that may need correcting. */
  const made = new Map<string, number>();
  /** Tokens already examined, including those created before this start by a clock not known to be wrong. */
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
      if (token === undefined || token.revoked || trust.view.tokenLogouts?.has(id)) continue;
      const createdMs = Math.floor(nowMs - ageMs);
      if (Math.abs(createdMs - Date.parse(token.createdAt)) > TOLERANCE_MS) {
        drafts.push(datingOf(token, nodeKey.node, createdMs));
      }
    }
    if (drafts.length === 0) return;
    logger.info(
      { count: drafts.length },
      "Correcting the dates of tokens that were created while the clock was wrong",
    );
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

/** The token keeps its intended lifetime. */
function datingOf(token: Token, node: NodeId, createdMs: number): StatementDraft {
  return {
    kind: "dating",
    node,
    token: token.id,
    createdAt: new Date(createdMs).toISOString(),
    expiresAt: new Date(createdMs + lifeOf(token)).toISOString(),
  };
}
