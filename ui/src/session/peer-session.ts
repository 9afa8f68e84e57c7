import type { Client, EventStream, StreamStatus } from "@pi-controller/client";
import { getMesh, listNodes } from "@pi-controller/nodes/contract";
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
  readonly client: Client;
  readonly clock: PageClock;
  readonly visibility: Visibility;
  readonly random: () => number;
}

/** What the user may see of the mesh: the rest is not asked for. */
export interface SessionAccess {
  readonly mesh: boolean;
  readonly nodes: boolean;
  readonly events: boolean;
}

/** Something the peer told, with this page's monotonic time when it did. */
interface Received<Value> {
  readonly value: Value;
  readonly receivedAt: number;
}

const REFRESH_MS = 2000;
/** Several events about one change come close together: one refresh for all of them. */
const EVENT_DEBOUNCE_MS = 150;
const REQUEST_TIMEOUT_MS = 5000;
/** A peer with much to tell is asked at most for a fifth of the time. */
const REST_FACTOR = 4;
const TICK_MS = 1000;

/**
 * What this page knows of the mesh through one peer, kept fresh: it polls while somebody looks, refreshes at
 * once when an event tells of a change, and comes back by itself when the peer was gone. Pages read the
 * signals; what was known stays there while the peer is gone.
 */
export class PeerSession {
  readonly client: Client;
  readonly connection = signal(initialConnection);
  readonly nodes = signal<Received<readonly NodeView[]> | null>(null);
  readonly mesh = signal<Received<MeshView> | null>(null);
  readonly feed = signal(emptyFeed);
  readonly stream = signal<StreamStatus>({ state: "connecting", attempt: 1 });
  /** What the peer answered instead of what it was asked for; null while all is well. */
  readonly loadError = signal<string | null>(null);
  /** Monotonic time in ms, to the second: what shows an age depends on it. */
  readonly now = signal(0);
  /** Grows with every refresh that succeeded, for pages that fetch more than this. */
  readonly refreshes = signal(0);
  /** Grows when events were missed, so that a page that shows the log reads it anew. */
  readonly gaps = signal(0);
  /** Display names, or else names, by node id. */
  readonly names = computed(
    () => new Map((this.nodes.value?.value ?? []).map((node) => [node.id, shownName(node)])),
  );
  readonly lost = computed(() => this.connection.value.phase === "lost");
  /** The peer's wall clock, by which all that it reports is dated. */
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
  /** How long the peer wants to be left alone, in ms, as it is asked too much. */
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

  /** Starts to ask the peer and to follow its events. */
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

  /** Monotonic time in ms, to the moment: for when something was heard. */
  monotonic(): number {
    return this.#components.clock.monotonic();
  }

  /** The browser's wall clock, in ms since 1970: for what is not dated by a peer. */
  wallClock(): number {
    return this.#components.clock.now();
  }

  /** Asks the peer now, whatever it was waiting for. */
  refreshNow(): void {
    this.#stream?.retryNow();
    this.#schedule(0);
  }

  /** Takes over what the answer to a write has told, so that it shows without waiting for a refresh. */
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
    // A link that breaks, or is back, tells sooner than the next poll whether the peer is there.
    const broke = before === "live" && status.state === "waiting";
    const returned = status.state === "live" && this.lost.value;
    if (broke || returned) this.#schedule(0);
  }

  /** Refreshes after `delayMs`, or sooner when that is already planned. */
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
        // Whether the peer is there at all, anybody may ask.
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
    const usualMs = this.#refreshAgain ? EVENT_DEBOUNCE_MS : Math.max(REFRESH_MS, tookMs * REST_FACTOR);
    return Math.max(usualMs, this.#retryAfterMs);
  }

  #change(change: ConnectionChange): void {
    this.connection.value = nextConnection(this.connection.value, change);
  }
}

const PAGE_SIZE = 500;
/** Ten times the largest mesh that is planned for: a peer that never ends its pages cannot hold us up. */
const MAX_PAGES = 20;

/**
 * All nodes, page after page. One that moved between pages while they were read is there once.
 *
 * @throws MeshError as the client does
 */
async function fetchNodes(client: Client, timeoutMs: number): Promise<readonly NodeView[]> {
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
