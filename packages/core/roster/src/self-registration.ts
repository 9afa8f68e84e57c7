import { isDeepStrictEqual } from "node:util";
import type { Documents, Transaction } from "@pi-controller/document";
import type { Network } from "@pi-controller/mesh";
import {
  abortable,
  type Clock,
  type Logger,
  type Service,
  Subscriptions,
  unlessLate,
} from "@pi-controller/runtime";
import { type Announcement, type Board, type Labels, type NodeRecord, PROTOCOL } from "@pi-controller/schema";
import { announcementsCollection, boardsCollection, nodesCollection } from "./collections.ts";
import { addLabels, handOver, registeredAt, uniqueNodeName } from "./entries.ts";
import { addressesForOthers, hostOf, isLoopbackHost, MAX_ADDRESSES } from "./host-address.ts";
import type { EventsPort } from "./ports.ts";

/**
 * How long a new peer waits for the others' roster before it adds itself, so that it neither takes a name that is in use
 * nor replaces the entry that an admin made for it. The first dial alone can take three seconds to begin.
 */
const WAIT_FOR_ROSTER_MS = 7_000;

/** Earlier times come from an unset clock: a Pi without a battery starts in 1970, and would be older than all others. */
const EARLIEST_TIME = "2025";

export interface SelfRegistrationComponents {
  readonly network: Pick<Network, "self" | "status" | "observe">;
  readonly documents: Pick<Documents, "mesh" | "own" | "synced">;
  readonly events: EventsPort;
  readonly clock: Clock;
  readonly logger: Logger;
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

type OwnChange =
  | { readonly kind: "added"; readonly record: NodeRecord }
  | { readonly kind: "renamed"; readonly record: NodeRecord; readonly previous: string };

/** Creates the service that keeps this node's roster entry, announcement and board up to date in the documents. */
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
  #queue: Promise<void> = Promise.resolve();
  /** Whether a correction is queued. One is enough, however many changes arrive before it runs. */
  #isScheduled = false;
  /** Whether this process has had an address that other machines can reach. */
  #wasOnNetwork = false;
  /** Set only in its first run as a member, so that a restart brings back no label that was removed. */
  #firstLabels: Labels | undefined;

  constructor(components: SelfRegistrationComponents, options: SelfRegistrationOptions) {
    this.#components = components;
    this.#options = options;
  }

  async start(): Promise<void> {
    const { documents, network } = this.#components;
    if (documents.mesh.collection(announcementsCollection).get(network.self) === undefined)
      this.#firstLabels = await this.#options.firstLabels?.();
    this.#subscriptions.add(
      documents.mesh.collection(nodesCollection).observe(() => this.#schedule()),
      // After a start from an old copy of the card, a lost announcement can win over this run's.
      documents.mesh.collection(announcementsCollection).observe((changes) => {
        if (changes.some(({ id }) => id === network.self)) this.#schedule();
      }),
      network.observe((event) => {
        if (event.kind === "addresses-changed") this.#schedule();
      }),
    );
    this.#enqueue(() => this.#publishBoard());
    if (this.#ownRecord() === undefined && this.#options.isAlone?.() !== true)
      this.#enqueue(() => this.#waitForRoster());
    this.#schedule();
    this.#enqueue(async () => this.#emitStarted());
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#stopped.abort();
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

  #emitStarted(): void {
    const { events, network } = this.#components;
    const { version, bootEpoch } = this.#options;
    const name = this.#ownRecord()?.name ?? this.#options.name;
    events.emit("cluster.node.started", { node: network.self, data: { name, version, bootEpoch } });
  }

  async #correct(): Promise<void> {
    const { documents, events, logger } = this.#components;
    // One transaction, so that a node that adds itself is never listed without its addresses.
    const change = await documents.mesh.transact((transaction) => {
      this.#announce(transaction);
      const corrected = this.#correctRecord(transaction);
      this.#addFirstLabels(transaction);
      return corrected;
    });
    if (change?.kind === "added") {
      const { id, name, kind } = change.record;
      logger.info({ node: id, nodeName: name }, "Added this node to the list of nodes");
      events.emit("cluster.node.added", { node: id, data: { name, kind } });
    } else if (change?.kind === "renamed") {
      const { id, name } = change.record;
      logger.warn(
        { nodeName: name, previous: change.previous },
        "Renamed this node because its name was already taken",
      );
      events.emit("cluster.node.updated", { node: id, data: { name, changed: ["name"] } });
    }
  }

  #correctRecord(transaction: Transaction): OwnChange | undefined {
    const { network } = this.#components;
    const others = transaction.all(nodesCollection);
    const own = transaction.get(nodesCollection, network.self);
    return own === undefined
      ? this.#register(transaction, others)
      : this.#resolveNameConflict(transaction, own, others);
  }

  /** The sponsor's entry can replace this node's own, so it adds them again until somebody edits the entry. */
  #addFirstLabels(transaction: Transaction): void {
    const own = transaction.get(nodesCollection, this.#components.network.self);
    if (own !== undefined && own.createdAt === own.updatedAt)
      addLabels(transaction, own, this.#firstLabels ?? {});
  }

  #register(transaction: Transaction, others: readonly NodeRecord[]): OwnChange {
    const { network } = this.#components;
    const registered = registeredAt(others, network.status().addresses);
    const taken = new Set(others.filter((node) => node !== registered).map((node) => node.name));
    const time = this.#now();
    const record: NodeRecord = {
      id: network.self,
      kind: "peer",
      name: uniqueNodeName(registered?.name ?? this.#options.name, network.self, taken),
      labels: registered?.labels ?? {},
      createdAt: time,
      updatedAt: time,
    };
    transaction.put(nodesCollection, record.id, record);
    if (registered !== undefined) handOver(transaction, registered, record.id);
    return { kind: "added", record };
  }

  /**
   * Both sides of a partition may assign the same name. The newer node takes another one; a node only ever renames
   * itself.
   */
  #resolveNameConflict(
    transaction: Transaction,
    own: NodeRecord,
    all: readonly NodeRecord[],
  ): OwnChange | undefined {
    const others = all.filter((node) => node.id !== own.id);
    const holder = others.find((node) => node.name === own.name);
    if (holder === undefined || seniority(own) < seniority(holder)) return undefined;
    const name = uniqueNodeName(own.name, own.id, new Set(others.map((node) => node.name)));
    const record = { ...own, name, updatedAt: this.#now() };
    transaction.put(nodesCollection, own.id, record);
    return { kind: "renamed", record, previous: own.name };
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

  #ownRecord(): NodeRecord | undefined {
    const { documents, network } = this.#components;
    return documents.mesh.collection(nodesCollection).get(network.self);
  }

  #now(): string {
    return new Date(this.#components.clock.now()).toISOString();
  }
}

/** Sort key: oldest roster entry first, entries made with an unset clock last, and ties broken by id. */
function seniority(node: NodeRecord): string {
  const isClockSet = node.createdAt >= EARLIEST_TIME;
  return `${isClockSet ? 0 : 1} ${node.createdAt} ${node.id}`;
}
