import type { EventStream, StreamStatus } from "@pi-controller/client";
import type { CoreClient } from "@pi-controller/client/core";
import { getMesh, listNodes } from "@pi-controller/client/routes";
import {
  MeshError,
  type MeshEvent,
  type MeshView,
  type NodePage,
  type NodeView,
} from "@pi-controller/schema";
import { computed, signal } from "@preact/signals";
import {
  type ConnectionChange,
  initialConnection,
  isUnreachable,
  nextConnection,
} from "../connection/connection.ts";
import type { PeerClock } from "../connection/peer-clock.ts";
import { addEvent, addGap, changesNodes, emptyFeed } from "../events/event-feed.ts";
import { shownName } from "../format/names.ts";
import type { PageClock, Visibility } from "../time/page-clock.ts";

interface Components {
  readonly client: CoreClient;
  readonly clock: PageClock;
  readonly visibility: Visibility;
  readonly random: () => number;
}

/** What the user may read. The session does not request anything else. */
export interface SessionAccess {
  readonly mesh: boolean;
  readonly nodes: boolean;
  readonly events: boolean;
}

/** A value from the peer, with the monotonic time at which it arrived. */
interface Received<Value> {
  readonly value: Value;
  readonly receivedAt: number;
}

const REFRESH_MS = 2000;
const LARGE_MESH = 32;
/** Each refresh fetches all nodes. In a large mesh, their metrics change only every few seconds anyway, and events announce the rest. */
const REFRESH_PER_NODE_MS = 100;
/** One change often causes several events, which then share one refresh. */
const EVENT_DEBOUNCE_MS = 150;
const REQUEST_TIMEOUT_MS = 5000;
/** Waits this many times as long as the last refresh took, so that polling uses at most a fifth of a slow peer's time. */
const REST_FACTOR = 4;
const TICK_MS = 1000;

/**
 * This page's view of the mesh through one peer, as signals. It polls while the tab is visible, refreshes when an event
 * reports a change, and reconnects automatically. The last known data stays available while the peer is offline.
 */
export class PeerSession {
  readonly client: CoreClient;
  readonly connection = signal(initialConnection);
  readonly nodes = signal<Received<readonly NodeView[]> | null>(null);
  readonly mesh = signal<Received<MeshView> | null>(null);
  readonly feed = signal(emptyFeed);
  readonly stream = signal<StreamStatus>({ state: "connecting", attempt: 1 });
  /** The error that the peer returned for the last refresh, or null. */
  readonly loadError = signal<string | null>(null);
  /** Monotonic time in ms, updated every second, for components that show ages. */
  readonly now = signal(0);
  /** Counts successful refreshes, so that pages can poll their own data in step. */
  readonly refreshes = signal(0);
  /** Counts gaps in the event stream, so that pages know when to reload the event log. */
  readonly gaps = signal(0);
  /** Display names, or else names, by node id. */
  readonly names = computed(
    () => new Map((this.nodes.value?.value ?? []).map((node) => [node.id, shownName(node)])),
  );
  /** The number of nodes that are up. */
  readonly aliveCount = computed(
    () => this.nodes.value?.value.filter(({ membership }) => membership.state === "alive").length ?? 0,
  );
  readonly lost = computed(() => this.connection.value.phase === "lost");
  /** The peer's wall clock, which all of its timestamps use. */
  readonly peerClock = computed<PeerClock | null>(() => {
    const mesh = this.mesh.value;
    return mesh === null ? null : { reportedMs: Date.parse(mesh.value.asOf), receivedAt: mesh.receivedAt };
  });

  readonly #components: Components;
  readonly #access: SessionAccess;
  #stream: EventStream | undefined;
  #timer: { cancel(): void } | undefined;
  #timerDueAt = Number.POSITIVE_INFINITY;
  #tick: { cancel(): void } | undefined;
  /** The delay that a rate-limited response asked for, in ms. */
  #retryAfterMs = 0;
  #refreshing = false;
  #refreshAgain = false;
  #running = false;
  #stopWatching: (() => void) | undefined;

  constructor(components: Components, access: SessionAccess) {
    this.#components = components;
    this.#access = access;
    this.client = components.client;
  }

  /** Starts polling the peer and streaming its events. */
  start(): void {
    this.#running = true;
    if (this.#access.events) this.#stream = this.#openStream();
    this.#stopWatching = this.#components.visibility.onChange(() => this.#onVisibility());
    this.#onVisibility();
  }

  #openStream(): EventStream {
    return this.client.events.stream({
      onEvent: (event) => this.#onEvent(event),
      onGap: (gap) => {
        this.feed.value = addGap(this.feed.value, gap, this.#components.clock.now());
        this.gaps.value += 1;
      },
      onStatus: (status) => this.#onStreamStatus(status),
    });
  }

  stop(): void {
    this.#running = false;
    this.#stream?.close();
    this.#stopWatching?.();
    this.#timer?.cancel();
    this.#tick?.cancel();
  }

  /** The exact monotonic time in ms, for recording when something arrived. */
  monotonic(): number {
    return this.#components.clock.monotonic();
  }

  /** The browser's wall clock, in ms since 1970, for things that have no timestamp from a peer. */
  wallClock(): number {
    return this.#components.clock.now();
  }

  /** Refreshes immediately, skipping any backoff. */
  refreshNow(): void {
    this.#stream?.retryNow();
    this.#schedule(0);
  }

  /** Applies a node returned by a write, so that it shows before the next refresh. */
  applyNode(node: NodeView): void {
    const known = this.nodes.value;
    if (known === null) return;
    const others = known.value.filter(({ id }) => id !== node.id);
    this.nodes.value = { value: [...others, node], receivedAt: known.receivedAt };
    this.#schedule(0);
  }

  #onVisibility(): void {
    this.#timer?.cancel();
    this.#timerDueAt = Number.POSITIVE_INFINITY;
    this.#tick?.cancel();
    if (!this.#components.visibility.visible()) return;
    this.#advance();
    this.#stream?.retryNow();
    this.#schedule(0);
  }

  #advance(): void {
    this.now.value = this.#components.clock.monotonic();
    this.#tick = this.#components.clock.setTimer(() => this.#advance(), TICK_MS);
  }

