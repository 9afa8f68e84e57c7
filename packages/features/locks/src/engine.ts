import type { Collection } from "@pi-controller/document";
import type { MeshContext } from "@pi-controller/feature";
import { answerRequest, type IncomingRequest } from "@pi-controller/mesh";
import { SingleTimer, Subscriptions } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { Voters } from "./contract/index.ts";
import type { manifest } from "./manifest.ts";
import type { VoterFault } from "./problems.ts";
import { Acquirer } from "./proposer/acquirer.ts";
import { Leases } from "./proposer/leases.ts";
import { Quorum } from "./proposer/quorum.ts";
import { Waiters } from "./proposer/waiters.ts";
import { ForeignLeases } from "./protocol/foreign-leases.ts";
import { KnownSet } from "./protocol/known-set.ts";
import { locksMethod, type ReplyEnvelope, type RequestEnvelope, type Terms } from "./protocol/messages.ts";
import { SeenProgress } from "./protocol/seen-progress.ts";
import type { LockTiming } from "./protocol/timing.ts";
import { Transport } from "./protocol/transport.ts";
import { nodesOf, type VoterSet } from "./protocol/voter-set.ts";
import type { VoterStorage } from "./storage/storage.ts";
import { parseRequest, Voter } from "./voter/voter.ts";
import type { Admission } from "./voters/founding.ts";
import { SetChanger } from "./voters/set-changer.ts";
import { describeVoters, surveyVoters } from "./voters/survey.ts";
import { VoterSetReconciler } from "./voters/voter-set-reconciler.ts";

export interface EngineComponents
  extends Pick<
    MeshContext,
    "bootEpoch" | "caughtUp" | "clock" | "logger" | "membership" | "network" | "random" | "siteOf"
  > {
  readonly events: Pick<MeshContext<typeof manifest>["events"], "emit">;
  readonly storage: VoterStorage;
  readonly sets: Collection<VoterSet>;
  readonly admissions: () => Iterable<Admission>;
  /** Whether this peer has exchanged documents with that one since it started. */
  readonly hasMet: (node: NodeId) => boolean;
  /** Tells all peers that some lock has changed hands. */
  readonly announceChange: () => void;
  /** When this peer started, on the monotonic clock. */
  readonly startedAtMs: number;
}

/** Changes within this time share one announcement. */
const ANNOUNCE_AFTER_MS = 250;

/** The lock protocol on one peer: connects its proposer, its voter, and the voter set reconciler. */
export class LockEngine {
  readonly acquirer: Acquirer;
  readonly leases: Leases;
  readonly #components: EngineComponents;
  readonly #foreign: ForeignLeases;
  readonly #known: KnownSet;
  readonly #transport: Transport;
  readonly #voter: Voter;
  readonly #waiters: Waiters;
  readonly #changer: SetChanger;
  readonly #setReconciler: VoterSetReconciler;
  readonly #announcer: SingleTimer;
  readonly #subscriptions = new Subscriptions();

