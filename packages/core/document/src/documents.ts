import type { Gossip, GossipMessage, Network } from "@pi-controller/mesh";
import {
  Emitter,
  randomInteger,
  type Service,
  Subscriptions,
  sleep,
  type Unsubscribe,
  type UnsyncedPage,
} from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { Author, newlyUnchecked, noteWritten } from "./author.ts";
import { ClockWitness, type OwnClocks } from "./clock-witness.ts";
import type { Transaction } from "./collection.ts";
import type { Applied, Local } from "./commit/batch.ts";
import { Committer } from "./commit/committer.ts";
import type { Replica } from "./commit/replica.ts";
import { DocumentSet, type Scope } from "./document-set.ts";
import { updateIntake } from "./intake.ts";
import {
  epochChange,
  type LoadedDocuments,
  loadDocuments,
  takeNodes,
  uncheckedChange,
} from "./load-documents.ts";
import { announcedDocuments } from "./names.ts";
import { OwnDocument, type ReplacementOptions } from "./own-document.ts";
import {
  type ReadonlyDocument,
  readonlyDocument,
  transactionOn,
  type WritableDocument,
  writableDocument,
} from "./scope-view.ts";
import { setBackRecovery } from "./set-back.ts";
import type { Store } from "./store/store.ts";
import { type Broadcast, broadcaster, broadcastReceiver } from "./sync/broadcaster.ts";
import { Buckets } from "./sync/buckets.ts";
import { SYNC_METHOD, UPDATE_TOPIC } from "./sync/messages.ts";
import { pullFrom } from "./sync/puller.ts";
import { answerSync } from "./sync/responder.ts";
import { type SchedulerComponents, SyncScheduler } from "./sync/scheduler.ts";

const MESH: Scope = { kind: "mesh" };

/** Limit on a document's log for this peer's writes, because it must fit into one response. */
const MAX_DOCUMENT_BYTES = 8 * 1024 * 1024;
/** Spreads the exchanges over new connections, which often arrive in bursts. */
const CONNECTED_WITHIN_MS = 250;
/** Delay for updates that a broadcast will probably still deliver. */
const SOON_WITHIN_MS = 2000;
/**
 * How long a peer that has synced before waits for its first exchange before it writes. Others may hold writes that its disk
 * has lost.
 */
const FIRST_EXCHANGE_MS = 3000;

export interface DocumentsComponents extends Omit<SchedulerComponents, "exchange"> {
  readonly network: Network;
  readonly gossip: Gossip;
  readonly store: Store;
  /** Keeps this peer's write counters even if the store loses data. Not shared with anything else. */
  readonly clockPage: UnsyncedPage;
  /**
   * Whether the connection to a peer is long-lived; defaults to always. An exchange over a short-lived one, such as a
   * liveness probe in a large mesh, can wait.
   */
  readonly isNeeded?: (peer: NodeId) => boolean;
}

export interface DocumentsOptions extends ReplacementOptions {
  /** Set a damaged store aside and fetch everything again from other peers. */
  readonly recover: boolean;
  /** Like `FIRST_EXCHANGE_MS`, for a peer whose store was just set aside and that must fetch its own document from others. */
  readonly recoveryMs: number;
}

const defaultOptions: DocumentsOptions = {
  recover: false,
  recoveryMs: 30_000,
  overheadFraction: 0.2,
  overheadBytes: 1024,
};

export interface DocumentsStatus {
  /** Bytes of the mesh document on disk. */
  readonly meshBytes: number;
  /** Bytes of all node documents on disk. */
  readonly nodeBytes: number;
  /** How many documents are held, the mesh document included. */
  readonly documents: number;
  /** Whether there was an exchange with another peer since the start. */
  readonly synced: boolean;
  /** Why writes are refused at the moment, or null. */
  readonly refusal: string | null;
  /** Whether the reason is a full disk. */
  readonly isFull: boolean;
}

/**
 * This peer's replicas of the mesh document, its own document and those of all other nodes. An acknowledged write is on the
 * local disk, and reaches other peers when they are reachable.
 *
 * `start` throws MeshError FAILED_PRECONDITION when another process has the store open or a newer version wrote it,
 * DATA_LOSS when it is damaged, and RESOURCE_EXHAUSTED when the disk is full.
 */
