import { isDeepStrictEqual } from "node:util";
import type { Collection, WritableDocument } from "@pi-controller/document";
import type { MeshContext, SignedRecord } from "@pi-controller/feature";
import type { Conflict } from "@pi-controller/feature/conflicts";
import type { Finding } from "@pi-controller/feature/problems";
import type { SignedCollection, SignedCollectionComponents } from "@pi-controller/feature/signed-collection";
import type { Signer } from "@pi-controller/feature/signing";
import type { StateValue } from "@pi-controller/feature/state";
import { revisionOfContent } from "@pi-controller/feature/versioned-collection";
import { type CallContext, requireRevision } from "@pi-controller/procedures";
import { Reconciler, SerialQueue, type Service, SingleTimer, Subscriptions } from "@pi-controller/runtime";
import { disableForwarding, type ForwarderStatus, type ForwardingSettings } from "../contract/index.ts";
import type { Checkpoint } from "./checkpoint.ts";
import { conflictOf } from "./conflicts.ts";
import { createDecisions, currentDecision, decide, lostDecisions } from "./decisions.ts";
import { Forwarder, type ForwarderComponents } from "./forwarder.ts";
import { forwardingFindings } from "./problems.ts";
import { type Decision, decisionsCollection, idleStatus } from "./records.ts";

export interface ForwardingComponents
  extends ForwarderComponents,
    SignedCollectionComponents,
    Pick<MeshContext, "calls" | "now"> {
  readonly documents: { readonly mesh: WritableDocument };
  /** Nothing is sent until then, because forwarding may have been turned off while this node was off. */
  readonly caughtUp: Promise<void>;
  readonly checkpoint: Pick<StateValue<Checkpoint>, "read" | "set">;
}

/** Reduces wear on the card. After a power cut, up to this much of the log is sent again. */
const CHECKPOINT_MS = 300_000;

/** Runs a `Forwarder` for whatever users have last decided. */
export class Forwarding implements Service {
  readonly name = "log forwarding";
  readonly #components: ForwardingComponents & { readonly decisions: SignedCollection<Decision> };
  readonly #reconciler: Reconciler;
  readonly #checkpointTimer: SingleTimer;
  readonly #subscriptions = new Subscriptions();
  readonly #changes = new SerialQueue();
  #decision: Decision | undefined;
  #forwarder: Forwarder | undefined;
  #revision = 0;
  /** Where the next forwarder starts. */
  #cursor: string | undefined;
  #isCheckpointDue = false;
  #isCaughtUp = false;
  #hasReadDecisions = false;

