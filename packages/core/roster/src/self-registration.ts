import { isDeepStrictEqual } from "node:util";
import type { Documents, Transaction } from "@pi-controller/document";
import type { Network } from "@pi-controller/mesh";
import {
  abortable,
  backoffMs,
  type Clock,
  type Logger,
  type Random,
  type Service,
  SingleTimer,
  Subscriptions,
  unlessLate,
} from "@pi-controller/runtime";
import {
  type Announcement,
  type Board,
  isOutdated,
  type Labels,
  type NodeRecord,
  PROTOCOL,
} from "@pi-controller/schema";
import { announcementsCollection, boardsCollection } from "./collections.ts";
import { type NodeDirectory, namingInForce } from "./directory.ts";
import {
  deleteEntry,
  type Entry,
  entryIn,
  namingOf,
  putEntry,
  registeredAt,
  toEntry,
  uniqueNodeName,
  withLabels,
} from "./entries.ts";
import { addressesForOthers, hostOf, isLoopbackHost, MAX_ADDRESSES } from "./host-address.ts";
import type { EventsPort } from "./ports.ts";

/**
 * How long a new peer waits for the others' roster before it adds itself, so that it neither takes a name that is in use
 * nor replaces the entry that an admin made for it. The first dial alone can take three seconds to begin.
 */
const WAIT_FOR_ROSTER_MS = 7_000;

/** How long a new peer lets its entry change while a machine is registered, because it may be the one that was set up. */
const WAIT_FOR_MERGE_MS = 30_000;

/** Every node could write back another node's entry. The first to do so spares the others, and a member that keeps changing it wears out no card. */
const PUT_BACK = { initialMs: 2_000, maximumMs: 60_000, jitterFraction: 0.8 };
/** The backoff resets after this long without an entry to write back. */
const QUIET_MS = 120_000;

export interface SelfRegistrationComponents {
  readonly network: Pick<Network, "self" | "status" | "observe">;
  readonly documents: Pick<Documents, "mesh" | "own" | "synced">;
  readonly directory: NodeDirectory;
  readonly events: EventsPort;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
  readonly board: () => Promise<Board>;
}

export interface SelfRegistrationOptions {
  /** The name to take when the roster has none for this node yet. */
  readonly name: string;
  /** The labels from its join token and its card, which it gets only when it joins. */
  readonly firstLabels?: () => Promise<Labels>;
  readonly version: string;
  readonly bootEpoch: number;
  /** Whether the mesh is known to have no other member, so that there is nobody to wait for. */
  readonly isAlone?: () => boolean;
  /** The URLs of this peer's API. Called again whenever its addresses change. */
  readonly apiUrls: () => readonly string[];
  /** Whether a TPM protects this node's private keys. */
  readonly keysInTpm?: boolean;
}

/** Creates the service that keeps this node's roster entry, announcement and board up to date in the documents, and repairs the entries that other peers have signed. */
export function selfRegistration(
  components: SelfRegistrationComponents,
  options: SelfRegistrationOptions,
): Service {
  return new SelfRegistration(components, options);
}

class SelfRegistration implements Service {
  readonly name = "self-registration";
  readonly #components: SelfRegistrationComponents;
  readonly #options: SelfRegistrationOptions;
  readonly #subscriptions = new Subscriptions();
  readonly #stopped = new AbortController();
  readonly #putBackTimer: SingleTimer;
  /** How many rounds of writing back have followed each other, and when the last one began, by the monotonic clock. */
  #putBacks = { count: 0, lastMs: 0 };
  #queue: Promise<void> = Promise.resolve();
  /** Whether a correction is queued. One is enough, however many changes arrive before it runs. */
  #isScheduled = false;
  /** Whether this process has had an address that other machines can reach. */
  #wasOnNetwork = false;
  /** Set only in its first run as a member, so that a restart brings back no label that was removed. */
  #firstLabels: Labels | undefined;
  /** Whether it has the entry that other members have made for it, if any. */
  #isCaughtUp = false;