export class Documents implements Service {
  readonly name = "documents";
  /** The document that all members write, though rarely. */
  readonly mesh: WritableDocument;
  /** This node's document, which only this node writes. */
  readonly own: WritableDocument;
  /** Resolves after the first exchange with another peer, which may never happen. */
  readonly synced: Promise<void>;
  readonly #components: DocumentsComponents;
  readonly #options: DocumentsOptions;
  readonly #set: DocumentSet;
  readonly #author: Author;
  readonly #committer: Committer;
  readonly #witness: ClockWitness;
  /** Replicas whose snapshot is being written. */
  readonly #compacting = new Set<Replica>();
  readonly #own: OwnDocument;
  readonly #buckets: Buckets;
  readonly #broadcast: Broadcast;
  readonly #receive: (message: GossipMessage) => Promise<void>;
  readonly #scheduler: SyncScheduler;
  readonly #firstExchange = Promise.withResolvers<void>();
  readonly #syncedPeers = new Set<NodeId>();
  readonly #newlySynced: Emitter<void>;
  readonly #stopped = new AbortController();
  readonly #subscriptions = new Subscriptions();
  #writable: Promise<void> = Promise.reject(
    new MeshError("FAILED_PRECONDITION", "The documents are not open"),
  );
  #isSynced = false;
  #wasLost = false;

  constructor(components: DocumentsComponents, options: Partial<DocumentsOptions> = {}) {
    this.#components = components;
    this.#options = { ...defaultOptions, ...options };
    this.#writable.catch(() => undefined);
    this.synced = this.#firstExchange.promise;
    const { network, logger, store } = components;
    this.#newlySynced = new Emitter((error) => logger.error({ error }, "A sync listener failed"));
    const set = new DocumentSet({ logger });
    const author = new Author(network.self);
    const witness = new ClockWitness({ page: components.clockPage, author, set, logger });
    const committer = new Committer({
      store,
      logger,
      accompany: (locals, changes) => {
        const unchecked = newlyUnchecked(author, set, locals);
        return unchecked === undefined ? [] : [uncheckedChange(author, unchecked, changes)];
      },
      onStored: async (applied) => {
        noteWritten(author, set, applied);
        await witness.save();
      },
      onApplied: (applied) => this.#onApplied(applied),
    });
    const newEpoch = () => this.#newEpoch();
    const broadcast = broadcaster(components);
    const own = new OwnDocument({ set, committer, author, broadcast }, this.#options);
    const intake = updateIntake(committer, set, author);
    const recovery = setBackRecovery({ set, committer, author, own, logger, newEpoch, broadcast });
    const buckets = new Buckets({ set });
    this.#set = set;
    this.#author = author;
    this.#committer = committer;
    this.#witness = witness;
    this.#own = own;
    this.#buckets = buckets;
    this.#broadcast = broadcast;
    this.#receive = broadcastReceiver({ intake, logger }, (peer, urgency) =>
      this.#scheduler.request(peer, urgency === "gap" ? 0 : SOON_WITHIN_MS),
    );
    this.#scheduler = new SyncScheduler({
      ...components,
      exchange: async (peer, signal) => {
        await pullFrom({ network, set, buckets, author, intake, logger, recovery }, peer, signal);
        this.#isSynced = true;
        this.#firstExchange.resolve();
        if (this.#syncedPeers.has(peer)) return;
        this.#syncedPeers.add(peer);
        this.#newlySynced.emit();
      },
    });
    this.mesh = writableDocument(set, MESH, (change) => this.#transactMesh(change));
    this.own = writableDocument(set, { kind: "node", node: network.self }, (change) =>
      this.#transactOwn(change),
    );
  }

  /** The document of any node, including this one. It is empty until it has been received. */
  node(id: NodeId): ReadonlyDocument {
    return readonlyDocument(this.#set, { kind: "node", node: id });
  }

  /**
   * Drops the document of a removed node on all peers. If the node is still running, it publishes its document again.
   *
   * @throws MeshError INVALID_ARGUMENT for this node, and the errors of `Collection.delete`
   */
  async forgetNode(id: NodeId): Promise<void> {
    if (id === this.#author.self) {
      throw new MeshError("INVALID_ARGUMENT", "A node cannot forget its own document");
    }
    await this.mesh.collection(announcedDocuments).delete(id);
  }

  /**
   * Whether the store was missing, damaged or incomplete at the start, so that only other peers may have this node's writes.
   */
  get wasLost(): boolean {
    return this.#wasLost;
  }

  /** The peers whose changes this one has pulled since it started. */
  get syncedPeers(): ReadonlySet<NodeId> {
    return this.#syncedPeers;
  }

  /** Calls back whenever `syncedPeers` grows. */
  observeSyncedPeers(listener: () => void): Unsubscribe {
    return this.#newlySynced.on(listener);
  }

  status(): DocumentsStatus {
    const { lastError } = this.#committer;
    const nodes = [...this.#set.nodes.values()];
    return {
      meshBytes: this.#set.mesh.bytes,
      nodeBytes: nodes.reduce((sum, { replica }) => sum + replica.bytes, 0),
      documents: 1 + nodes.length,
      synced: this.#isSynced,
      isFull: lastError instanceof MeshError && lastError.code === "RESOURCE_EXHAUSTED",
      refusal: lastError === undefined ? null : lastError instanceof Error ? lastError.message : "unknown",
    };
  }

  async start(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const { network, gossip, store, logger, clock, isNeeded } = this.#components;
    const seen = await this.#witness.load();
    const loaded = await loadDocuments(
      { store, logger },
      {
        recover: this.#options.recover,
        newEpoch: () => this.#newEpoch(),
        ordinal: (seen?.ordinal ?? 0) + 1,
        suffix: () => `damaged-${new Date(clock.now()).toISOString().replaceAll(/[:.]/g, "-")}`,
      },
    );
    this.#author.begin(loaded);
    if (loaded.unchecked !== undefined) this.#author.resume(loaded.unchecked);
    this.#set.setMesh(loaded.mesh);
    await takeNodes({ set: this.#set, store }, network.self, loaded);
    const hasLost = seen !== undefined && this.#witness.hasLost(seen);
    if (hasLost) await this.#beginAnew(seen, loaded);
    this.#wasLost = loaded.origin !== "existing" || hasLost;
    await this.#witness.save();
    // If this peer has never met another, no other peer can hold its writes.
    this.#author.isChecked = loaded.unchecked === undefined && !this.#hasMetOthers();
    this.#writable = this.#waitBeforeWriting(loaded);
    const held = { set: this.#set, author: this.#author, buckets: this.#buckets };
    this.#subscriptions.add(
      this.#set.observe(MESH, announcedDocuments.name, (ids) => this.#onAnnounced(ids)),
      network.handle(SYNC_METHOD, async ({ payload }) => answerSync(held, payload)),
      gossip.subscribe(UPDATE_TOPIC, (message) => void this.#receive(message)),
      network.observe((event) => {
        if (event.kind !== "connected") return;
        if (this.#isSynced && isNeeded?.(event.peer) === false) return;
        this.#scheduler.request(event.peer, CONNECTED_WITHIN_MS);
      }),
    );
    this.#scheduler.start();
    for (const { peer } of network.status().connections) this.#scheduler.request(peer, CONNECTED_WITHIN_MS);
    this.#onAnnounced(new Set([this.#author.self]));
  }

  async stop(): Promise<void> {
    this.#stopped.abort(new MeshError("UNAVAILABLE", "This peer is stopping"));
    this.#subscriptions.end();
    await this.#scheduler.stop();
    await this.#committer.stop();
    await this.#witness.close();
    await this.#components.store.close();
  }

  async #transactMesh<R>(change: (transaction: Transaction) => R): Promise<R> {
    await this.#writable;
    return this.#transact(() => ({ replica: this.#set.mesh, client: this.#author.meshClient }), change);
  }

  async #transactOwn<R>(change: (transaction: Transaction) => R): Promise<R> {
    await this.#writable;
    await this.#own.ensure();
    return this.#transact(() => {
      const { held } = this.#own;
      if (held === undefined) throw new MeshError("INTERNAL", "This node has no document to write to");
      return held;
    }, change);
  }

  /**
   * @param target evaluated when the transaction runs, because the document may be replaced while it waits
   */
  async #transact<R>(
    target: () => { readonly replica: Replica; readonly client: number },
    change: (transaction: Transaction) => R,
  ): Promise<R> {
    const results: R[] = [];
    await this.#committer.commit((batch) => {
      const { replica, client } = target();
      const draft = batch.draft(replica, client)?.fork();
      if (draft === undefined) return false;
      const result = change(transactionOn(draft, replica.document, this.#set));
      const adds = draft.changes().some(({ record }) => record !== undefined);
      if (adds && replica.bytes > MAX_DOCUMENT_BYTES) {
        throw new MeshError("RESOURCE_EXHAUSTED", `The document is full: ${replica.bytes} bytes`);
      }
      draft.merge();
      results.push(result);
      return true;
    });
    return results[0] as R;
  }

  #onApplied(applied: readonly Applied[]): void {
    for (const { replica, touched, local } of applied) {
      const scope = this.#set.scopeOf(replica);
      if (scope === undefined) continue;
      if (local !== undefined) this.#onWritten(scope, local);
      this.#set.notify(scope, touched);
      void this.#compact(replica);
    }
  }

  /** Replaces a long log with a snapshot. */
  async #compact(replica: Replica): Promise<void> {
    if (!replica.wantsSnapshot || this.#compacting.has(replica)) return;
    const { log } = replica;
    this.#compacting.add(replica);
    try {
      await this.#committer.commit((batch) => {
        // Do not recreate the log of a document that was replaced in the meantime.
        if (this.#set.scopeOf(replica) === undefined) return true;
        const entry = replica.document.encode();
        batch.change([{ kind: "replace", log, entry }], () => replica.noteSnapshot(entry.length));
        return true;
      });
    } catch (error) {
      this.#components.logger.debug({ error, log }, "Could not compact a log; it will be tried again");
    } finally {
      this.#compacting.delete(replica);
    }
  }

  #onWritten(scope: Scope, { update, writes }: Local): void {
    const { isUncertain, meshEpoch } = this.#author;
    if (scope.kind === "mesh") {
      if (!isUncertain) this.#broadcast({ kind: "mesh", epoch: meshEpoch }, update);
      return;
    }
    const { held } = this.#own;
    if (held !== undefined && !isUncertain) this.#broadcast({ kind: "node", guid: held.guid }, update);
    this.#inBackground(this.#own.noteWrites(writes.length), "Could not replace this node's document");
  }

  /** Handles changes to the node document generations announced in the mesh document. */
  #onAnnounced(ids: ReadonlySet<string>): void {
    for (const id of ids) {
      const isAnnounced = this.#set.isAnnounced(id);
      if (!isAnnounced && id === this.#author.self) {
        this.#inBackground(this.#own.announce(), "Could not announce this node's document");
      } else if (!isAnnounced) {
        this.#inBackground(this.#dropNode(id), "Could not drop a removed node's document");
      } else if (this.#set.announced(id)?.guid !== this.#set.nodes.get(id)?.guid) {
        this.#scheduler.requestAny(SOON_WITHIN_MS);
      }
    }
  }

  async #dropNode(node: NodeId): Promise<void> {
    await this.#committer.commit((batch) => {
      const held = this.#set.nodes.get(node);
      if (held === undefined || this.#set.isAnnounced(node)) return true;
      if (!batch.claim([held.replica.log])) return false;
      batch.change([{ kind: "drop", log: held.replica.log }], () => this.#set.setNode(node, undefined));
      return true;
    });
  }

  /** Lost writes may have used higher clocks than those that are stored, so later writes get a new epoch. */
  async #beginAnew(seen: OwnClocks, { unchecked }: LoadedDocuments): Promise<void> {
    const { logger, store } = this.#components;
    const next = { epoch: this.#newEpoch(), ordinal: Math.max(seen.ordinal, this.#author.ordinal) + 1 };
    await store.write([epochChange({ ...next, unchecked })]);
    this.#author.begin(next);
    logger.warn(
      next,
      "The disk has lost saved changes: this node restores them from other nodes, as far as they have them",
    );
  }

  #hasMetOthers(): boolean {
    return this.#set.mesh.document.hasOtherAuthors(this.#author.meshClient);
  }

  #waitBeforeWriting({ origin }: LoadedDocuments): Promise<void> {
    const { recoveryMs } = this.#options;
    const waitMs = origin === "recovered" ? recoveryMs : this.#hasMetOthers() ? FIRST_EXCHANGE_MS : 0;
    if (waitMs === 0) return Promise.resolve();
    const timeUp = sleep(this.#components.clock, waitMs, this.#stopped.signal);
    const writable = Promise.race([this.synced, timeUp]);
    // The rejection on stop matters only to a waiting writer.
    writable.catch(() => undefined);
    return writable;
  }

  #newEpoch(): string {
    const digits = () =>
      randomInteger(this.#components.random, 2 ** 32)
        .toString(16)
        .padStart(8, "0");
    return digits() + digits();
  }

  #inBackground(work: Promise<void>, problem: string): void {
    work.catch((error: unknown) => this.#components.logger.warn({ error }, problem));
  }
}
