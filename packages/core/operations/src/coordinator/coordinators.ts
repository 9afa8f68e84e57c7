import { repeat, type Service, Subscriptions, type Timer } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { OperationsComponents } from "../components.ts";
import { hasEnded, type StoredOperation } from "../operation-store.ts";
import { LIFETIME_MS } from "../signatures.ts";
import { candidatesInOrder, leftBehind, reversibleSteps } from "./decisions.ts";
import {
  OperationRunner,
  type OperationRunnerComponents,
  type OperationRunnerOptions,
} from "./operation-runner.ts";

export interface CoordinatorsComponents
  extends OperationRunnerComponents,
    Pick<OperationsComponents, "caughtUp" | "retentionNow"> {
  /** Deletes this node's records of operations that no longer exist. */
  readonly forget: (olderThanMs: number) => Promise<void>;
}

export type CoordinatorsOptions = Omit<OperationRunnerOptions, "leastTerm">;

/** Just after startup a peer sees no other members, and would take over every operation. */
const START_DELAY_MS = 5_000;
/** The pause after a failure, or after a node turned out to follow another coordinator, which may become known here soon. */
const RETRY_MS = 3_000;
/** Changes in other nodes' documents raise no event, so they are polled while there are operations. */
const POLL_INTERVAL_MS = 15_000;
/** How long each candidate has to claim an operation. One whose disk is full cannot, and may not even have stored it. */
const CLAIM_WITHIN_MS = 10_000;
const TIDY_INTERVAL_MS = 3_600_000;
const RETENTION_MS = 30 * 24 * 3_600_000;
const MAX_KEPT = 200;

/** Coordinates the operations for which this peer is elected. */
export class Coordinators implements Service {
  readonly name = "operation coordinator";
  readonly #components: CoordinatorsComponents;
  readonly #options: CoordinatorsOptions;
  /** The operations that this peer is coordinating, by id. */
  readonly #runners = new Map<
    string,
    { runner: OperationRunner; abort: AbortController; ended: Promise<void> }
  >();
  readonly #leastTerms = new Map<string, number>();
  /** By operation, in monotonic ms: since when none of the candidates before this peer has claimed it. */
  readonly #unclaimedSinceMs = new Map<string, number>();
  readonly #subscriptions = new Subscriptions();
  #poll: Timer | undefined;
  #isRunning = false;
  #isStopped = false;

  constructor(components: CoordinatorsComponents, options: CoordinatorsOptions) {
    this.#components = components;
    this.#options = options;
  }