  constructor(components: SelfRegistrationComponents, options: SelfRegistrationOptions) {
    this.#components = components;
    this.#options = options;
    this.#putBackTimer = new SingleTimer(components.clock, () => this.#enqueue(() => this.#putBack()));
  }

  async start(): Promise<void> {
    const { directory, documents, network } = this.#components;
    if (documents.mesh.collection(announcementsCollection).get(network.self) === undefined)
      this.#firstLabels = (await this.#options.firstLabels?.()) ?? {};
    this.#subscriptions.add(
      directory.observe(() => this.#schedule()),
      // After a start from an old copy of the card, a lost announcement can win over this run's.
      documents.mesh.collection(announcementsCollection).observe((changes) => {
        if (!this.#hasSigned() || changes.some(({ id }) => id === network.self)) this.#schedule();
      }),
      network.observe((event) => {
        if (event.kind === "addresses-changed") this.#schedule();
      }),
    );
    if (this.#options.isAlone?.() === true) this.#isCaughtUp = true;
    else if (!this.#hasSigned()) void documents.synced.then(() => this.#onSynced());
    this.#enqueue(() => this.#publishBoard());
    if (this.#ownRecord() === undefined && this.#options.isAlone?.() !== true)
      this.#enqueue(() => this.#waitForRoster());
    this.#schedule();
    this.#enqueue(async () => this.#emitStarted());
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#stopped.abort();
    this.#putBackTimer.cancel();
    await this.#queue;
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#enqueue(() => {
      this.#isScheduled = false;
      return this.#correct();
    });
  }

  /** Runs tasks one at a time, because two concurrent corrections would both find the record missing. */
  #enqueue(task: () => Promise<void>): void {
    const { logger } = this.#components;
    const { signal } = this.#stopped;
    this.#queue = this.#queue.then(async () => {
      if (signal.aborted) return;
      // A peer's first write can be held up for a long time, and stopping must not wait for it.
      await abortable(task(), signal).catch((error: unknown) => {
        if (!signal.aborted) logger.error({ error }, "Could not save this node's entry in the list of nodes");
      });
    });
  }

  #waitForRoster(): Promise<void> {
    const { clock, documents } = this.#components;
    return unlessLate(
      clock,
      WAIT_FOR_ROSTER_MS,
      abortable(documents.synced, this.#stopped.signal),
      async () => {},
    );
  }

  #onSynced(): void {
    const { clock, directory } = this.#components;
    const catchUp = () => {
      this.#isCaughtUp = true;
      this.#schedule();
    };
    const mayBeMerged =
      this.#firstLabels !== undefined && directory.all().some(({ kind }) => kind === "manual");
    if (!mayBeMerged || this.#stopped.signal.aborted) catchUp();
    else this.#subscriptions.add(clock.setTimer(catchUp, WAIT_FOR_MERGE_MS));
  }

  #emitStarted(): void {
    const { events, network } = this.#components;
    const { version, bootEpoch } = this.#options;
    const name = this.#ownRecord()?.name ?? this.#options.name;
    events.emit("cluster.node.started", { node: network.self, data: { name, version, bootEpoch } });
  }

  async #correct(): Promise<void> {
    const { directory, documents, events, logger, network } = this.#components;
    const { entries } = directory;
    this.#schedulePutBack();
    // One transaction, so that a node that adds itself is never listed without its addresses.
    const { entry, isAdded, isFinal } = await documents.mesh.transact((transaction) => {
      this.#announce(transaction);
      const found = entryIn(transaction, network.self);
      const own =
        entries.signedBy(network.self) ?? this.#withFirstLabels(found ?? this.#newEntry(transaction));
      const isFinal = this.#isEntryFinal(transaction);
      const wanted = isFinal ? entries.sign(own) : own;
      const isDisplaced = entries.displaced().includes(own);
      if (isDisplaced || !this.#hasSigned()) putEntry(transaction, wanted);
      return { entry: wanted, isAdded: found === undefined, isFinal };
    });
    if (isAdded) {
      const { id, name, kind } = entry.record;
      logger.info({ node: id, nodeName: name }, "Added this node to the list of nodes");
      events.emit("cluster.node.added", { node: id, data: { name, kind } });
    }
    if (isFinal) await directory.saveOwn(entry);
  }

  #schedulePutBack(): void {
    const { clock, directory, network, random } = this.#components;
    const isNeeded = directory.entries.displaced().some(({ record }) => record.id !== network.self);
    if (!isNeeded || this.#putBackTimer.isSet) return;
    const { count, lastMs } = this.#putBacks;
    const nowMs = clock.monotonic();
    this.#putBacks = { count: nowMs - lastMs > QUIET_MS ? 1 : count + 1, lastMs: nowMs };
    this.#putBackTimer.set(backoffMs(this.#putBacks.count, PUT_BACK, random));
  }

  async #putBack(): Promise<void> {
    const { directory, documents } = this.#components;
    await documents.mesh.transact((transaction) => {
      for (const entry of directory.entries.displaced()) putEntry(transaction, entry);
    });
  }

  /** In 0.4.0 and earlier, an edit changed the entry itself. One may still arrive while any node has such a release. */
  #isEntryFinal(transaction: Transaction): boolean {
    if (!this.#isCaughtUp || this.#hasSigned()) return false;
    return this.#firstLabels !== undefined || !transaction.all(announcementsCollection).some(isOutdated);
  }

  /** The sponsor's entry can replace this node's own, so it adds them until the entry is final. */
  #withFirstLabels(entry: Entry): Entry {
    const naming = namingOf(entry);
    const labels = withLabels(naming.labels, this.#firstLabels ?? {});
    return isDeepStrictEqual(labels, naming.labels) ? entry : toEntry(entry.record, { ...naming, labels });
  }

  /** It takes the place of the machine that was registered at its address. */
  #newEntry(transaction: Transaction): Entry {
    const { directory, network } = this.#components;
    const others = directory.allIn(transaction);
    const registered = registeredAt(others, network.status().addresses);
    if (registered !== undefined) deleteEntry(transaction, registered.id);
    const taken = new Set(others.filter((node) => node !== registered).map((node) => node.name));
    const naming = registered ? namingInForce(registered) : { name: this.#options.name, labels: {} };
    const time = this.#now();
    return toEntry(
      { id: network.self, kind: "peer", createdAt: time, updatedAt: time },
      { ...naming, name: uniqueNodeName(naming.name, network.self, taken) },
    );
  }

  #announce(transaction: Transaction): void {
    const { network } = this.#components;
    const addresses = addressesForOthers(network.status().addresses);
    const isOnNetwork = addresses.some((address) => !isLoopbackHost(hostOf(address)));
    // The cable is out. Peers would receive loopback addresses once it is back, and forget the ones that work.
    if (this.#wasOnNetwork && !isOnNetwork) return;
    this.#wasOnNetwork = isOnNetwork;
    const announcement: Announcement = {
      id: network.self,
      addresses,
      version: this.#options.version,
      protocol: PROTOCOL,
      apiUrls: this.#options.apiUrls().slice(0, MAX_ADDRESSES),
      ...(this.#options.keysInTpm === true ? { keysInTpm: true } : {}),
    };
    if (isDeepStrictEqual(transaction.get(announcementsCollection, network.self), announcement)) return;
    transaction.put(announcementsCollection, network.self, announcement);
  }

  async #publishBoard(): Promise<void> {
    const { documents, network } = this.#components;
    const board = await this.#components.board();
    const boards = documents.own.collection(boardsCollection);
    if (isDeepStrictEqual(boards.get(network.self)?.board, board)) return;
    await boards.put(network.self, { id: network.self, board, detectedAt: this.#now() });
  }

  #hasSigned(): boolean {
    const { directory, network } = this.#components;
    return directory.entries.signedBy(network.self) !== undefined;
  }

  #ownRecord(): NodeRecord | undefined {
    const { directory, network } = this.#components;
    return directory.get(network.self);
  }

  #now(): string {
    return new Date(this.#components.clock.now()).toISOString();
  }
}
