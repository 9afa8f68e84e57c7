import { Subscriptions, unlessLate } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { VoterFault } from "../problems.ts";
import type { ForeignLeases } from "../protocol/foreign-leases.ts";
import {
  type Operation,
  operations,
  type ReplyEnvelope,
  type RequestEnvelope,
  type RequestOf,
} from "../protocol/messages.ts";
import type { LockTiming } from "../protocol/timing.ts";
import { isNewer, isSameSet, type SetId } from "../protocol/voter-set.ts";
import { LockVoter, type VoterListener } from "./lock-voter.ts";
import { RollbackGuard, type RollbackGuardComponents } from "./rollback-guard.ts";
import { SetVoter } from "./set-voter.ts";
import {
  SupersededLeaseReporter,
  type SupersededLeaseReporterComponents,
} from "./superseded-lease-reporter.ts";
import { VoterState, type VoterStateComponents } from "./voter-state.ts";

interface VoterComponents
  extends VoterStateComponents,
    Omit<RollbackGuardComponents, "leaseReporter" | "state"> {
  readonly transport: SupersededLeaseReporterComponents["transport"] & RollbackGuardComponents["transport"];
  readonly foreign: ForeignLeases;
  readonly listener: VoterListener;
  readonly hasMet: (node: NodeId) => boolean;
}

/** This node as a voter, or as a candidate for one: checks which set a request is for, routes it, and keeps replies durable. */
export class Voter {
  readonly #components: VoterComponents;
  readonly #timing: LockTiming;
  readonly #state: VoterState;
  readonly #locks: LockVoter;
  readonly #sets: SetVoter;
  readonly #leaseReporter: SupersededLeaseReporter;
  readonly #guard: RollbackGuard;
  readonly #subscriptions = new Subscriptions();
  /** Resolves when this voter may cast its first vote. */
  readonly #checked = Promise.withResolvers<void>();
  #isChecked = false;
  #loading: Promise<void> | undefined;
  #isLoaded = false;
  #hasFailedToLoad = false;
  #isStopped = false;

  constructor(components: VoterComponents, timing: LockTiming) {
    this.#components = components;
    this.#timing = timing;
    this.#state = new VoterState(components, timing);
    this.#locks = new LockVoter({ ...components, state: this.#state });
    this.#sets = new SetVoter({ ...components, state: this.#state });
    this.#leaseReporter = new SupersededLeaseReporter({ ...components, state: this.#state });
    this.#guard = new RollbackGuard(
      { ...components, leaseReporter: this.#leaseReporter, state: this.#state },
      timing,
    );
  }

  /** The number of locks that this node has promised. */
  get promiseCount(): number {
    return this.#state.promises.all.size;
  }

  /** @param store the id of the store that has this node's seat */
  faultAs(store: string): VoterFault | undefined {
    if (!this.#isLoaded) return this.#hasFailedToLoad ? "unreadable" : undefined;
    return this.#state.header.store === store ? undefined : "data lost";
  }

  /** Begins the check that comes before the first vote, so that no request has to wait for it later. */
  start(): void {
    this.#subscriptions.add(this.#components.known.observe(() => this.#leaseReporter.check()));
    this.#load().catch((error: unknown) =>
      this.#components.logger.warn({ error }, "Could not read the lock voter's data"),
    );
  }

