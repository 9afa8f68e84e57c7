import type { Gossip, GossipMessage, Network } from "@pi-controller/mesh";
import {
  abortable,
  Emitter,
  randomInteger,
  type Service,
  SingleTimer,
  Subscriptions,
  sleep,
  type Unsubscribe,
} from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { Author } from "./author.ts";
import type { Transaction } from "./collection.ts";
import type { Applied } from "./commit/batch.ts";
import { Committer } from "./commit/committer.ts";
import type { Crowding, Replica } from "./commit/replica.ts";
import { DocumentSet, type Scope } from "./document-set.ts";
import { updateIntake } from "./intake.ts";
import { type LoadedDocuments, loadDocuments, takeNodes } from "./load-documents.ts";
import { announcedDocuments } from "./names.ts";
import { NewerCopyDetector, type NewerCopyListener } from "./newer-copy-detector.ts";
import { OwnDocument, type ReplacementOptions } from "./own-document.ts";
import {
  type ReadonlyDocument,
  readonlyDocument,
  runTransaction,
  type WritableDocument,
  writableDocument,
} from "./scope-view.ts";
import type { Store } from "./store/store.ts";
import { broadcaster, broadcastReceiver } from "./sync/broadcaster.ts";
import { Buckets } from "./sync/buckets.ts";
import { SYNC_METHOD, UPDATE_METHOD, UPDATE_TOPIC } from "./sync/messages.ts";
import { type PullResult, pullFrom } from "./sync/puller.ts";
import { answerSync } from "./sync/responder.ts";
import { type SchedulerComponents, SyncScheduler } from "./sync/scheduler.ts";
import { StaggeredBroadcasts } from "./sync/staggered-broadcasts.ts";

const PROBE_AFTER_MS = 4_000;

const MESH: Scope = { kind: "mesh" };

/** Spreads the exchanges over new connections, which often arrive in bursts. */
const CONNECTED_WITHIN_MS = 250;
/** Delay for updates that a broadcast will probably still deliver. */
const SOON_WITHIN_MS = 2000;
/** Spreads the fetches of a large update, for which a user may be waiting. */
const SPREAD_PER_NODE_MS = 50;
/**
 * How long a peer that knows others waits for its first exchange before it writes. A write to an outdated record is
 * concurrent with the change that the peer has missed, and either of them may win.
 */
const FIRST_EXCHANGE_MS = 3000;

