import { canonicalJson } from "@pi-controller/document";
import { backoffMs, rendezvousOrder, SingleTimer, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId, type PendingNode, parseJson } from "@pi-controller/schema";
import { coSign } from "../../statements/signed-statement.ts";
import type { StatementOf } from "../../statements/statements.ts";
import type { AdmitterComponents } from "./admission.ts";
import type { Contact } from "./contacts.ts";
import { greet, presentedBy } from "./exchange.ts";
import { joinTokenProblems, joinTokenState } from "./join-tokens.ts";

/** After an attempt that came to nothing: the others have had their turn by then. */
const AGAIN = { initialMs: 15_000, maximumMs: 5 * 60_000, jitterFraction: 0.2 };
/** Nodes that are waited for, as many as can be known. */
const MAX_WAITING = 320;

interface Waiting {
  readonly timer: SingleTimer;
  failures: number;
  /** Whether it was its token that did not do, and not that it could not be reached. */
  isTokenBad: boolean;
}

interface TokenAdmission {
  start(): void;
  stop(): void;
  /**
   * Takes note that a node is pending; does nothing for one that carries no token, or is waited for already.
   *
   * @param delayMs until this member's turn, when others know of the node, too
   */
  consider(node: Pick<PendingNode, "id" | "joinToken">, delayMs?: number): void;
  /** It is there no longer. */
  forget(id: NodeId): void;
}

/**
 * Admits nodes that carry a join token, without a click. All members that find such a node work out the same order
 * among themselves: the first dials it at once, each of the others a turn later unless it is gone by then. What
 * this member signs is its own word that the token was good: its limits are looked at last thing before.
 */