  async start(): Promise<void> {
    const { caughtUp, clock, logger, nodes, store } = this.#components;
    const begin = () => {
      if (this.#isStopped) return;
      this.#isRunning = true;
      this.#subscriptions.add(
        nodes.observe(() => this.#reconcile()),
        ...store.observe((ids) => {
          for (const id of ids) this.#runners.get(id)?.runner.wake();
          this.#reconcile();
        }),
      );
      this.#reconcile();
    };
    const onError = (error: unknown) => logger.warn({ error }, "Failed to delete old operations");
    this.#subscriptions.add(
      // An operation may have been cancelled, or finished by another peer, while this node was off.
      clock.setTimer(() => void caughtUp.then(begin), START_DELAY_MS),
      () => this.#setPolling(false),
      repeat(clock, TIDY_INTERVAL_MS, () => this.#removeOld(), onError),
    );
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    this.#isStopped = true;
    this.#subscriptions.end();
    const ending = [...this.#runners.values()];
    for (const { abort } of ending) abort.abort(new MeshError("CANCELLED", "The peer is shutting down"));
    await Promise.all(ending.map(({ ended }) => ended));
  }

  /** Takes over the operations for which this peer is now elected, and gives up the others. */
  #reconcile(): void {
    const { store } = this.#components;
    if (!this.#isRunning) return;
    // This runs on every change of membership, so the members are listed only if an operation depends on them.
    let listed: readonly NodeId[] | undefined;
    const alive = () => (listed ??= this.#components.alive());
    const operations = store.all();
    this.#setPolling(operations.length > 0);
    for (const operation of operations) {
      const active = this.#runners.get(operation.id);
      if (active === undefined && !this.#needsWork(operation, alive)) {
        this.#unclaimedSinceMs.delete(operation.id);
        continue;
      }
      const isMine = this.#isMyTurn(operation, alive());
      if (isMine && active === undefined) this.#takeOver(operation);
      if (!isMine)
        active?.abort.abort(new MeshError("CANCELLED", "Another peer is coordinating the operation"));
    }
  }

  #setPolling(isWanted: boolean): void {
    const { clock, logger } = this.#components;
    const onError = (error: unknown) => logger.warn({ error }, "Failed to check for pending operations");
    if (isWanted) {
      this.#poll ??= repeat(clock, POLL_INTERVAL_MS, () => this.#reconcile(), onError);
    } else {
      this.#poll?.cancel();
      this.#poll = undefined;
    }
  }

  /** Whether this peer is elected, or has to stand in. It gives way as soon as a candidate before it claims the operation. */
  #isMyTurn(operation: StoredOperation, alive: readonly NodeId[]): boolean {
    const { clock, store } = this.#components;
    const { id } = operation;
    const before = this.#candidatesBefore(operation, alive);
    const claimant = store.run(id)?.coordinator;
    if (before.length === 0 || before.some((node) => node === claimant)) {
      this.#unclaimedSinceMs.delete(id);
      return before.length === 0;
    }
    const sinceMs = this.#unclaimedSinceMs.get(id) ?? clock.monotonic();
    this.#unclaimedSinceMs.set(id, sinceMs);
    return clock.monotonic() - sinceMs >= before.length * CLAIM_WITHIN_MS;
  }

  /** The candidates are the live peers. The first is elected. */
  #candidatesBefore(operation: StoredOperation, alive: readonly NodeId[]): readonly NodeId[] {
    const { self } = this.#options;
    const order = candidatesInOrder(operation.id, alive);
    return order.includes(self) ? order.slice(0, order.indexOf(self)) : order;
  }

  #needsWork(operation: StoredOperation, alive: () => readonly NodeId[]): boolean {
    const { action, now, store } = this.#components;
    const { createdAt, id, plan } = operation;
    const run = store.run(id);
    const end = run?.end ?? null;
    if (end === null) return true;
    if (plan.onFailure === "keep" || now() - Date.parse(createdAt) > LIFETIME_MS) return false;
    const outcomes = store.outcomes(operation);
    const steps = reversibleSteps(plan.steps, outcomes, (name) => action(name)?.isIrreversible === true);
    const left = leftBehind(steps, outcomes, { ...run, end: end.state });
    return left.some(({ node }) => alive().includes(node));
  }

  #takeOver(operation: StoredOperation): void {
    const { clock, logger } = this.#components;
    const { id } = operation;
    const abort = new AbortController();
    const leastTerm = this.#leastTerms.get(id) ?? 0;
    const runner = new OperationRunner(this.#components, operation, { ...this.#options, leastTerm });
    const work = async () => {
      try {
        const higherTerm = await runner.run(abort.signal);
        if (higherTerm === undefined) this.#leastTerms.delete(id);
        else this.#leastTerms.set(id, higherTerm);
      } catch (error) {
        if (!abort.signal.aborted) logger.warn({ error, operation: id }, "Failed to coordinate an operation");
      }
      this.#runners.delete(id);
      // Retry after a delay, because an immediate retry would fail the same way.
      if (this.#isRunning) clock.setTimer(() => this.#reconcile(), RETRY_MS);
    };
    // Registered before the work begins, because its first write triggers `#reconcile`, which reads this map.
    const active = { runner, abort, ended: Promise.resolve() };
    this.#runners.set(id, active);
    active.ended = work();
  }

  async #removeOld(): Promise<void> {
    const { forget, retentionNow, store } = this.#components;
    const ended = store.all().filter(({ id }) => hasEnded(store.run(id)));
    const isOld = ({ createdAt }: StoredOperation) => retentionNow() - Date.parse(createdAt) > RETENTION_MS;
    const old = ended.filter((operation, index) => isOld(operation) || index < ended.length - MAX_KEPT);
    const members = this.#components.alive();
    for (const operation of old) {
      if (this.#candidatesBefore(operation, members).length === 0) await store.remove(operation.id);
    }
    await forget(24 * 3_600_000);
  }
}
