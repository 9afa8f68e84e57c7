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
import type { Envelope } from "../../statements/statements.ts";
import type { Trust } from "../../statements/trust.ts";
import type { TrustView } from "../../statements/view.ts";
import type { ActingUser, RequestOrigin } from "../use-cases.ts";
import { Admission, type AdmitterComponents, type KnownSecrets } from "./admission.ts";
import { approve, type NodeWish } from "./approvals.ts";
import { Contacts } from "./contacts.ts";
import { createJoinToken, isGoodJoinToken, listJoinTokens, revokeJoinToken } from "./join-tokens.ts";
import { Knocks, lookUpPending, PendingList } from "./pending-list.ts";
import { Departure, RevocationAnswers, Revocations } from "./revocations.ts";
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
  /** See `Contacts`. */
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

/** Who comes into the mesh and who goes, as any member serves it. */
export class Enrolment implements Service {
  readonly name = "enrolment";
  readonly #components: AdmitterComponents;
  readonly #tokenAdmission: TokenAdmission;
  readonly #knocks: Knocks;
  readonly #revocations: Revocations;
  readonly #revocationAnswers: RevocationAnswers;
  readonly #departure: Departure;
  readonly #subscriptions = new Subscriptions();
  /** How often each token had been used when it was last told that this is too often. */
  readonly #overused = new Map<string, number>();

  constructor(components: EnrolmentComponents) {
    const pending = new PendingList(components);
    const admission = new Admission(components);
    this.#components = { ...components, pending, admission, contacts: new Contacts(components) };
    // Contacts of its own: made-up nodes that claim to carry a token must keep no person waiting.
    this.#tokenAdmission = new TokenAdmission({ ...this.#components, contacts: new Contacts(components) });
    this.#knocks = new Knocks(components);
    this.#revocations = new Revocations(components);
    this.#revocationAnswers = new RevocationAnswers(components);
    this.#departure = new Departure(components);
  }

  async start(): Promise<void> {
    const { discovery, pending, trust } = this.#components;
    this.#subscriptions.add(
      pending.follow(),
      trust.observe((view) => this.#tellOveruse(view)),
    );
    this.#tokenAdmission.start();
    this.#departure.start();
    for (const node of pending.all()) this.#tokenAdmission.consider(node);
    if (discovery === undefined) return;
    const stop = discovery.observe(({ kind, peer }) => {
      const joinToken = peer.joinToken ?? null;
      if (kind === "found") this.#tokenAdmission.consider({ id: peer.peer, joinToken });
      else this.#tokenAdmission.forget(peer.peer);
    });
    this.#subscriptions.add(stop);
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#tokenAdmission.stop();
    this.#departure.stop();
  }

  /** A node that is a member and alive may still be announced for a moment; one that is not alive was interrupted. */
  pending(): readonly PendingNode[] {
    const { aliveMembers, pending, trust } = this.#components;
    const alive = new Set(aliveMembers());
    return pending.all().filter(({ id }) => !(trust.view.members.has(id) && alive.has(id)));
  }

  /** @throws MeshError NOT_FOUND when no pending node answers there */
  async lookUp({ address }: PendingNodeLookup): Promise<PendingNode> {
    const node = await lookUpPending(this.#components, address);
    this.#tokenAdmission.consider(node, 0);
    return node;
  }

  /**
   * Takes note of a node that carries a join token and says by itself where it waits. Anybody may say so: it is
   * believed when the token has signed it.
   *
   * @throws MeshError PERMISSION_DENIED when no good token has signed it, RESOURCE_EXHAUSTED
   */
  knock(knock: EnrolmentKnock, origin: Pick<RequestOrigin, "address">): void {
    const node = this.#components.pending.add(this.#knocks.believe(knock, origin.address));
    // No other member has heard it.
    this.#tokenAdmission.consider(node, 0);
  }

  /** The proof that a node was revoked or left, for that node itself: nothing for anybody else. @throws MeshError RESOURCE_EXHAUSTED */
  revocationOf(question: RevocationQuestion, { address }: Pick<RequestOrigin, "address">): RevocationAnswer {
    return this.#revocationAnswers.answer(question, address);
  }

  /**
   * @throws MeshError UNAUTHENTICATED (the acting user's password), INVALID_ARGUMENT naming `code` when it is wrong,
   *   RESOURCE_EXHAUSTED while the node or this peer locks further attempts out, UNAVAILABLE when it cannot be reached
   */
  approve(node: NodeId, approval: Approval, acting: ActingUser): Promise<PendingNode> {
    return approve(this.#components, node, approval, acting);
  }

  joinTokens(): readonly JoinTokenView[] {
    return listJoinTokens(this.#components);
  }

  createJoinToken(request: JoinTokenRequest, acting: ActingUser): Promise<NewJoinToken> {
    return createJoinToken(this.#components, request, acting);
  }

  /** Whether somebody shows a join token that is good now. Nobody learns why one is not. */
  isGoodJoinToken(token: string): boolean {
    return isGoodJoinToken(this.#components, token);
  }

  revokeJoinToken(id: string, confirmation: Confirmation, acting: ActingUser): Promise<void> {
    return revokeJoinToken(this.#components, id, confirmation, acting);
  }

  /** Cuts a node off and changes what it knew. Revoking this very node is answered first; then it goes. @throws MeshError NOT_FOUND */
  revoke(node: NodeId, request: RevocationRequest, acting: ActingUser): Promise<void> {
    return this.#revocations.revoke(node, request, acting);
  }

  /** This node leaves the mesh and wipes its keys; resolves when all that is left is to stop. */
  async leave({ password }: Confirmation, acting: ActingUser): Promise<void> {
    await unlockUser(this.#components.keyring, acting, password);
    await this.#departure.leave(acting.correlationId);
  }

  /** As `leave`, for somebody at the machine's own console. */
  leaveFromConsole(): Promise<void> {
    return this.#departure.leave();
  }

  /** On two sides of a partition a token may admit more nodes than it was made for: they stay, and it is told. */
  #tellOveruse(view: TrustView): void {
    const { events, nodeKey } = this.#components;
    for (const { id, uses } of view.joinTokens.values()) {
      const used = view.usesOf(id);
      if (used <= uses || used <= (this.#overused.get(id) ?? 0)) continue;
      this.#overused.set(id, used);
      const data = { joinToken: id, uses, used };
      events.emit("security.join-token.overused", { node: nodeKey.node, data });
    }
  }
}