  /** See `RollbackGuard.noteOldCopy`. Resolves once the consequence is durable. @throws the storage's errors */
  async noteOldCopy(): Promise<void> {
    this.#guard.noteOldCopy();
    await this.#load();
    if (!this.#state.isHeaderWritten && !this.#isStopped) await this.#state.flush();
  }

  /** @throws MeshError INVALID_ARGUMENT; UNIMPLEMENTED for an unknown operation; UNAVAILABLE; the storage's errors */
  async answer({ body, operation, seen, set }: RequestEnvelope, from: NodeId): Promise<ReplyEnvelope> {
    const { known } = this.#components;
    const state = this.#state;
    if (!this.#isLoaded) await this.#load();
    this.#requireRunning();
    this.#guard.noteSeen(seen, from, set);
    // Answered at once, because voters that start together ask each other.
    if (operation === "witness") return { body: { seen: this.#components.seen.of(from) } };
    if (!this.#isChecked && !(operation === "renew" && this.#guard.mayRenewEarly)) await this.#awaitCheck();
    if (isNewer(known.current, set)) return { newer: known.current };
    const replying = this.#route(operation, body, set, from);
    // Before anything else can run, so that no vote follows a seal.
    known.learn(state.header.next ?? state.header.set);
    const reply = await replying;
    if (!state.isHeaderWritten) await state.flush();
    return { body: reply, progress: state.progress };
  }

  async stop(): Promise<void> {
    const { clock, logger } = this.#components;
    this.#isStopped = true;
    this.#subscriptions.end();
    this.#leaseReporter.stop();
    this.#locks.stop();
    if (!this.#isLoaded) return;
    try {
      await unlessLate(clock, this.#timing.requestTimeoutMs, this.#state.close(), async () => {});
    } catch (error) {
      logger.warn(
        { error },
        "Could not store the locks, so this voter will wait for leases to expire at its next start",
      );
    }
  }

  #requireRunning(): void {
    if (this.#isStopped) throw new MeshError("UNAVAILABLE", "This peer is shutting down");
  }

  /** @throws MeshError UNAVAILABLE once the sender has given up */
  async #awaitCheck(): Promise<void> {
    await unlessLate(this.#components.clock, this.#timing.requestTimeoutMs, this.#checked.promise, () =>
      Promise.reject(new MeshError("UNAVAILABLE", "This voter is catching up with the mesh")),
    );
    this.#requireRunning();
  }

  async #check(): Promise<void> {
    await this.#guard.check();
    if (!this.#isStopped) this.#locks.sweep();
    this.#isChecked = true;
    this.#checked.resolve();
  }

  async #load(): Promise<void> {
    this.#loading ??= this.#state.load().then(
      () => {
        const { next, set } = this.#state.header;
        this.#isLoaded = true;
        this.#components.known.learn(next ?? set);
        if (!this.#isStopped) this.#leaseReporter.check();
        this.#guard.applyOldCopy();
        if (!this.#isStopped) this.#locks.sweep();
        void this.#check();
      },
      (error: unknown) => {
        this.#loading = undefined;
        this.#hasFailedToLoad = true;
        throw error;
      },
    );
    await this.#loading;
  }

  /** @returns the reply or its promise; undefined to decline */
  #route(operation: string, body: unknown, set: SetId | undefined, from: NodeId): unknown {
    const sets = this.#sets;
    const locks = set !== undefined && isSameSet(this.#state.header.set, set) ? this.#locks : undefined;
    switch (operation) {
      case "acquire":
        return locks?.acquire(parseRequest(operation, body), from);
      case "renew":
        return locks?.renew(parseRequest(operation, body));
      case "adopt":
        return locks?.adopt(parseRequest(operation, body));
      case "release":
        return locks?.release(parseRequest(operation, body));
      case "revoke":
        return locks?.revoke(parseRequest(operation, body));
      case "setNote":
        return locks?.setNote(parseRequest(operation, body));
      case "read":
        return locks?.read(parseRequest(operation, body));
      case "status":
        return sets.status(set);
      case "survey":
        return sets.survey(parseRequest(operation, body));
      case "enlist":
        return sets.enlist();
      case "prepare":
        return sets.prepare(parseRequest(operation, body), set);
      case "accept":
        return sets.accept(parseRequest(operation, body), set);
      case "seal":
        return sets.seal(parseRequest(operation, body));
      case "install": {
        const reply = sets.install(parseRequest(operation, body));
        this.#locks.sweep();
        return reply;
      }
      default:
        throw new MeshError("UNIMPLEMENTED", "This peer does not support that lock operation");
    }
  }
}

/** @throws MeshError INVALID_ARGUMENT */
export function parseRequest<Op extends Operation>(operation: Op, body: unknown): RequestOf<Op> {
  const { data } = operations[operation].request.safeParse(body);
  if (data === undefined) throw new MeshError("INVALID_ARGUMENT", `Invalid lock operation ${operation}`);
  return data as RequestOf<Op>;
}
