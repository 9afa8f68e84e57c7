import { type Clock, SerialQueue, type Timer, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId, type RevocationAnswer } from "@pi-controller/schema";
import { publicKeyOfNode, verifyEncodedSignature } from "../../crypto/index.ts";
import { type AuthorityKey, withAuthority } from "../../keys.ts";
import { requestLimit } from "../../limits/attempts.ts";
import { departureStatement, revocationStatements } from "../../statements/building/revocation.ts";
import { claimedKey } from "../../statements/signed-statement.ts";
import { type Envelope, memberSchema } from "../../statements/statements.ts";
import type { Trust } from "../../statements/trust.ts";
import type { TrustView } from "../../statements/view.ts";
import { revocationQuestionBytes } from "../protocol/transcript.ts";
import { joinTokenState } from "./join-tokens.ts";
import type { Enrolment, EnrolmentComponents } from "./types.ts";

/**
 * Revokes nodes. Revoking a revoked node does nothing, except that a retired one can be declared stolen.
 */
export function revoker(components: EnrolmentComponents): Enrolment["revoke"] {
  const { events, keyring, nameOf, nodeKey, tellBeforeCut, trust } = components;
  const turns = new SerialQueue();

  return async (node, { password, reason = "", retired = false }, acting) => {
    const { members, revocations } = trust.view;
    if (!members.has(node) && !revocations.has(node)) {
      throw new MeshError("NOT_FOUND", `${node} is not a member of this mesh`);
    }
    // Serialized, so that concurrent requests revoke a node only once.
    const revoke = async (authority: AuthorityKey) => {
      const view = viewToRevoke(node, retired);
      if (view === undefined) return;
      // Read first, because only members have names.
      const data = { name: nameOf(node), by: acting.principal.userName, reason };
      const statements = revocationStatements(
        trust,
        view,
        node,
        reason,
        authority,
        retired ? "retired" : "stolen",
      );
      // Notify the node first: publishing cuts it off everywhere, and an honest node should learn why.
      await tell(node, statements);
      await trust.publish(statements);
      events.emit("security.node.revoked", { node, data, correlationId: acting.correlationId });
    };
    await withAuthority(keyring, acting, password, async (authority) => {
      // Outside the queue, so that it does not delay the revocation of a stolen node.
      if (retired) await components.beforeRetirement?.(authority);
      await turns.run(() => revoke(authority));
    });
  };

  /**
   * A thief only learns a moment early what they would learn anyway. The node forwards the revocation at once, so
   * include the re-signed entries of the nodes that it sponsored. Otherwise peers would cut those off, possibly
   * including this node.
   */
  async function tell(node: NodeId, statements: readonly Envelope[]): Promise<void> {
    if (node === nodeKey.node) return;
    const having = (wanted: (key: string) => boolean) =>
      statements.filter((envelope) => wanted(claimedKey(envelope) ?? ""));
    const own = `member/${nodeKey.node}`;
    await tellBeforeCut(node, [
      ...having((key) => key.startsWith("revocation/")),
      ...having((key) => key === own),
      ...having((key) => key !== own && key.startsWith("member/")),
    ]);
  }

  /**
   * Returns a view in which the node is a member, or undefined if it is already revoked. A node that left by itself
   * still counts as a member, because a thief could have signed the departure.
   */
  function viewToRevoke(node: NodeId, isRetiring: boolean): TrustView | undefined {
    const { view } = trust;
    if (view.members.has(node)) return view;
    const [entry] = trust.envelopes([`member/${node}`]);
    const earlier = view.revocations.get(node);
    const isNowStolen = earlier?.retired !== undefined && !isRetiring;
    if (entry === undefined || (earlier?.by !== node && !isNowStolen)) return undefined;
    const member = memberSchema.parse(JSON.parse(entry.statement));
    return { ...view, members: new Map(view.members).set(node, member) };
  }
}

interface Components extends Pick<EnrolmentComponents, "isSplit"> {
  readonly trust: Pick<Trust, "view" | "envelopes" | "now">;
  readonly clock: Pick<Clock, "monotonic">;
}

