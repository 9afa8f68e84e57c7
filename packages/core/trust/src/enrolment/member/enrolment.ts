import type { Network, PendingDiscovery } from "@pi-controller/mesh";
import { type Clock, type Logger, type Random, type Service, Subscriptions } from "@pi-controller/runtime";
import type {
  Approval,
  Confirmation,
  EnrolmentKnock,
  EventData,
  JoinTokenRequest,
  JoinTokenView,
  NewJoinToken,
  NodeId,
  PendingNode,
  PendingNodeLookup,
  RevocationAnswer,
  RevocationQuestion,
  RevocationRequest,
} from "@pi-controller/schema";
import type { NodeKey } from "../../crypto/index.ts";
import { type AuthorityKey, type Keyring, unlockUser } from "../../keys.ts";
import type { KnownSecrets } from "../../statements/building/authority.ts";
import type { Envelope } from "../../statements/statements.ts";
import type { Trust } from "../../statements/trust.ts";
import type { TrustView } from "../../statements/view.ts";
import type { ActingUser, RequestOrigin } from "../use-cases.ts";
import { createAdmission } from "./admission.ts";
import { approve, type NodeWish } from "./approvals.ts";
import { createContacts } from "./contacts.ts";
import { createJoinToken, isGoodJoinToken, listJoinTokens, revokeJoinToken } from "./join-tokens.ts";
import { knockJudge, lookUpPending, PendingList } from "./pending-list.ts";
import { createDeparture, revocationAnswers, revoker } from "./revocations.ts";
import { TokenAdmission } from "./token-admission.ts";

type EnrolmentEvent =
  | "security.node.admitted"
  | "security.node.revoked"
  | "security.node.left"
  | "security.join-token.overused";

/** What enrolment needs to tell what happened. */
export interface EnrolmentEvents {
  emit<Type extends EnrolmentEvent>(
    type: Type,
    event: {
      readonly node: NodeId;
      readonly data: EventData<Type>;
      readonly correlationId?: string | undefined;
    },
  ): void;
}

export interface EnrolmentComponents {
  readonly trust: Trust;
  readonly keyring: Keyring;
  readonly nodeKey: NodeKey;
  /** `MeshSecrets` of this node. */
  readonly secrets: KnownSecrets;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly events: EnrolmentEvents;
  /** Left out where there is no multicast. */
  readonly discovery?: PendingDiscovery | undefined;
  /**
   * A started network under an identity of its own, which speaks the protocol of pending nodes and listens
   * nowhere: what answers there never learns a key of the mesh, nor which member called. Stopped after use.
   */
  readonly openPendingNetwork: () => Promise<Network>;
  /** Members that are believed alive. */
  readonly aliveMembers: () => readonly NodeId[];
  /** What people call a node. */
  readonly nameOf: (node: NodeId) => string;
  /** Writes down what a new member is to be called and its labels; called again by an approval that is repeated. */
  readonly enterNode: (node: NodeId, wish: NodeWish) => Promise<void>;
  /** Signs the certificates that members wait for; left out where there are none. */
  readonly signCertificates?: ((authority: AuthorityKey) => Promise<void>) | undefined;
  /** Tells a connected node of statements. Resolves soon, whether it has them or not. */
  readonly tellBeforeCut: (node: NodeId, envelopes: readonly Envelope[]) => Promise<void>;
  /** Resolves when some other member has these, or what was published last, or when none could be told in time. */
  readonly spread: (envelopes?: readonly Envelope[]) => Promise<void>;
  /** Overwrites and removes all that this node knows of the mesh, and who it is itself; see `wipePaths`. */
  readonly wipe: () => Promise<void>;
  /** Called once when this node is no member any more, and has nothing left: the process stops, or starts anew. */
  readonly onGone: (reason: "left" | "revoked") => void;
}

