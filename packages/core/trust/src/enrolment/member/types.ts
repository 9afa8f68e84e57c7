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
  LoginApproval,
  NewJoinToken,
  NodeId,
  PendingNode,
  PendingNodeLookup,
  RevocationAnswer,
  RevocationQuestion,
  RevocationRequest,
} from "@pi-controller/schema";
import type { ExpiringToken, TokenAuthority } from "../../certificates/token-authority.ts";
import type { NodeKey } from "../../crypto/index.ts";
import type { ActingUser, AuthorityKey, Keyring } from "../../keys.ts";
import type { Envelope } from "../../statements/statements.ts";
import type { Trust } from "../../statements/trust.ts";
import type { RequestOrigin } from "../use-cases.ts";

export interface NodeWish {
  readonly name?: string | undefined;
  readonly labels?: Labels | undefined;
  /** Unlike `labels`, these are added to those that it has. */
  readonly tokenLabels?: Labels | undefined;
  /** The name that the node proposed. */
  readonly ownName: string;
  /** The addresses at which it was just reached, which it keeps as a member. */
  readonly addresses: readonly string[];
}

type EnrolmentEvent =
  "security.node.admitted" | "security.node.revoked" | "security.node.left" | "security.join-token.overused";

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
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly events: EnrolmentEvents;
  /** Omitted if multicast is unavailable. */
  readonly discovery?: PendingDiscovery | undefined;
  /**
   * Opens a started, dial-only network for the pending node protocol, with a throwaway identity, so the other side
   * never learns a mesh key or which member called. The caller stops it.
   */
  readonly openPendingNetwork: () => Promise<Network>;
  /** Members that are believed alive. */
  readonly aliveMembers: () => readonly NodeId[];
  /** Whether the mesh is too slow to take another member now. Defaults to never. */
  readonly isOverloaded?: () => boolean;
  /** Whether some member runs another protocol, and so may have admitted nodes that this one cannot know. Defaults to never. */
  readonly isSplit?: () => boolean;
  /** Returns a node's name. */
  readonly nameOf: (node: NodeId) => string;
  /** Records a new member's name and labels. Called again if an approval is repeated. */
  readonly enterNode: (node: NodeId, wish: NodeWish) => Promise<void>;
  /** Signs outstanding certificate requests. Omitted if certificates are not used. */
  readonly signCertificates?: ((authority: AuthorityKey) => Promise<void>) | undefined;
  /** Keeps what was signed on nodes that have left, because their entries become void with their sponsor's. */
  readonly beforeRetirement?: (authority: AuthorityKey) => Promise<void>;
  /** Runs `createTokenAuthority` for a new join token. Omitted if certificates are not used. */
  readonly certifyJoinToken?:
    | ((authority: AuthorityKey, token: ExpiringToken) => Promise<TokenAuthority | undefined>)
    | undefined;
  /** Sends statements to a connected node. Resolves quickly, whether or not they arrive. */
  readonly tellBeforeCut: (node: NodeId, envelopes: readonly Envelope[]) => Promise<void>;
  /** Resolves when another member has these statements (by default the last published), or on timeout. */
  readonly spread: (envelopes?: readonly Envelope[]) => Promise<void>;
  /** Overwrites and deletes this node's mesh data and identity; see `wipePaths`. */
  readonly wipe: () => Promise<void>;
  /** Called once after this node has left and wiped its data. The process then stops or restarts. */
  readonly onGone: (reason: "left" | "revoked") => void;
}

export interface Enrolment extends Service {
  /**
   * Hides live members, which may still be announced briefly. A member that is not alive had its admission interrupted.
   */
  pending(): readonly PendingNode[];
  /** @throws MeshError NOT_FOUND when no pending node answers there */
  lookUp(lookup: PendingNodeLookup): Promise<PendingNode>;
  /**
   * Registers a node that has a join token and reports its own address. Anyone can call this, so the token must have
   * signed the request.
   *
   * @throws MeshError PERMISSION_DENIED if no valid token signed it, RESOURCE_EXHAUSTED
   */
  knock(knock: EnrolmentKnock, origin: Pick<RequestOrigin, "address">): void;
  /** Returns proof that a node was revoked or left, but only to that node. @throws MeshError RESOURCE_EXHAUSTED */
  revocationOf(question: RevocationQuestion, origin: Pick<RequestOrigin, "address">): RevocationAnswer;
  /**
   * @throws MeshError UNAUTHENTICATED (the acting user's password), INVALID_ARGUMENT naming `code` or `piPassword` when it is
   *   wrong, RESOURCE_EXHAUSTED while the node or this peer locks further attempts out, UNAVAILABLE when it cannot be reached
   */
  approve(node: NodeId, approval: Approval | LoginApproval, acting: ActingUser): Promise<PendingNode>;
  joinTokens(): readonly JoinTokenView[];
  createJoinToken(request: JoinTokenRequest, acting: ActingUser): Promise<NewJoinToken>;
  /** Whether a join token is currently valid, without revealing why not. */
  isGoodJoinToken(token: string): boolean;
  revokeJoinToken(id: string, confirmation: Confirmation, acting: ActingUser): Promise<void>;
  /**
   * Revokes a node. If it is this node, the response is sent before it stops.
   *
   * @throws MeshError NOT_FOUND if the node was never a member, and as `Keyring`
   */
  revoke(
    node: NodeId,
    request: Pick<RevocationRequest, "password" | "reason" | "retired">,
    acting: ActingUser,
  ): Promise<void>;
  /** Leaves the mesh and wipes this node's keys. Resolves when only stopping remains. */
  leave(confirmation: Confirmation, acting: ActingUser): Promise<void>;
  /** Like `leave`, for a user at the machine's console. */
  leaveFromConsole(): Promise<void>;
}