export interface DocumentsComponents extends Omit<SchedulerComponents, "exchange"> {
  readonly network: Network;
  readonly gossip: Gossip;
  readonly store: Store;
  /** Whether the mesh is known to have no other member, so that nobody has a copy of a lost store. Defaults to false. */
  readonly isAlone?: () => boolean;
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
  readonly #probeTimer: SingleTimer;
  /** Replicas whose snapshot is being written. */
  readonly #compacting = new Set<Replica>();
  readonly #own: OwnDocument;
  readonly #copies: NewerCopyDetector;
  readonly #buckets: Buckets;
  readonly #broadcasts: StaggeredBroadcasts;
  readonly #receive: (message: GossipMessage) => Promise<void>;
  readonly #scheduler: SyncScheduler;
  readonly #firstExchange = Promise.withResolvers<void>();
  readonly #syncedPeers = new Set<NodeId>();
  readonly #forkedPeers = new Set<NodeId>();
  /** The peers that have asked this one before its first exchange. */
  readonly #earlyCallers = new Set<NodeId>();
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
    const committer = new Committer({
      store,
      logger,
      onApplied: (applied) => this.#onApplied(applied),
      onFailed: () => this.#probeLater(),
    });
    this.#probeTimer = new SingleTimer(components.clock, () => void committer.probe());
    this.#broadcasts = new StaggeredBroadcasts(components, broadcaster(components));
    const broadcast = this.#broadcasts.send;
    const copies = new NewerCopyDetector({ author, logger });
    const own = new OwnDocument({ set, committer, author, copies, broadcast, logger }, this.#options);
    const intake = updateIntake(committer, set, network.self);
    const buckets = new Buckets({ set });
    this.#set = set;
    this.#author = author;
    this.#committer = committer;
    this.#copies = copies;
    this.#own = own;
    this.#buckets = buckets;
    this.#receive = broadcastReceiver({ intake, logger }, (peer, urgency) => {
      const large = Math.min(SOON_WITHIN_MS, SPREAD_PER_NODE_MS * this.#set.announcedNodes().length);
      // In a large mesh, every peer would otherwise dial the author for what its neighbours have too.
      if (urgency !== "large" && components.isNeeded?.(peer) === false)
        this.#scheduler.requestAny(SOON_WITHIN_MS);
      else this.#scheduler.request(peer, { gap: 0, large, soon: SOON_WITHIN_MS }[urgency]);
    });
    const fetchTimeouts = new Map<NodeId, number>();
    this.#scheduler = new SyncScheduler({
      ...components,
      isSlow: (peer) => fetchTimeouts.has(peer),
      exchange: async (peer, signal) => {
        const result = await pullFrom(
          { network, set, buckets, author, intake, logger, copies, fetchTimeouts },
          peer,
          signal,
        );
        await this.#finishExchange(peer, result);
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
      throw new MeshError("INVALID_ARGUMENT", "A node cannot remove its own document");
    }
    await this.mesh.collection(announcedDocuments).delete(id);
  }

  /** Call when every node is about to write its own document. In a large mesh, they then take turns to broadcast. */
  staggerBroadcasts(): void {
    this.#broadcasts.hold(this.#set.announcedNodes().length);
  }

  /** Whether the store was missing or damaged at the start, so that only other peers may have this node's writes. */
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

  /**
   * Calls back when another node has a newer copy of this node's own document than its card had at the start. A later
   * call may bring a still newer copy, but never an older one. There is no call if the store was empty.
   *
   * @param listener gets a snapshot of the copy. It is awaited before the copy is replaced and before its sender is added
   *   to `syncedPeers`. If it rejects, the exchange fails, and the next one calls all listeners again. A document write
   *   that it waits for can take 3 s, because writes wait for the first exchange
   */
  observeNewerCopy(listener: NewerCopyListener): Unsubscribe {
    return this.#copies.observe(listener);
  }

  /** The peers whose mesh document had the same history as this one's but other records, when they were last compared. */
  get forkedPeers(): readonly NodeId[] {
    return [...this.#forkedPeers].filter((peer) => this.#set.isAnnounced(peer));
  }

  /** What fills the mesh document, once it is nearly full. */
  crowding(): Crowding | undefined {
    return this.#set.mesh.crowding;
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

  /** Otherwise a quiet node would report a full disk until its next change. */
  #probeLater(): void {
    const { store } = this.#components;
    if (store.probe !== undefined && store.localRefusal === undefined)
      this.#probeTimer.ensure(PROBE_AFTER_MS);
  }

  async start(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const { network, gossip, store, logger, clock, isNeeded } = this.#components;
    const isAlone = this.#components.isAlone?.() === true;
    const loaded = await loadDocuments(
      { store, logger },
      {
        recover: this.#options.recover,
        newState: { unchecked: isAlone ? undefined : { wasEmpty: true } },
        suffix: () => `damaged-${new Date(clock.now()).toISOString().replaceAll(/[:.]/g, "-")}`,
      },
    );
    this.#author.begin(this.#newEpoch());
    this.#set.setMesh(loaded.mesh);
    await takeNodes({ set: this.#set, store }, network.self, loaded);
    this.#wasLost = loaded.origin !== "existing";
    this.#own.open(loaded, this.#wasLost && isAlone);
    this.#writable = this.#waitBeforeWriting(loaded);
    this.#subscriptions.add(
      this.#set.observe(MESH, announcedDocuments.name, (ids) => this.#onAnnounced(ids)),
      network.handle(SYNC_METHOD, async ({ from, payload }) => this.#answer(from, payload)),
      gossip.subscribe(UPDATE_TOPIC, (message) => void this.#receive(message)),
      network.handle(UPDATE_METHOD, (request) => this.#receive(request).then(() => new Uint8Array())),
      network.observe((event) => {
        if (event.kind !== "connected") return;
        if (this.#isSynced && isNeeded?.(event.peer) === false) return;
        this.#scheduler.request(event.peer, CONNECTED_WITHIN_MS);
      }),
    );
    this.#scheduler.start();
    for (const { peer } of network.status().connections) this.#scheduler.request(peer, CONNECTED_WITHIN_MS);
    this.#announce();
  }

  async stop(): Promise<void> {
    this.#stopped.abort(new MeshError("UNAVAILABLE", "This peer is shutting down"));
    this.#subscriptions.end();
    await this.#scheduler.stop();
    await this.#committer.stop();
    this.#probeTimer.cancel();
    this.#broadcasts.stop();
    await this.#components.store.close();
  }

  #answer(peer: NodeId, payload: Uint8Array): Promise<Uint8Array> {
    // The exchange at connection time may have failed, and this node's document may be hidden until one succeeds.
    if (!this.#isSynced && !this.#earlyCallers.has(peer)) {
      this.#earlyCallers.add(peer);
      this.#scheduler.request(peer, CONNECTED_WITHIN_MS);
    }
    const isHidden = (node: NodeId) => node === this.#author.self && this.#own.isHidden;
    const onOwnGuid = (guid: string) => {
      if (this.#copies.mayBeNewer(guid)) this.#scheduler.request(peer, CONNECTED_WITHIN_MS);
    };
    return answerSync({ set: this.#set, buckets: this.#buckets, isHidden, onOwnGuid }, payload);
  }

  async #finishExchange(peer: NodeId, { forged, isForked, contested }: PullResult): Promise<void> {
    if (isForked !== undefined) this.#noteFork(peer, isForked);
    for (const owner of contested) {
      const isReachable = owner !== peer && this.#components.reachablePeers().includes(owner);
      if (isReachable) this.#scheduler.request(owner, SOON_WITHIN_MS);
    }
    await abortable(this.#own.finishExchange(), this.#stopped.signal);
    if (forged !== undefined) await this.#own.replaceForged(forged);
    this.#announce();
    this.#isSynced = true;
    this.#firstExchange.resolve();
    if (this.#syncedPeers.has(peer)) return;
    this.#syncedPeers.add(peer);
    this.#newlySynced.emit();
  }

  #noteFork(peer: NodeId, isForked: boolean): void {
    if (isForked && !this.#forkedPeers.has(peer)) {
      this.#components.logger.error(
        { node: this.#author.self, peer },
        "Two nodes have conflicting copies of the mesh document: stop one of them, and move its documents directory aside",
      );
    }
    if (isForked) this.#forkedPeers.add(peer);
    else this.#forkedPeers.delete(peer);
  }

  async #transactMesh<R>(change: (transaction: Transaction) => R): Promise<R> {
    await this.#writable;
    const results: R[] = [];
    await this.#committer.commit((batch) => {
      const { mesh } = this.#set;
      const draft = batch.draft(mesh, this.#author.meshClient, this.#author.hotKeys);
      if (draft !== undefined)
        results.push(
          runTransaction(change, { draft, document: mesh.document, logBytes: mesh.bytes }, this.#set),
        );
      return draft !== undefined;
    });
    return results[0] as R;
  }

  async #transactOwn<R>(change: (transaction: Transaction) => R): Promise<R> {
    await this.#writable;
    const results: R[] = [];
    await this.#own.write((draft, document) => {
      const logBytes = this.#own.held?.replica.bytes ?? 0;
      results.push(runTransaction(change, { draft, document, logBytes }, this.#set));
    });
    return results[0] as R;
  }

  #onApplied(applied: readonly Applied[]): void {
    for (const { replica, touched, local } of applied) {
      const scope = this.#set.scopeOf(replica);
      if (scope === undefined) continue;
      if (local !== undefined && scope.kind === "mesh") {
        this.#broadcasts.send({ kind: "mesh", epoch: this.#author.epoch }, local.update);
      } else if (local !== undefined) {
        this.#inBackground(
          this.#own.noteWrites(local.update, local.writes),
          "Could not replace this node's document",
        );
      }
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
      this.#components.logger.debug({ error, log }, "Could not compact a log; will retry");
    } finally {
      this.#compacting.delete(replica);
    }
  }

  /** Handles changes to the nodes' entries in the mesh document. */
  #onAnnounced(ids: ReadonlySet<string>): void {
    this.#announce();
    for (const id of ids) {
      if (id === this.#author.self) continue;
      const guid = this.#set.announced(id)?.guid;
      if (!this.#set.isAnnounced(id)) {
        this.#inBackground(this.#dropNode(id), "Could not drop a removed node's document");
      } else if (guid !== undefined && (!this.#set.nodes.has(id) || this.#set.wantsGeneration(id, guid))) {
        this.#scheduler.requestAny(SOON_WITHIN_MS);
      }
    }
  }

  #announce(): void {
    this.#own.announce().catch((error: unknown) => {
      this.#components.logger.debug({ error }, "Could not announce this node's document; will retry");
    });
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

  #waitBeforeWriting({ origin }: LoadedDocuments): Promise<void> {
    const { recoveryMs } = this.#options;
    const hasMetOthers = this.#set.announcedNodes().some((node) => node !== this.#author.self);
    const waitMs = origin === "recovered" ? recoveryMs : hasMetOthers ? FIRST_EXCHANGE_MS : 0;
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
