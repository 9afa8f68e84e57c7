import type { Network, PendingDiscovery } from "@pi-controller/mesh";
import type { Clock, Logger, Random, Service } from "@pi-controller/runtime";
import type {
  Approval,
  Confirmation,
  CoreEvents,
  EnrolmentKnock,
  JoinTokenRequest,
  JoinTokenView,
  Labels,
  NewJoinToken,
  NodeId,
  PendingNode,
  PendingNodeLookup,
  RevocationAnswer,
  RevocationQuestion,
  RevocationRequest,
} from "@pi-controller/schema";
import type { NodeKey } from "../../crypto/index.ts";
import type { AuthorityKey, Keyring } from "../../keys.ts";
import type { KnownSecrets } from "../../statements/building/authority.ts";
import type { Envelope } from "../../statements/statements.ts";
import type { Trust } from "../../statements/trust.ts";
import type { ActingUser, RequestOrigin } from "../use-cases.ts";

export interface NodeWish {
  readonly name?: string | undefined;
  readonly labels?: Labels | undefined;
  /** The name that the node proposed. */
  readonly ownName: string;
  /** Where it was just reached: as a member it listens there, too. */
  readonly addresses: readonly string[];
}

type EnrolmentEvent =
  | "security.node.admitted"
  | "security.node.revoked"
  | "security.node.left"
  | "security.join-token.overused";

/** Publishes enrolment's events. */
export interface EnrolmentEvents {
  emit<Type extends EnrolmentEvent>(
    type: Type,
    event: {
      readonly node: NodeId;
      readonly data: CoreEvents[Type];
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
  /** Returns a node's name. */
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
