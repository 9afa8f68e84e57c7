import { Reconciler, Subscriptions } from "@pi-controller/runtime";
import { type ErrorCode, MeshError } from "@pi-controller/schema";
import type { NodeReport, NodeStatus } from "../../node-status.ts";
import { AppliedEdits } from "./applied-edits.ts";
import { type Due, isUnreadable, type Wanted } from "./behaviour.ts";
import type { Outcome } from "./calls.ts";
import type { Progress } from "./progress.ts";

/** No event announces the end of these. */
const TRANSIENT_CODES: readonly ErrorCode[] = ["UNAVAILABLE", "RESOURCE_EXHAUSTED", "INTERNAL"];
const INVALID_SIGNATURE = "The signature of the change is not valid";

/** Takes this node from what it runs to what is wanted of one kind, and reports how far it has come. */
export class NodeReconciler<Spec extends object> {
  readonly #progress: Progress<Spec>;
  readonly #applied: AppliedEdits;
  /** By id: the outcome of the last attempt, unless that has succeeded. One without an error has to wait. */
  readonly #unfinished = new Map<string, { readonly wanted: Wanted<Spec>; readonly error?: MeshError }>();
  readonly #passes: Reconciler;
  /** Separate, because a write to the document can wait for other nodes, and outputs wait for a pass. */
  readonly #reports: Reconciler;
  readonly #subscriptions = new Subscriptions();
  #isStarted = false;