  constructor(components: ForwardingComponents) {
    const { calls, clock } = components;
    const isOff = () => !this.#decision?.settings;
    const decisions = createDecisions(components, {
      isObsolete: ({ revision, settings }) => revision < this.#revision || (settings === null && isOff()),
      // Removing a revision that this node ignores must not turn off the one that it follows.
      removerOf: ({ revision, settings }) =>
        settings !== null && (revision === this.#revision || isOff())
          ? (call) => calls.call(disableForwarding, {}, call)
          : undefined,
    });
    this.#components = { ...components, decisions };
    this.#reconciler = new Reconciler(components, {
      pass: () => this.#reconcile(),
      failureMessage: "Could not apply the log forwarding settings",
    });
    this.#checkpointTimer = new SingleTimer(clock, () => {
      this.#isCheckpointDue = true;
      this.#reconciler.trigger();
    });
  }

  async start(): Promise<void> {
    const { caughtUp, checkpoint, trust } = this.#components;
    const saved = await checkpoint.read();
    this.#revision = saved?.revision ?? 0;
    this.#cursor = saved?.cursor;
    const reconcile = () => this.#reconciler.trigger();
    // The statement that introduces a signer may arrive after their decision.
    this.#subscriptions.add(this.#records.observe(reconcile), trust.observe(reconcile));
    reconcile();
    void caughtUp.then(() => {
      this.#isCaughtUp = true;
      reconcile();
    });
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#reconciler.stop();
    await this.#reconciler.settled();
    this.#checkpointTimer.cancel();
    if (this.#forwarder === undefined) return;
    await this.#stopForwarder();
    await this.#saveCheckpoint();
  }

  /** @returns null while forwarding is off */
  async settings(): Promise<ForwardingSettings | null> {
    await this.#settled();
    return this.#decision?.settings ?? null;
  }

  /** For entity tags. It is `none` while forwarding is off. */
  async revision(): Promise<string> {
    const settings = await this.settings();
    return settings === null ? "none" : revisionOfContent(settings);
  }

  async conflicts(): Promise<Conflict[]> {
    await this.#reconciler.settled();
    const current = this.#decision;
    if (current === undefined) return [];
    const lost = await lostDecisions(this.#components, current);
    return lost.map((decision) => conflictOf(this.#components, decision, current));
  }

  async status(): Promise<ForwarderStatus> {
    await this.#settled();
    return this.#status();
  }

  findings(): readonly Finding[] {
    return forwardingFindings(this.#hasReadDecisions ? this.#status() : idleStatus("connecting"));
  }

  /** @throws MeshError UNAVAILABLE while the checkpoint is unreadable, because the settings in effect depend on it */
  async #settled(): Promise<void> {
    await this.#components.checkpoint.read();
    await this.#reconciler.settled();
  }

  #status(): ForwarderStatus {
    if (this.#forwarder !== undefined) return this.#forwarder.status;
    if (this.#decision?.settings) return idleStatus("connecting");
    const isIgnoring = this.#decision === undefined && this.#records.all().some(({ settings }) => settings);
    return isIgnoring
      ? idleStatus("unverified", "This node cannot verify who saved the settings. Save them again")
      : idleStatus("off");
  }

  /**
   * Changes the settings of the whole mesh; null turns forwarding off.
   *
   * @throws MeshError INVALID_ARGUMENT; FAILED_PRECONDITION if the caller has read another revision
   */
  change(
    settings: ForwardingSettings | null,
    call: Pick<CallContext, "ifMatch" | "tell"> & Signer,
  ): Promise<void> {
    return this.#changes.run(async () => {
      requireRevision(await this.revision(), "Log forwarding", call);
      const choice = { current: this.#decision, minRevision: this.#revision, settings };
      await decide(this.#components, choice, call);
      if (settings !== null) call.tell?.({ revision: revisionOfContent(settings) });
    });
  }

  async signedRecords(): Promise<readonly SignedRecord[]> {
    await this.#reconciler.settled();
    return this.#components.decisions.list();
  }

  get #records(): Collection<Decision> {
    return this.#components.documents.mesh.collection(decisionsCollection);
  }

  async #reconcile(): Promise<void> {
    const decision = await currentDecision(this.#components, this.#revision);
    // A renewed signature changes nothing.
    const contentOf = (each: Decision | undefined) => [each?.revision, each?.settings];
    if (!isDeepStrictEqual(contentOf(decision), contentOf(this.#decision))) await this.#apply(decision);
    this.#hasReadDecisions = true;
    if (decision?.settings && this.#forwarder === undefined && this.#isCaughtUp) {
      this.#forwarder = new Forwarder(this.#components, decision.settings, this.#cursor);
      this.#isCheckpointDue = true;
      await this.#forwarder.start();
    }
    if (this.#isCheckpointDue) await this.#saveCheckpoint();
    if (this.#forwarder === undefined) this.#checkpointTimer.cancel();
    else this.#checkpointTimer.ensure(CHECKPOINT_MS);
  }

  /** New settings continue where the old ones stopped, so correcting a mistake loses no lines. */
  async #apply(decision: Decision | undefined): Promise<void> {
    const isSame = isDeepStrictEqual(decision?.settings, this.#decision?.settings);
    // Saving again is how an owner retries at once.
    if (!isSame || this.#forwarder?.status.problem) await this.#stopForwarder();
    this.#decision = decision;
    if (decision === undefined) return;
    this.#revision = decision.revision;
    this.#isCheckpointDue = true;
    if (decision.settings === null) this.#cursor = undefined;
  }

  async #stopForwarder(): Promise<void> {
    await this.#forwarder?.stop();
    this.#cursor = this.#forwarder?.cursor ?? this.#cursor;
    this.#forwarder = undefined;
  }

  /** A failed write is only logged, because a broken disk is when logs matter most. */
  async #saveCheckpoint(): Promise<void> {
    const { checkpoint, logger } = this.#components;
    this.#isCheckpointDue = false;
    const next = { revision: this.#revision, cursor: this.#forwarder?.cursor ?? this.#cursor };
    const saved = await checkpoint.read();
    if (saved?.revision === next.revision && saved.cursor === next.cursor) return;
    await checkpoint
      .set(next)
      .catch((error: unknown) => logger.warn({ error }, "Could not save the log forwarding position"));
  }
}
