import { canonicalJson } from "@pi-controller/document/definitions";
import { backoffMs, rendezvousOrder, SingleTimer, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId, type PendingNode, parseJson } from "@pi-controller/schema";
import { coSign } from "../../statements/signed-statement.ts";
import type { StatementOf } from "../../statements/statements.ts";
import { type AdmitterComponents, enterAndAnnounce } from "./admission.ts";
import type { Contact } from "./contacts.ts";
import { greet, presentedBy } from "./exchange.ts";
import { joinTokenProblems, joinTokenState } from "./join-tokens.ts";

/** Long enough after a failed attempt for the other members to have their turn. */
const RETRY_BACKOFF = { initialMs: 15_000, maximumMs: 5 * 60_000, jitterFraction: 0.2 };
/** As many as the list of pending nodes can hold. */
const MAX_WAITING = 320;
/** More than one, so that a node that does not answer holds up no other. */
const MAX_ADMISSIONS_AT_A_TIME = 2;
/** The pause before a member looks again whether it can admit a node. */
const PAUSE_MS = 3_000;
/** A mesh that is always overloaded must still grow. */
const MAX_WAIT_FOR_CALM_MS = 10 * 60_000;
/** The time that another member gets to finish an admission that it has begun. */
const FINISH_WITHIN_MS = 15_000;

interface Waiting {
  readonly timer: SingleTimer;
  /** Monotonic. */
  readonly sinceMs: number;
  /** Whether this member has left time for another one to finish. */
  hasYielded: boolean;
  failures: number;
  /** Whether the last attempt failed because of the token, rather than the connection. */
  isTokenBad: boolean;
}

/**
 * Admits nodes that have a join token, without an admin's approval. All members that find such a node compute the same order
 * among themselves: the first dials it at once, and each other one a turn later unless it has been admitted by then. A
 * member's signature vouches that the token was valid, so the token's limits are checked right before signing.
 */
export class TokenAdmission {
  readonly #components: AdmitterComponents;
  readonly #waiting = new Map<NodeId, Waiting>();
  #admissions = 0;
  #isStopped = true;
  #unsubscribe: Unsubscribe | undefined;

  constructor(components: AdmitterComponents) {
    this.#components = components;
  }

  start(): void {
    const { trust } = this.#components;
    this.#isStopped = false;
    // A token that was unknown or used up may be valid now.
    this.#unsubscribe = trust.observe(() => this.#reconsiderAll());
  }