export function createTokenAdmission(components: AdmitterComponents): TokenAdmission {
  const { admission, aliveMembers, clock, contacts, enterNode, events } = components;
  const { logger, nodeKey, pending, random, trust } = components;
  const waitingFor = new Map<NodeId, Waiting>();
  let stopped = true;
  let unsubscribe: Unsubscribe | undefined;

  return {
    start() {
      stopped = false;
      // A token that was not known, or used up, may be good now.
      unsubscribe = trust.observe(() => reconsiderAll());
    },
    stop() {
      stopped = true;
      unsubscribe?.();
      for (const { timer } of waitingFor.values()) timer.cancel();
      waitingFor.clear();
    },
    consider({ id, joinToken }, delayMs = turnMs(id)) {
      if (stopped || joinToken === null || waitingFor.has(id)) return;
      if (waitingFor.size >= MAX_WAITING) return;
      const timer = new SingleTimer(clock, () => void attempt(id));
      timer.set(delayMs);
      waitingFor.set(id, { timer, failures: 0, isTokenBad: false });
    },
    forget(id) {
      waitingFor.get(id)?.timer.cancel();
      waitingFor.delete(id);
    },
  };

  function turnMs(id: NodeId): number {
    return sponsorDelayMs(nodeKey.node, aliveMembers(), id);
  }

  function reconsiderAll(): void {
    for (const node of pending.all()) {
      const waiting = waitingFor.get(node.id);
      if (waiting === undefined || !waiting.isTokenBad || problemOf(node) !== null) continue;
      waiting.isTokenBad = false;
      waiting.timer.set(turnMs(node.id));
    }
  }

  /** Never rejects. */
  async function attempt(id: NodeId): Promise<void> {
    const waiting = waitingFor.get(id);
    const node = pending.get(id);
    if (waiting === undefined) return;
    if (node === undefined) {
      waitingFor.delete(id);
      return;
    }
    let problem = problemOf(node);
    waiting.isTokenBad = problem !== null;
    try {
      if (problem === null) await admit(node);
    } catch (error) {
      if (error instanceof MeshError) problem = error.message;
      else problem = "It could not be admitted, for a reason that is in the log";
      logger.warn({ node: id, error }, "A node with a join token could not be admitted");
    }
    if (problem === null) {
      pending.forget(id);
      waitingFor.delete(id);
      return;
    }
    pending.note(id, problem);
    waiting.failures++;
    if (waitingFor.get(id) !== waiting) return;
    waiting.timer.set(turnMs(id) + backoffMs(waiting.failures, AGAIN, random));
  }

  /** Why its token does not do; null when it does. An entry that was made before needs no token any more. */
  function problemOf({ id, joinToken }: PendingNode): string | null {
    const by = trust.view.members.get(id)?.admittedBy;
    const token = joinToken === null ? undefined : trust.view.joinTokens.get(joinToken);
    if (token === undefined) return joinTokenProblems.unknown;
    if (by?.kind === "join-token" && by.token === token.id) return null;
    return joinTokenProblems[joinTokenState(token, trust.view.usesOf(token.id), trust.now())];
  }

  /**
   * The entry has to lie within the life of the token as that was signed: which may have been by a wrong clock, and
   * have been dated anew since.
   */
  function entryTimeMs(token: string): number {
    const signed = trust.statement(`join-token/${token}`)?.statement;
    const endMs = signed?.kind === "join-token" ? Date.parse(signed.expiresAt) : Number.POSITIVE_INFINITY;
    return Math.min(trust.now(), endMs);
  }

  async function admit(node: PendingNode): Promise<void> {
    const target = { node: node.id, addresses: node.addresses };
    try {
      await contacts.reach(target, (contact) => meet(contact, node));
    } catch (error) {
      // Another member was faster.
      const isMember = error instanceof MeshError && error.code === "ALREADY_EXISTS";
      if (!isMember || !trust.view.members.has(node.id)) throw error;
    }
  }

  async function meet(contact: Contact, node: PendingNode): Promise<void> {
    const token = trust.view.joinTokens.get(node.joinToken ?? "");
    if (token === undefined) throw refused(joinTokenProblems.unknown);
    const wanted = {
      id: token.id,
      sponsor: nodeKey.node,
      memberVersion: trust.nextVersion(`member/${node.id}`),
      issuedAt: new Date(entryTimeMs(token.id)).toISOString(),
    };
    const greeted = await greet(clock, contact, trust.view.meshId, wanted);
    const { application, member } = presentedBy(greeted, token.publicKey);
    const isNew = await admission.enter({
      node: node.id,
      application,
      signer: nodeKey,
      entry: () => {
        const problem = problemOf(node);
        if (problem !== null) throw refused(problem);
        const expected: StatementOf<"member"> = {
          kind: "member",
          version: wanted.memberVersion,
          issuedAt: wanted.issuedAt,
          node: node.id,
          boxKey: application.boxKey,
          admittedBy: { kind: "join-token", token: token.id, sponsor: nodeKey.node },
        };
        // It has to say that and nothing else, in whatever order.
        const said = parseJson(member.statement);
        if (said === undefined || canonicalJson(said) !== canonicalJson(expected)) {
          throw refused("It signed another entry than it was asked to");
        }
        return coSign(member, nodeKey);
      },
    });
    if (isNew) {
      const data = { name: node.name, by: `join token ${token.label || token.id}`, joinToken: token.id };
      events.emit("security.node.admitted", { node: node.id, data });
    }
    await enterNode(node.id, { ownName: node.name, addresses: node.addresses });
    await admission.complete(contact, greeted.conversation);
  }
}

function refused(problem: string): MeshError {
  return new MeshError("FAILED_PRECONDITION", problem);
}

/** How long each sponsor leaves to the one before it, the dial and two messages being a matter of a second. */
const TURN_MS = 2_000;

/**
 * Which member admits a node that carries a join token: an order that all members find by themselves, another one
 * for each node, so that not all of them dial it.
 *
 * @param members those that are believed alive; whether this one is among them does not matter
 * @returns after how many ms it is the turn of `self`
 */
export function sponsorDelayMs(self: NodeId, members: Iterable<NodeId>, pending: NodeId): number {
  return rendezvousOrder(`${pending} `, new Set([self, ...members])).indexOf(self) * TURN_MS;
}