  constructor(components: EngineComponents, timing: LockTiming) {
    const self = components.network.self;
    const foreign = new ForeignLeases(components.clock, timing);
    const known = new KnownSet({ ...components, foreign });
    const answerLocally = (request: RequestEnvelope) => this.#answer(request, self);
    const seen = new SeenProgress();
    const transport = new Transport({ ...components, known, seen, answerLocally }, timing);
    const shared = { ...components, self, foreign, known, seen, transport };
    const changer = new SetChanger({ ...shared, onChanged: (set) => this.#reportSet(set) }, timing);
    const quorum = new Quorum({ ...shared, changer });
    this.#components = components;
    this.#foreign = foreign;
    this.#known = known;
    this.#transport = transport;
    this.#changer = changer;
    this.#waiters = new Waiters(components.clock);
    this.acquirer = new Acquirer({ ...shared, quorum, waiters: this.#waiters });
    this.leases = new Leases({ ...shared, quorum });
    this.#setReconciler = new VoterSetReconciler({ ...shared, changer }, timing);
    this.#announcer = new SingleTimer(components.clock, () => {
      if (this.#isReporter()) components.announceChange();
    });
    const listener = {
      onChange: () => this.#announcer.ensure(ANNOUNCE_AFTER_MS),
      onExpiry: (name: string, terms: Terms) => void this.#reportExpiry(name, terms),
      onFree: (name: string, waiters: readonly NodeId[]) =>
        transport.notify(waiters, { operation: "wake", set: known.current, body: { name } }),
    };
    this.#voter = new Voter({ ...shared, listener }, timing);
  }

  /** The set that this peer considers current; undefined before the first use of locks. */
  get set(): VoterSet | undefined {
    return this.#known.current;
  }

  get promiseCount(): number {
    return this.#voter.promiseCount;
  }

  get voterFault(): VoterFault | undefined {
    const seat = this.set?.voters.find(({ node }) => node === this.#components.network.self);
    return seat && this.#voter.faultAs(seat.store);
  }

  start(): void {
    this.#subscriptions.add(this.#known.follow(), this.#announcer);
    this.#voter.start();
    this.#setReconciler.start();
  }

  /** Tells the voter that this node has started from a copy of its card. @throws the storage's errors */
  noteOldCopy(): Promise<void> {
    return this.#voter.noteOldCopy();
  }

  async stop(): Promise<void> {
    this.#setReconciler.stop();
    await this.#voter.stop();
    this.#subscriptions.end();
  }

  /** Answers another peer's request. */
  handle({ from, payload }: Pick<IncomingRequest, "from" | "payload">): Promise<Uint8Array> {
    return answerRequest(locksMethod, payload, (request) => this.#answer(request, from));
  }

  /** Queries the voters' status, without forming a set. */
  async voters(): Promise<Voters> {
    const { membership, siteOf } = this.#components;
    const set = this.set;
    const statuses = set === undefined ? [] : await surveyVoters(this.#transport, set);
    if (this.set !== set) return this.voters();
    return {
      epoch: set?.epoch ?? 0,
      items: statuses.map(({ node, state }) => ({
        id: node,
        name: membership.nameOf(node),
        state,
        ...(siteOf(node) !== "" && { site: siteOf(node) }),
      })),
      ...describeVoters(statuses, membership.all().length),
    };
  }

  /** See `SetChanger.force`. */
  async resetVoters(): Promise<Voters> {
    await this.#changer.force();
    return this.voters();
  }

  async #answer(request: RequestEnvelope, from: NodeId): Promise<ReplyEnvelope> {
    const { body, operation } = request;
    if (operation === "wake") this.#waiters.wake(parseRequest(operation, body).name);
    else if (operation === "concede") this.#foreign.noteConcession(parseRequest(operation, body), from);
    else return this.#voter.answer(request, from);
    return { body: {} };
  }

  /** All voters see the same changes, so only the first one that is up reports them. */
  #isReporter(): boolean {
    const [first] = this.#transport.worthAsking(nodesOf(this.set?.voters ?? []), 0);
    return first === this.#components.network.self;
  }

  async #reportExpiry(name: string, { holder, token }: Terms): Promise<void> {
    const { events, logger, network } = this.#components;
    if (!this.#isReporter()) return;
    try {
      // The renewals may have reached only the other voters.
      const [held] = (await this.leases.read(name)).held;
      if (held?.token === token && held.expiresInMs > held.ttlMs / 4) return;
      events.emit("locks.lease.expired", { node: network.self, data: { name, holder, token } });
    } catch (error) {
      logger.debug({ error, name }, "Could not confirm that a lock has expired");
    }
  }

  #reportSet({ epoch, isForced, voters }: VoterSet): void {
    const { events, network } = this.#components;
    const data = { epoch, voters: [...nodesOf(voters)] };
    events.emit(isForced ? "locks.voters.reset" : "locks.voters.changed", { node: network.self, data });
  }
}