  constructor(progress: Progress<Spec>) {
    const { context, kind } = progress.store;
    this.#progress = progress;
    this.#applied = new AppliedEdits(context.logger, progress.behaviour.applied);
    this.#passes = new Reconciler(context, {
      pass: () => this.#pass(),
      failureMessage: `Could not apply the edits of ${kind.kind}`,
    });
    this.#reports = new Reconciler(context, {
      pass: () => this.#report(),
      failureMessage: `Could not report which edits of ${kind.kind} this node has applied`,
    });
  }

  async start(): Promise<void> {
    const { store } = this.#progress;
    this.#subscriptions.add(
      await this.#applied.load(),
      store.observe(() => this.trigger()),
      // The signer of a failed edit may have gained a right.
      store.context.trust.observe(() => this.trigger()),
    );
    if (this.#applied.isIncomplete) this.#recallRemoved();
    this.#isStarted = true;
    this.trigger();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#passes.stop();
    this.#reports.stop();
    await this.#passes.settled();
    await this.#applied.flush();
  }

  trigger(): void {
    if (this.#isStarted) this.#passes.trigger();
  }

  /** A running pass counts too, because an edit may be about to fail for a cause that has just gone. */
  retryUnfinished(): void {
    if (this.#unfinished.size > 0 || this.#passes.isRunning) this.trigger();
  }

  /** Never rejects. */
  catchUp(): Promise<void> {
    this.trigger();
    return this.#passes.caughtUp();
  }

  /** What this node would report, which a full card may keep it from doing. */
  statusOf(wanted: Wanted<Spec>): NodeStatus {
    const error = this.#errorOf(wanted);
    if (error !== undefined) return { state: "failed", problem: error.message };
    return { state: this.#hasApplied(wanted) ? "applied" : "pending" };
  }

  /** Applies a change without waiting for the document to bring it. @param records its edits, as JSON */
  async receive(records: readonly string[]): Promise<Outcome> {
    const { behaviour, store } = this.#progress;
    const { context, kind, log } = store;
    const edits = log.decodeAll(records);
    if (edits[0] === undefined || !(await log.receive(edits)))
      return { state: "failed", code: "UNAUTHENTICATED", message: INVALID_SIGNATURE };
    const wanted = this.#progress.wanted(edits[0].id);
    if (wanted === undefined || edits.some((edit) => log.headsOf(edit)[0]?.digest !== edit.digest)) {
      const message = `Someone else changed the ${kind.noun} at the same time`;
      return { state: "failed", code: "FAILED_PRECONDITION", message };
    }
    await this.#applyAndReport();
    if (this.statusOf(wanted).state === "pending") {
      // A node may hold on to a resource until it has heard from the new ones.
      const { nodes } = context;
      const others = this.#progress
        .targetsOf(wanted.spec)
        .filter((node) => node !== nodes.self && nodes.isAlive(node));
      await this.#progress.awaitReports(wanted, others);
      await this.#applyAndReport();
    }
    const error = this.#errorOf(wanted);
    if (error !== undefined) return { state: "failed", code: error.code, message: error.message };
    if (!this.#hasApplied(wanted)) return { state: "pending" };
    return { state: "applied", answer: (await behaviour.answerOf?.(wanted.id)) ?? null };
  }

  /**
   * Keeps an applied edit from bringing back a resource that was then removed without an edit. Reports can be forged,
   * so they never count for a resource that this node still has.
   */
  #recallRemoved(): void {
    const { behaviour, reports, store } = this.#progress;
    const { self } = store.context.nodes;
    for (const id of store.log.ids()) {
      const { edit, spec, stamp } = this.#progress.wanted(id) as Wanted<Spec>;
      const isRemoved = spec !== undefined && behaviour.heldAt(self, id) === undefined;
      if (isRemoved && this.#applied.get(id) === undefined && reports.of(self, id, stamp).state === "applied")
        this.#applied.set(id, { ...stamp, lineage: edit.lineage, result: null });
    }
    void this.#applied.flush();
  }

  async #applyAndReport(): Promise<void> {
    await this.catchUp();
    await this.#reports.caughtUp();
  }

  /** Repeats what is unfinished until no more succeeds, because one resource can depend on another. */
  async #pass(): Promise<void> {
    const { behaviour, store } = this.#progress;
    await store.log.adopt();
    const done = new Set<Wanted<Spec>>();
    let due = this.#due(done);
    for (let before = Infinity; due.length > 0 && due.length < before; due = this.#due(done)) {
      before = due.length;
      for (const group of behaviour.inOrder?.(due) ?? due.map((each) => [each])) {
        if (this.#passes.isStopped) return;
        await Promise.all(group.map((each) => this.#try(each, done)));
        // Not awaited: if a crash loses this write, the edits are applied again.
        void this.#applied.flush();
      }
    }
    this.#reports.trigger();
  }

  /** @param done what this pass has applied */
  #due(done: ReadonlySet<Wanted<Spec>>): Due<Spec>[] {
    const { behaviour, store } = this.#progress;
    const due: Due<Spec>[] = [];
    for (const id of store.log.ids()) {
      const wanted = this.#progress.wanted(id) as Wanted<Spec>;
      const isApplied = behaviour.applied === undefined ? done.has(wanted) : this.#hasApplied(wanted);
      if (!isApplied && this.#concernsThisNode(wanted))
        due.push({ ...wanted, applied: this.#applied.get(id) });
      else this.#unfinished.delete(id);
    }
    return due;
  }

  async #try(due: Due<Spec>, done: Set<Wanted<Spec>>): Promise<void> {
    const { behaviour, store } = this.#progress;
    const { edit, id, stamp } = due;
    const wanted = this.#progress.wanted(id);
    // The next pass has the edit that has replaced it.
    if (wanted?.stamp !== stamp) return;
    const failed = [...this.#unfinished.values()].flatMap((each) => (each.error ? [each.wanted] : []));
    const noteResult = (result: string | null): Promise<void> => {
      this.#applied.set(id, { version: 0, digest: "", ...due.applied, result });
      return this.#applied.flush();
    };
    const retryLater = (): void => this.#passes.retryLater();
    try {
      if (isUnreadable(due))
        throw new MeshError("UNIMPLEMENTED", `It cannot read this ${store.kind.noun}: upgrade it first`);
      const result = await behaviour.apply(due, { failed, noteResult, retryLater });
      if (result === undefined) {
        this.#unfinished.set(id, { wanted });
        return retryLater();
      }
      this.#applied.set(id, { ...stamp, lineage: edit.lineage, result });
      this.#unfinished.delete(id);
      done.add(wanted);
    } catch (cause) {
      if (this.#passes.isStopped) return;
      const isExpected = cause instanceof MeshError;
      if (!isExpected && this.#errorOf(wanted)?.code !== "INTERNAL")
        store.context.logger.error({ error: cause, id }, `Could not apply an edit of ${store.kind.kind}`);
      const error = isExpected ? cause : new MeshError("INTERNAL", "It ran into an unexpected error");
      this.#unfinished.set(id, { wanted, error });
      if (TRANSIENT_CODES.includes(error.code)) retryLater();
    }
  }

  #concernsThisNode(wanted: Wanted<Spec>): boolean {
    const { behaviour, store } = this.#progress;
    const { self } = store.context.nodes;
    const hasEarlier =
      typeof this.#applied.get(wanted.id)?.result === "string" ||
      (behaviour.applied === undefined && behaviour.heldAt(self, wanted.id) !== undefined);
    return this.#progress.concerns(self, wanted, hasEarlier);
  }

  #hasApplied({ id, stamp }: Wanted<Spec>): boolean {
    const applied = this.#applied.get(id);
    if (applied === undefined || this.#unfinished.get(id)?.wanted.stamp.digest === applied.digest)
      return false;
    return applied.digest === stamp.digest || applied.version > stamp.version;
  }

  #errorOf({ id, stamp }: Wanted<Spec>): MeshError | undefined {
    const unfinished = this.#unfinished.get(id);
    return unfinished?.wanted.stamp.digest === stamp.digest ? unfinished.error : undefined;
  }

  async #report(): Promise<void> {
    const { reports, store } = this.#progress;
    const { log } = store;
    const failures = new Map<string, NodeReport["failed"]>();
    for (const [id, { error, wanted }] of this.#unfinished)
      if (error !== undefined) failures.set(id, { ...wanted.stamp, problem: error.message });
    for (const wanted of log.unverified().map((edit) => this.#progress.wantedWith(edit)))
      if (this.#concernsThisNode(wanted))
        failures.set(wanted.id, { ...wanted.stamp, problem: INVALID_SIGNATURE });
    const writes = Array.from(new Set([...log.ids(), ...failures.keys()]), async (id) => {
      const last = this.#applied.get(id);
      // Without the file `applied`, an edit is applied again, which can fail.
      const applied = this.#unfinished.get(id)?.wanted.stamp.digest === last?.digest ? undefined : last;
      const failed = failures.get(id);
      if (applied !== undefined || failed !== undefined || reports.has(store.context.nodes.self, id))
        await reports.publish(id, { applied, failed });
    });
    await Promise.all(writes);
  }
}
