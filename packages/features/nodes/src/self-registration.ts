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
import type { Announcement, Board, NodeRecord } from "@pi-controller/schema";
import { announcementsCollection, boardsCollection, nodesCollection } from "./collections.ts";
import { handOver, registeredAt, uniqueNodeName } from "./entries.ts";
import { addressesForOthers, MAX_ADDRESSES } from "./host-address.ts";
import type { EventsPort } from "./ports.ts";

/**
 * How long a peer that is new waits for the roster of others before it adds itself, so that it does not
 * take a name that is in use. On a LAN the others are found sooner; should it be too short, the later one
 * gives way in name.
 */
const WAIT_FOR_ROSTER_MS = 1_500;

/** No peer existed before: a Pi without a battery starts in 1970, and would be senior to all. */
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
  readonly version: string;
  readonly bootEpoch: number;
  /** Whether the mesh is known to have no other member, so that there is nobody to wait for. */
  readonly isAlone?: () => boolean;
  /** Where this peer's API answers; asked again whenever addresses change. */
  readonly apiUrls: () => readonly string[];
  /** Whether a TPM protects this node's private keys. */
  readonly keysInTpm?: boolean;
}

type OwnChange =
  | { readonly kind: "added"; readonly record: NodeRecord }
  | { readonly kind: "renamed"; readonly record: NodeRecord; readonly previous: string };

/** Keeps what the documents say of this very node true: its roster entry, its announcement and its board. */
export function selfRegistration(
  components: SelfRegistrationComponents,
  options: SelfRegistrationOptions,
): Service {
  const { network, documents, events, clock, logger } = components;
  const subscriptions = new Subscriptions();
  const stopped = new AbortController();
  const now = () => new Date(clock.now()).toISOString();
  const ownRecord = () => documents.mesh.collection(nodesCollection).get(network.self);
  let work: Promise<void> = Promise.resolve();
  /** True while a correction waits for its turn: one is enough, whatever changes until then. */
  let isScheduled = false;

  async function start(): Promise<void> {
    subscriptions.add(
      documents.mesh.collection(nodesCollection).observe(schedule),
      network.observe((event) => {
        if (event.kind === "addresses-changed") schedule();
      }),
    );
    enqueue(publishBoard);
    if (ownRecord() === undefined && options.isAlone?.() !== true) enqueue(waitForRoster);
    schedule();
    enqueue(async () => tellStarted());
  }

  async function stop(): Promise<void> {
    subscriptions.end();
    stopped.abort();
    await work;
  }

  function schedule(): void {
    if (isScheduled) return;
    isScheduled = true;
    enqueue(() => {
      isScheduled = false;
      return correct();
    });
  }

  /** One thing at a time: two corrections under way would both see the record missing. */
  function enqueue(task: () => Promise<void>): void {
    const { signal } = stopped;
    work = work.then(async () => {
      if (signal.aborted) return;
      // A peer may have to wait long before its first write, and must not stop as late as that.
      await abortable(task(), signal).catch((error: unknown) => {
        if (!signal.aborted) logger.error({ error }, "Could not save this node's entry in the list of nodes");
      });
    });
  }

  function waitForRoster(): Promise<void> {
    return unlessLate(clock, WAIT_FOR_ROSTER_MS, abortable(documents.synced, stopped.signal), async () => {});
  }

  function tellStarted(): void {
    const { version, bootEpoch } = options;
    const name = ownRecord()?.name ?? options.name;
    events.emit("cluster.node.started", { node: network.self, data: { name, version, bootEpoch } });
  }

  async function correct(): Promise<void> {
    const change = await documents.mesh.transact(correctRecord);
    if (change?.kind === "added") {
      const { id, name, kind } = change.record;
      logger.info({ node: id, nodeName: name }, "Added this node to the list of nodes");
      events.emit("cluster.node.added", { node: id, data: { name, kind } });
    } else if (change?.kind === "renamed") {
      const { id, name } = change.record;
      logger.warn(
        { nodeName: name, previous: change.previous },
        "This name is already taken: this node has a new one",
      );
      events.emit("cluster.node.updated", { node: id, data: { name, changed: ["name"] } });
    }
    await announce();
  }

  function correctRecord(transaction: Transaction): OwnChange | undefined {
    const others = transaction.all(nodesCollection);
    const own = transaction.get(nodesCollection, network.self);
    return own === undefined ? register(transaction, others) : giveWayInName(transaction, own, others);
  }

  function register(transaction: Transaction, others: readonly NodeRecord[]): OwnChange {
    const foretold = registeredAt(others, network.status().addresses);
    const taken = new Set(others.filter((node) => node !== foretold).map((node) => node.name));
    const time = now();
    const record: NodeRecord = {
      id: network.self,
      kind: "peer",
      name: uniqueNodeName(foretold?.name ?? options.name, network.self, taken),
      labels: foretold?.labels ?? {},
      createdAt: time,
      updatedAt: time,
    };
    transaction.put(nodesCollection, record.id, record);
    if (foretold !== undefined) handOver(transaction, foretold, record.id);
    return { kind: "added", record };
  }

  /**
   * Two sides of a partition may give one name twice. The later of the two takes another name; each node
   * decides that for itself alone.
   */
  function giveWayInName(
    transaction: Transaction,
    own: NodeRecord,
    all: readonly NodeRecord[],
  ): OwnChange | undefined {
    const others = all.filter((node) => node.id !== own.id);
    const holder = others.find((node) => node.name === own.name);
    if (holder === undefined || seniority(own) < seniority(holder)) return undefined;
    const name = uniqueNodeName(own.name, own.id, new Set(others.map((node) => node.name)));
    const record = { ...own, name, updatedAt: now() };
    transaction.put(nodesCollection, own.id, record);
    return { kind: "renamed", record, previous: own.name };
  }

  async function announce(): Promise<void> {
    const announcements = documents.mesh.collection(announcementsCollection);
    const announcement: Announcement = {
      id: network.self,
      addresses: addressesForOthers(network.status().addresses),
      version: options.version,
      apiUrls: options.apiUrls().slice(0, MAX_ADDRESSES),
      ...(options.keysInTpm === true ? { keysInTpm: true } : {}),
    };
    if (isDeepStrictEqual(announcements.get(network.self), announcement)) return;
    await announcements.put(network.self, announcement);
  }

  async function publishBoard(): Promise<void> {
    const board = await components.board();
    const boards = documents.own.collection(boardsCollection);
    if (isDeepStrictEqual(boards.get(network.self)?.board, board)) return;
    await boards.put(network.self, { id: network.self, board, detectedAt: now() });
  }

  return { name: "self-registration", start, stop };
}

/** Sorts by age in the roster, those whose clock was not set behind all others; the id decides between equals. */
function seniority(node: NodeRecord): string {
  const isClockSet = node.createdAt >= EARLIEST_TIME;
  return `${isClockSet ? 0 : 1} ${node.createdAt} ${node.id}`;
}
