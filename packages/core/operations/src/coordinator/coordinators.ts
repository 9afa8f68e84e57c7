import { repeat, type Service, Subscriptions } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { hasEnded, type StoredOperation } from "../operation-store.ts";
import { LIFETIME_MS } from "../signatures.ts";
import { electCoordinator, leftBehind } from "./decisions.ts";
import { Drive, type DriveComponents, type DriveOptions } from "./drive.ts";

export interface CoordinatorsComponents extends DriveComponents {
  /** Forgets what this node has written of operations that are gone. */
  readonly forget: (olderThanMs: number) => Promise<void>;
}

export type CoordinatorsOptions = Omit<DriveOptions, "leastTerm">;

/** After its start a peer believes itself alone for a moment, and would take over everything. */
const START_MS = 5_000;
/** After a failure, or when a node follows somebody else: that one may be known here in a moment. */
const AGAIN_MS = 3_000;
/** What changes in the documents of other nodes tells nobody. */
const LOOK_INTERVAL_MS = 15_000;
const TIDY_INTERVAL_MS = 3_600_000;
const KEPT_MS = 30 * 24 * 3_600_000;
const MAX_KEPT = 200;

/** Carries on the operations that fall to this peer. */
export class Coordinators implements Service {
  readonly name = "operation coordinator";
  readonly #components: CoordinatorsComponents;
  readonly #options: CoordinatorsOptions;
  readonly #drives = new Map<
    string,
    { readonly drive: Drive; readonly abort: AbortController; ended: Promise<void> }
  >();
  readonly #leastTerms = new Map<string, number>();
  readonly #subscriptions = new Subscriptions();
  #isRunning = false;

  constructor(components: CoordinatorsComponents, options: CoordinatorsOptions) {
    this.#components = components;
    this.#options = options;
  }

  async start(): Promise<void> {
    const { clock, logger, nodes, store } = this.#components;
    // Not fatal: others then leave this peer out.
    await store.takePart(this.#options.self).catch((error: unknown) => {
      logger.warn({ error }, "Others cannot be told that this peer takes part in operations");
    });
    const begin = () => {
      this.#isRunning = true;
      this.#subscriptions.add(
        nodes.observe(() => this.#check()),
        ...store.observe((ids) => {
          for (const id of ids) this.#drives.get(id)?.drive.wake();
          this.#check();
        }),
      );
      this.#check();
    };
    this.#subscriptions.add(
      clock.setTimer(begin, START_MS),
      repeat(
        clock,
        () => LOOK_INTERVAL_MS,
        async () => this.#check(),
        (error) => logger.warn({ error }, "Operations could not be looked at"),
      ),
      repeat(
        clock,
        () => TIDY_INTERVAL_MS,
        () => this.#tidy(),
        (error) => logger.warn({ error }, "Old operations could not be forgotten"),
      ),
    );
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    this.#subscriptions.end();
    const drives = [...this.#drives.values()];
    for (const { abort } of drives) abort.abort(new MeshError("CANCELLED", "The peer stops"));
    await Promise.all(drives.map(({ ended }) => ended));
  }

  /** Takes over what is this peer's now, and leaves what is another's. */
  #check(): void {
    if (!this.#isRunning) return;
    const { store } = this.#components;
    const alive = this.#components.alive();
    for (const operation of store.all()) {
      const driven = this.#drives.get(operation.id);
      if (driven === undefined && !this.#needsWork(operation, alive)) continue;
      const isMine = this.#isMine(operation, alive);
      if (isMine && driven === undefined) this.#begin(operation);
      if (!isMine) driven?.abort.abort(new MeshError("CANCELLED", "Another peer coordinates the operation"));
    }
  }

  /** Of those that are alive, one that takes part coordinates it. */
  #isMine(operation: StoredOperation, alive: readonly NodeId[]): boolean {
    const { self } = this.#options;
    const able = alive.filter((id) => id === self || this.#components.store.takesPart(id, operation));
    return electCoordinator(operation.id, able) === self;
  }

  #needsWork(operation: StoredOperation, alive: readonly NodeId[]): boolean {
    const { now, store } = this.#components;
    const { createdAt, id, plan } = operation;
    const run = store.run(id);
    const end = run?.end ?? null;
    if (end === null) return true;
    if (plan.onFailure === "keep" || now() - Date.parse(createdAt) > LIFETIME_MS) return false;
    const left = leftBehind(plan.steps, store.outcomes(operation), { ...run, end: end.state });
    return left.some(({ node }) => alive.includes(node));
  }

  #begin(operation: StoredOperation): void {
    const { clock, logger } = this.#components;
    const { id } = operation;
    const abort = new AbortController();
    const leastTerm = this.#leastTerms.get(id) ?? 0;
    const drive = new Drive(this.#components, operation, { ...this.#options, leastTerm });
    const work = async () => {
      try {
        const higherTerm = await drive.run(abort.signal);
        if (higherTerm === undefined) this.#leastTerms.delete(id);
        else this.#leastTerms.set(id, higherTerm);
      } catch (error) {
        if (!abort.signal.aborted)
          logger.warn({ error, operation: id }, "An operation could not be coordinated");
      }
      this.#drives.delete(id);
      // Not at once: what stopped it would stop it again.
      if (this.#isRunning) clock.setTimer(() => this.#check(), AGAIN_MS);
    };
    // Listed before the work begins, which may write, and so have `#check` look at this list.
    const driven = { drive, abort, ended: Promise.resolve() };
    this.#drives.set(id, driven);
    driven.ended = work();
  }

  async #tidy(): Promise<void> {
    const { alive, forget, now, store } = this.#components;
    const ended = store.all().filter(({ id }) => hasEnded(store.run(id)));
    const isOld = ({ createdAt }: StoredOperation) => now() - Date.parse(createdAt) > KEPT_MS;
    const old = ended.filter((operation, index) => isOld(operation) || index < ended.length - MAX_KEPT);
    const members = alive();
    for (const operation of old) {
      if (this.#isMine(operation, members)) await store.remove(operation.id);
    }
    await forget(24 * 3_600_000);
  }
}