  #onEvent(event: MeshEvent): void {
    this.feed.value = addEvent(this.feed.value, event);
    if (changesNodes(event)) this.#schedule(EVENT_DEBOUNCE_MS);
  }

  #onStreamStatus(status: StreamStatus): void {
    const before = this.stream.value.state;
    this.stream.value = status;
    // The stream shows sooner than the next poll that the peer has gone or returned.
    const broke = before === "live" && status.state === "waiting";
    const returned = status.state === "live" && this.lost.value;
    if (broke || returned) this.#schedule(0);
  }

  /** Refreshes after `delayMs`, unless an earlier refresh is already scheduled. */
  #schedule(delayMs: number): void {
    if (!this.#running || !this.#components.visibility.visible()) return;
    if (this.#refreshing) {
      this.#refreshAgain = true;
      return;
    }
    const dueAt = this.#components.clock.monotonic() + delayMs;
    if (dueAt >= this.#timerDueAt) return;
    this.#timer?.cancel();
    this.#timerDueAt = dueAt;
    this.#timer = this.#components.clock.setTimer(() => void this.#refresh(), delayMs);
  }

  async #refresh(): Promise<void> {
    const { clock } = this.#components;
    this.#timerDueAt = Number.POSITIVE_INFINITY;
    this.#refreshing = true;
    this.#refreshAgain = false;
    this.#change({ kind: "attempted" });
    const startedAt = clock.monotonic();
    try {
      const call = { timeoutMs: REQUEST_TIMEOUT_MS };
      const { mesh: seesMesh, nodes: seesNodes } = this.#access;
      const [mesh, nodes] = await Promise.all([
        seesMesh ? this.client.call(getMesh, {}, call) : null,
        seesNodes ? fetchNodes(this.client, REQUEST_TIMEOUT_MS) : null,
        // Any user may request the status, which shows whether the peer is reachable.
        seesMesh || seesNodes ? null : this.client.session.status(call),
      ]);
      this.#onResponse(mesh, nodes);
    } catch (error) {
      this.#onFailure(error);
    } finally {
      this.#refreshing = false;
    }
    this.#schedule(this.#nextDelayMs(clock.monotonic() - startedAt));
  }

  #onResponse(mesh: MeshView | null, nodes: readonly NodeView[] | null): void {
    const receivedAt = this.#components.clock.monotonic();
    const wasLost = this.lost.value;
    this.mesh.value = mesh === null ? null : { value: mesh, receivedAt };
    this.nodes.value = nodes === null ? null : { value: nodes, receivedAt };
    this.now.value = receivedAt;
    this.loadError.value = null;
    this.#retryAfterMs = 0;
    this.#change({ kind: "answered", now: receivedAt });
    this.refreshes.value += 1;
    if (wasLost) this.#stream?.retryNow();
  }

  #onFailure(error: unknown): void {
    const now = this.#components.clock.monotonic();
    const reason = error instanceof Error ? error.message : String(error);
    if (isUnreachable(error)) {
      this.#change({ kind: "failed", now, reason, chance: this.#components.random() });
      return;
    }
    this.loadError.value = reason;
    this.#retryAfterMs = error instanceof MeshError ? (error.details.retryAfterMs ?? 0) : 0;
    this.#change({ kind: "answered", now });
  }

  #nextDelayMs(tookMs: number): number {
    const { phase, retryAt } = this.connection.value;
    if (phase === "lost" && retryAt !== null)
      return Math.max(0, retryAt - this.#components.clock.monotonic());
    const nodeCount = this.nodes.value?.value.length ?? 0;
    const restMs = tookMs * REST_FACTOR;
    const pollMs = nodeCount > LARGE_MESH ? nodeCount * REFRESH_PER_NODE_MS : REFRESH_MS;
    // In a large mesh, events may follow each other for minutes.
    const soonMs = nodeCount > LARGE_MESH ? Math.max(REFRESH_MS, restMs) : EVENT_DEBOUNCE_MS;
    const usualMs = this.#refreshAgain ? soonMs : Math.max(pollMs, restMs);
    return Math.max(usualMs, this.#retryAfterMs);
  }

  #change(change: ConnectionChange): void {
    this.connection.value = nextConnection(this.connection.value, change);
  }
}

const PAGE_SIZE = 500;
/** Ten times the largest planned mesh. Stops a peer that returns pages forever. */
const MAX_PAGES = 20;

/**
 * Fetches all pages of nodes. A node that moves between pages is returned only once.
 *
 * @throws MeshError from the client
 */
async function fetchNodes(client: CoreClient, timeoutMs: number): Promise<readonly NodeView[]> {
  const nodes = new Map<string, NodeView>();
  let cursor: string | null = null;
  for (let page = 0; page < MAX_PAGES; page++) {
    const query = { limit: PAGE_SIZE, ...(cursor === null ? {} : { cursor }) };
    const answer: NodePage = await client.call(listNodes, query, { timeoutMs });
    for (const node of answer.items) nodes.set(node.id, node);
    cursor = answer.nextCursor;
    if (cursor === null) break;
  }
  return [...nodes.values()];
}