export interface Enrolment extends Service {
  /** A node that is a member and alive may still be announced for a moment; one that is not alive was interrupted. */
  pending(): readonly PendingNode[];
  /** @throws MeshError NOT_FOUND when no pending node answers there */
  lookUp(lookup: PendingNodeLookup): Promise<PendingNode>;
  /**
   * Takes note of a node that carries a join token and says by itself where it waits. Anybody may say so: it is
   * believed when the token has signed it.
   *
   * @throws MeshError PERMISSION_DENIED when no good token has signed it, RESOURCE_EXHAUSTED
   */
  knock(knock: EnrolmentKnock, origin: Pick<RequestOrigin, "address">): void;
  /** The proof that a node was revoked or left, for that node itself: nothing for anybody else. @throws MeshError RESOURCE_EXHAUSTED */
  revocationOf(question: RevocationQuestion, origin: Pick<RequestOrigin, "address">): RevocationAnswer;
  /**
   * @throws MeshError UNAUTHENTICATED (the acting user's password), INVALID_ARGUMENT naming `code` when it is wrong,
   *   RESOURCE_EXHAUSTED while the node or this peer locks further attempts out, UNAVAILABLE when it cannot be reached
   */
  approve(node: NodeId, approval: Approval, acting: ActingUser): Promise<PendingNode>;
  joinTokens(): readonly JoinTokenView[];
  createJoinToken(request: JoinTokenRequest, acting: ActingUser): Promise<NewJoinToken>;
  /** Whether somebody shows a join token that is good now. Nobody learns why one is not. */
  isGoodJoinToken(token: string): boolean;
  revokeJoinToken(id: string, confirmation: Confirmation, acting: ActingUser): Promise<void>;
  /**
   * Cuts a node off and changes what it knew. Revoking this very node is answered first; then it goes.
   *
   * @throws MeshError NOT_FOUND when the node was never a member, and as `Keyring`
   */
  revoke(node: NodeId, request: RevocationRequest, acting: ActingUser): Promise<void>;
  /** This node leaves the mesh and wipes its keys; resolves when all that is left is to stop. */
  leave(confirmation: Confirmation, acting: ActingUser): Promise<void>;
  /** As `leave`, for somebody at the machine's own console. */
  leaveFromConsole(): Promise<void>;
}

/** Who comes into the mesh and who goes, as any member serves it. */
export function createEnrolment(components: EnrolmentComponents): Enrolment {
  const { aliveMembers, discovery, events, keyring, nodeKey, trust } = components;
  const pending = new PendingList(components);
  const admission = createAdmission(components);
  const admitter = { ...components, pending, admission, contacts: createContacts(components) };
  // Contacts of its own: made-up nodes that claim to carry a token must keep no person waiting.
  const tokenAdmission = new TokenAdmission({ ...admitter, contacts: createContacts(components) });
  const believe = knockJudge(components);
  const departure = createDeparture(components);
  const subscriptions = new Subscriptions();
  /** How often each token had been used when it was last told that this is too often. */
  const overused = new Map<string, number>();

  return {
    name: "enrolment",
    async start() {
      subscriptions.add(
        pending.follow(),
        trust.observe((view) => tellOveruse(view)),
      );
      tokenAdmission.start();
      departure.start();
      for (const node of pending.all()) tokenAdmission.consider(node);
      if (discovery === undefined) return;
      const stop = discovery.observe(({ kind, peer }) => {
        const joinToken = peer.joinToken ?? null;
        if (kind === "found") tokenAdmission.consider({ id: peer.peer, joinToken });
        else tokenAdmission.forget(peer.peer);
      });
      subscriptions.add(stop);
    },
    async stop() {
      subscriptions.end();
      tokenAdmission.stop();
      departure.stop();
    },
    pending() {
      const alive = new Set(aliveMembers());
      return pending.all().filter(({ id }) => !(trust.view.members.has(id) && alive.has(id)));
    },
    async lookUp({ address }) {
      const node = await lookUpPending(admitter, address);
      tokenAdmission.consider(node, 0);
      return node;
    },
    knock(knock, origin) {
      const node = pending.add(believe(knock, origin.address));
      // No other member has heard it.
      tokenAdmission.consider(node, 0);
    },
    revocationOf: revocationAnswers(components),
    approve: (node, approval, acting) => approve(admitter, node, approval, acting),
    joinTokens: () => listJoinTokens(components),
    createJoinToken: (request, acting) => createJoinToken(components, request, acting),
    isGoodJoinToken: (token) => isGoodJoinToken(components, token),
    revokeJoinToken: (id, confirmation, acting) => revokeJoinToken(components, id, confirmation, acting),
    revoke: revoker(components),
    async leave({ password }, acting) {
      await unlockUser(keyring, acting, password);
      await departure.leave(acting.correlationId);
    },
    leaveFromConsole: () => departure.leave(),
  };

  /** On two sides of a partition a token may admit more nodes than it was made for: they stay, and it is told. */
  function tellOveruse(view: TrustView): void {
    for (const { id, uses } of view.joinTokens.values()) {
      const used = view.usesOf(id);
      if (used <= uses || used <= (overused.get(id) ?? 0)) continue;
      overused.set(id, used);
      const data = { joinToken: id, uses, used };
      events.emit("security.join-token.overused", { node: nodeKey.node, data });
    }
  }
}