  stop(): void {
    this.#isStopped = true;
    this.#unsubscribe?.();
    for (const { timer } of this.#waiting.values()) timer.cancel();
    this.#waiting.clear();
  }

  /**
   * Schedules the admission of a pending node. Does nothing if it has no join token or is scheduled already.
   *
   * @param delayMs the time until this member's turn
   */
  consider(
    { id, joinToken }: Pick<PendingNode, "id" | "joinToken">,
    delayMs: number = this.#turnMs(id),
  ): void {
    const { clock } = this.#components;
    if (this.#isStopped || joinToken === null || this.#waiting.has(id)) return;
    if (this.#waiting.size >= MAX_WAITING) return;
    const timer = new SingleTimer(clock, () => void this.#attempt(id));
    timer.set(delayMs);
    this.#waiting.set(id, {
      timer,
      sinceMs: clock.monotonic(),
      hasYielded: false,
      failures: 0,
      isTokenBad: false,
    });
  }

  /** Cancels the admission of a node that has disappeared. */
  forget(id: NodeId): void {
    this.#waiting.get(id)?.timer.cancel();
    this.#waiting.delete(id);
  }

  #turnMs(id: NodeId): number {
    const { aliveMembers, nodeKey } = this.#components;
    return sponsorDelayMs(nodeKey.node, aliveMembers(), id);
  }

  #reconsiderAll(): void {
    const { pending } = this.#components;
    for (const node of pending.all()) {
      const waiting = this.#waiting.get(node.id);
      if (waiting === undefined || !waiting.isTokenBad || this.#tokenProblem(node) !== null) continue;
      waiting.isTokenBad = false;
      waiting.timer.set(this.#turnMs(node.id));
    }
  }

  /** Never rejects. */
  async #attempt(id: NodeId): Promise<void> {
    const { logger, pending, random } = this.#components;
    const waiting = this.#waiting.get(id);
    const node = pending.get(id);
    if (waiting === undefined) return;
    if (node === undefined) {
      this.#waiting.delete(id);
      return;
    }
    let problem = this.#tokenProblem(node);
    waiting.isTokenBad = problem !== null;
    const pauseMs = problem === null ? this.#pauseMs(id, waiting) : 0;
    if (pauseMs > 0) {
      pending.note(id, "It is waiting its turn, because the mesh is busy");
      return waiting.timer.set(this.#turnMs(id) + pauseMs);
    }
    try {
      if (problem === null) await this.#admit(node);
    } catch (error) {
      if (error instanceof MeshError) problem = error.message;
      else problem = "It could not be admitted: see the log for details";
      logger.warn({ node: id, error }, "Failed to admit a node with a join token");
    }
    if (problem === null) {
      pending.forget(id);
      this.#waiting.delete(id);
      return;
    }
    pending.note(id, problem);
    waiting.failures++;
    if (this.#waiting.get(id) !== waiting) return;
    waiting.timer.set(this.#turnMs(id) + backoffMs(waiting.failures, RETRY_BACKOFF, random));
  }

  /** How long to put off an admission; 0 to begin now. Each one costs all members some work, so many nodes wait their turn. */
  #pauseMs(id: NodeId, waiting: Waiting): number {
    const { clock, isOverloaded, trust } = this.#components;
    if (this.#admissions >= MAX_ADMISSIONS_AT_A_TIME) return PAUSE_MS;
    if (!trust.view.members.has(id)) {
      const canWait = clock.monotonic() - waiting.sinceMs < MAX_WAIT_FOR_CALM_MS;
      return canWait && isOverloaded?.() === true ? PAUSE_MS : 0;
    }
    if (waiting.hasYielded || waiting.failures > 0) return 0;
    waiting.hasYielded = true;
    return FINISH_WITHIN_MS;
  }

  /** Why the node's token is not valid, or null. A node that this token has admitted already may finish even so. */
  #tokenProblem({ id, joinToken }: PendingNode): string | null {
    const { trust } = this.#components;
    const by = trust.view.members.get(id)?.admittedBy;
    const token = joinToken === null ? undefined : trust.view.joinTokens.get(joinToken);
    if (token === undefined) return joinTokenProblems.unknown;
    if (by?.kind === "join-token" && by.token === token.id) return null;
    return joinTokenProblems[joinTokenState(token, trust.view.usesOf(token.id), trust.now())];
  }

  /**
   * The entry's time must not be after the expiry that was signed. That may have come from a wrong clock, and have been
   * corrected since.
   */
  #entryTimeMs(token: string): number {
    const { trust } = this.#components;
    const signed = trust.statement(`join-token/${token}`)?.statement;
    const endMs = signed?.kind === "join-token" ? Date.parse(signed.expiresAt) : Number.POSITIVE_INFINITY;
    return Math.min(trust.now(), endMs);
  }

  async #admit(node: PendingNode): Promise<void> {
    const { contacts, trust } = this.#components;
    const target = { node: node.id, addresses: node.addresses };
    this.#admissions++;
    try {
      await contacts.reach(target, (contact) => this.#runExchange(contact, node));
    } catch (error) {
      // Another member was faster.
      const isMember = error instanceof MeshError && error.code === "ALREADY_EXISTS";
      if (!isMember || !trust.view.members.has(node.id)) throw error;
    } finally {
      this.#admissions--;
    }
  }

  async #runExchange(contact: Contact, node: PendingNode): Promise<void> {
    const { admission, clock, nodeKey, trust } = this.#components;
    const token = trust.view.joinTokens.get(node.joinToken ?? "");
    if (token === undefined) throw refused(joinTokenProblems.unknown);
    const wanted = {
      id: token.id,
      sponsor: nodeKey.node,
      memberVersion: trust.nextVersion(`member/${node.id}`),
      issuedAt: new Date(this.#entryTimeMs(token.id)).toISOString(),
    };
    const greeted = await greet(clock, contact, trust.view.meshId, wanted);
    const { application, member } = presentedBy(greeted, token.publicKey);
    const isNew = await admission.enter({
      node: node.id,
      application,
      entry: () => {
        const problem = this.#tokenProblem(node);
        if (problem !== null) throw refused(problem);
        const expected: StatementOf<"member"> = {
          kind: "member",
          version: wanted.memberVersion,
          issuedAt: wanted.issuedAt,
          node: node.id,
          boxKey: application.boxKey,
          admittedBy: { kind: "join-token", token: token.id, sponsor: nodeKey.node },
        };
        // The statement must have exactly these fields, in any order.
        const signed = parseJson(member.statement);
        if (signed === undefined || canonicalJson(signed) !== canonicalJson(expected)) {
          throw refused("The entry that it signed does not match the requested one");
        }
        return coSign(member, nodeKey);
      },
    });
    const wish = { tokenLabels: token.labels, ownName: node.name, addresses: node.addresses };
    const news = { by: `join token ${token.label || token.id}`, joinToken: token.id };
    await enterAndAnnounce(this.#components, node.id, wish, isNew ? news : undefined);
    await admission.complete(contact, greeted.conversation);
  }
}

function refused(problem: string): MeshError {
  return new MeshError("FAILED_PRECONDITION", problem);
}

/** Delay between sponsors' attempts. A dial and two messages take about a second. */
const TURN_MS = 2_000;

/**
 * Orders the sponsors of a node with a join token, so that they do not all dial it at once. Every member computes the
 * same order, which differs per node.
 *
 * @param members the members believed alive, with or without `self`
 * @returns the delay in ms until it is `self`'s turn
 */
export function sponsorDelayMs(self: NodeId, members: Iterable<NodeId>, pending: NodeId): number {
  return rendezvousOrder(`${pending} `, new Set([self, ...members])).indexOf(self) * TURN_MS;
}
