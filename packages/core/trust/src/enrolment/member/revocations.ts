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
import type { Enrolment, EnrolmentComponents } from "./types.ts";

/**
 * Cuts nodes off, and changes what they knew. All of it is published in one step: that the node is out, and for everybody
 * else the mesh secret of a new epoch, which needs nobody's hand. Revoking again a node that is revoked changes nothing.
 */
export function revoker(components: EnrolmentComponents): Enrolment["revoke"] {
  const { events, keyring, nameOf, nodeKey, tellBeforeCut, trust } = components;
  const turns = new SerialQueue();

  return async (node, { password, reason = "" }, acting) => {
    const { members, revocations } = trust.view;
    if (!members.has(node) && !revocations.has(node)) {
      throw new MeshError("NOT_FOUND", `${node} is not a member of this mesh`);
    }
    // One at a time: each begins the epoch of the mesh secret after the one before.
    const revoke = async (authority: AuthorityKey) => {
      const view = viewToRevoke(node);
      if (view === undefined) return;
      const statements = await revocationStatements(trust, view, node, reason, authority);
      // As soon as it is published here the node is cut off, here and everywhere: an honest one should know why.
      await tell(node, statements);
      await trust.publish(statements);
      const data = { name: nameOf(node), by: acting.principal.userName, reason };
      events.emit("security.node.revoked", { node, data, correlationId: acting.correlationId });
    };
    await withAuthority(keyring, acting, password, (authority) => turns.run(() => revoke(authority)));
  };

  /**
   * A thief of the node learns a moment early what they would learn anyway. The node passes it on at once: with
   * the entries that no longer stand on its word, or others would cut those off, and this node with them.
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
   * A view in which the node is a member; undefined when it has been revoked. One that said itself that it left
   * counts as a member: a thief may have said so, and knows the mesh secret.
   */
  function viewToRevoke(node: NodeId): TrustView | undefined {
    const { view } = trust;
    if (view.members.has(node)) return view;
    const [entry] = trust.envelopes([`member/${node}`]);
    if (entry === undefined || view.revocations.get(node)?.by !== node) return undefined;
    const member = memberSchema.parse(JSON.parse(entry.statement));
    return { ...view, members: new Map(view.members).set(node, member) };
  }
}

interface Components {
  readonly trust: Pick<Trust, "view" | "envelopes">;
  readonly clock: Pick<Clock, "monotonic">;
}

const TOO_MANY = "There are too many questions";
const NOTHING: RevocationAnswer = { envelopes: [] };
const UNKNOWN: RevocationAnswer = { envelopes: [], isUnknown: true };

/**
 * Tells a node that was revoked so, however late it asks: members speak with it in no other way any more. A member
 * that is out of reach gets the mesh secret that is sealed to it: one whose card was put back to an older copy knows
 * none that anybody takes. Remembers nobody who asked, and has nothing for a node that asks in another one's name, or
 * of another mesh.
 */
export function revocationAnswers({ clock, trust }: Components): Enrolment["revocationOf"] {
  const limit = requestLimit({ perSecond: 0.2, burst: 10 }, { perSecond: 5, burst: 50 }, TOO_MANY);

  return ({ node, signature }, { address }) => {
    limit(address, clock.monotonic());
    const { members, meshId, revocations } = trust.view;
    const question = revocationQuestionBytes(meshId, node);
    if (!verifyEncodedSignature(publicKeyOfNode(node), question, signature)) return NOTHING;
    // It takes itself for a member of this mesh, or it could not have signed that.
    if (!revocations.has(node) && !members.has(node)) return UNKNOWN;
    const keys = revocations.has(node)
      ? [`revocation/${node}`, `departure/${node}`]
      : [`mesh-secret/${node}`];
    return { envelopes: [...trust.envelopes(keys)] };
  };
}

/** The request to leave is answered within this time; then the node goes. */
const ANSWER_MS = 1_000;

interface Departure {
  start(): void;
  stop(): void;
  /** Says that it leaves, tells the others, and forgets everything. Resolves when all that is left is to stop. */
  leave(correlationId?: string): Promise<void>;
}

/** How this node leaves its mesh: by its own wish, or because it hears that it was revoked. */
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
    await trust.publish([goodbye]);
    events.emit("security.node.left", { node, data: { name: nameOf(node) }, correlationId });
    await spread([goodbye]);
  }

  /** Hears that the authority has revoked it: also a month later, from the first peer that it meets. */
  function notice(): void {
    const revocation = trust.view.revocations.get(nodeKey.node);
    if (leaving || revocation === undefined || trust.view.members.has(nodeKey.node)) return;
    leaving = true;
    logger.warn(
      { reason: revocation.reason },
      "This node was revoked: it leaves the mesh and forgets its keys",
    );
    timer = clock.setTimer(() => void goRevoked(), ANSWER_MS);
  }

  /** Never rejects. */
  async function goRevoked(): Promise<void> {
    try {
      await spread();
      await wipe();
    } catch (error) {
      logger.error({ error }, "Not all that this node knew of the mesh could be removed");
    }
    onGone("revoked");
  }
}