const TOO_MANY = "Too many revocation checks";
const NOTHING: RevocationAnswer = { envelopes: [] };
const UNKNOWN: RevocationAnswer = { envelopes: [], isUnknown: true };

/**
 * Tells a revoked node of its revocation, however late it asks, since members no longer talk to it otherwise.
 * Keeps no record of callers, and returns nothing to one that impersonates another node or belongs
 * to another mesh. The exception is a node of the mesh that this one has replaced, which gets its move ticket.
 */
export function revocationAnswers({ clock, isSplit, trust }: Components): Enrolment["revocationOf"] {
  const limit = requestLimit({ perSecond: 0.2, burst: 10 }, { perSecond: 5, burst: 50 }, TOO_MANY);

  return ({ node, signature }, { address }) => {
    limit(address, clock.monotonic());
    const { joinTokens, members, meshId, revocations } = trust.view;
    const token = [...joinTokens.values()].find(({ ticket }) => ticket?.node === node);
    if (token !== undefined && joinTokenState(token, trust.view.usesOf(token.id), trust.now()) === "valid")
      return { envelopes: [], ticket: token.ticket };
    const question = revocationQuestionBytes(meshId, node);
    if (!verifyEncodedSignature(publicKeyOfNode(node), question, signature)) return NOTHING;
    // The signature covers the mesh id, so the node believes that it is a member.
    if (!revocations.has(node) && !members.has(node)) return isSplit?.() ? NOTHING : UNKNOWN;
    if (!revocations.has(node)) return NOTHING;
    return { envelopes: [...trust.envelopes([`revocation/${node}`, `departure/${node}`])] };
  };
}

/** Time for the response to the leave request to be sent before the node stops. */
const ANSWER_MS = 1_000;

interface Departure {
  start(): void;
  stop(): void;
  /** Signs and spreads the departure, then wipes the node's data. Resolves when only stopping remains. */
  leave(correlationId?: string): Promise<void>;
}

/** Handles this node leaving its mesh, either voluntarily or on learning that it was revoked. */
export function createDeparture(components: EnrolmentComponents): Departure {
  const { clock, events, logger, nameOf, nodeKey, onGone, spread, trust, wipe } = components;
  let unsubscribe: Unsubscribe | undefined;
  let timer: Timer | undefined;
  let leaving = false;

  return {
    start() {
      unsubscribe = trust.observe(() => notice());
      notice();
    },
    stop() {
      unsubscribe?.();
      timer?.cancel();
    },
    async leave(correlationId) {
      leaving = true;
      timer?.cancel();
      try {
        await sayGoodbye(correlationId);
        await wipe();
      } catch (error) {
        leaving = false;
        throw error;
      }
      timer = clock.setTimer(() => onGone("left"), ANSWER_MS);
    },
  };

  async function sayGoodbye(correlationId: string | undefined): Promise<void> {
    const { node } = nodeKey;
    if (!trust.view.members.has(node)) return;
    const goodbye = departureStatement(trust, trust.view, nodeKey);
    const name = nameOf(node);
    await trust.publish([goodbye]);
    events.emit("security.node.left", { node, data: { name }, correlationId });
    await spread([goodbye]);
  }

  /** Reacts to this node's revocation, which may arrive a month late from the first peer that it meets. */
  function notice(): void {
    const revocation = trust.view.revocations.get(nodeKey.node);
    if (leaving || revocation === undefined || trust.view.members.has(nodeKey.node)) return;
    leaving = true;
    logger.warn(
      { reason: revocation.reason },
      "This node was revoked; leaving the mesh and erasing its keys",
    );
    timer = clock.setTimer(() => void goRevoked(), ANSWER_MS);
  }

  /** Never rejects. */
  async function goRevoked(): Promise<void> {
    try {
      await spread();
      await wipe();
    } catch (error) {
      logger.error({ error }, "Failed to erase all mesh data from this node");
    }
    onGone("revoked");
  }
}
