import { type Client, createClient } from "@pi-controller/client";
import { MeshError, parseJson, type SessionStatus } from "@pi-controller/schema";
import { listViews, type View } from "@pi-controller/views/contract";
import { signal } from "@preact/signals";
import type { OtherPeer } from "../../connection/other-peers.ts";
import { type PeerClock, peerTime } from "../../connection/peer-clock.ts";
import { withPasses } from "../../offline/browser-storage.ts";
import { Failover } from "../../offline/failover.ts";
import { loginOf, snapshotSchema } from "../../offline/snapshot.ts";
import { ownUrl } from "../../route/location.ts";
import { TABLET_STORAGE } from "../../start/device-access.ts";
import { withStorage } from "../../start/storage.ts";
import { browserClock, tabVisibility } from "../../time/page-clock.ts";
import { newKeyPair, type TabletKey, tabletKey } from "./key.ts";
import { upkeep } from "./upkeep.ts";
import { keepScreenOn } from "./wake-lock.ts";

export const CHECK_MS = 3_000;
const SOON = { timeoutMs: 4_000 };
const UPKEEP_MS = 60_000;

/** @returns undefined if the browser cannot store a key */
export async function openTablet(): Promise<Tablet | undefined> {
  const read = () => withPasses<CryptoKeyPair | undefined>((store) => store.get(TABLET_STORAGE));
  if ((await read()) === undefined) {
    const created = await newKeyPair();
    // Unlike `put`, this cannot replace a key that merely failed to be read.
    await withPasses((store) => store.add(created, TABLET_STORAGE));
  }
  const stored = await read();
  return stored && new Tablet(await tabletKey(stored));
}

/** For requests that are repeated anyway. */
function unlessFailed<Value>(request: Promise<Value>): Promise<Value | undefined> {
  return request.catch((error: unknown) => {
    if (error instanceof MeshError) return undefined;
    throw error;
  });
}

/** Keeps a wall tablet connected to any node. It never gives up, and no refusal makes it discard its key. */
export class Tablet {
  readonly key: TabletKey;
  /** Null unless the tablet is paired. */
  readonly failover = signal<Failover | null>(null);
  readonly view = signal<View | null>(null);
  /** The latest answer from the page's own address; undefined while there is none. */
  readonly status = signal<SessionStatus | undefined>(undefined);
  #nodesText = "";
  #stopFailover: (() => void) | undefined;
  #viewDueAt = 0;
  #upkeepDueAt = 0;
  #clock: PeerClock | undefined;

  constructor(key: TabletKey) {
    this.key = key;
  }

  /** It runs for as long as the page does. */
  start(): void {
    const stored = parseJson(withStorage((storage) => storage.getItem(TABLET_STORAGE)) ?? "");
    this.#use(snapshotSchema.shape.others.safeParse(stored).data ?? []);
    const repeat = (): void => void this.#check().finally(() => setTimeout(repeat, CHECK_MS));
    repeat();
    const retryLock = keepScreenOn(document, async () => navigator.wakeLock?.request("screen"));
    setInterval(retryLock, UPKEEP_MS);
    // Protects the key from eviction. Chromium refuses until the page is installed or much used, so each start asks again.
    void navigator.storage?.persist?.();
  }

  /** Without the node's id, it sends no credential. It never sends the cookie of a user who has logged in here. */
  connect(url: string, node?: string): Client {
    return createClient({
      baseUrl: url,
      ...(node !== undefined && { credentials: { bearer: () => this.key.tokenFor(node) } }),
      fetch: async (input, init) => {
        const response = await fetch(input, { ...init, credentials: "omit" });
        const reportedMs = Date.parse(response.headers.get("date") ?? "");
        if (!Number.isNaN(reportedMs)) this.#clock = { reportedMs, receivedAt: browserClock.monotonic() };
        return response;
      },
    });
  }

  /** The time in ms since 1970. Only the page's own node shows its clock, so until that has answered, it is the browser's. */
  readonly now = (): number =>
    this.#clock === undefined ? browserClock.now() : peerTime(this.#clock, browserClock.monotonic());

  async #check(): Promise<void> {
    if (!tabVisibility.visible()) return;
    const ask = (node?: string) => unlessFailed(this.connect(ownUrl, node).session.status(SOON));
    const before = this.status.peek()?.node;
    const first = await ask(before);
    // The node is back, or another one has taken over its address.
    const isNew = first !== undefined && first.node !== before;
    const status = isNew ? await ask(first.node) : first;
    if (status?.principal) {
      const { home, others } = loginOf(status, status.principal, new URL(window.location.href));
      this.#use([{ ...home, url: ownUrl }, ...others.toSorted((one, other) => (one.id < other.id ? -1 : 1))]);
    } else if (status?.state === "member" && this.failover.peek()?.hasFailed.peek() === true) this.#use([]);
    this.status.value = status;
    if (!isNew && browserClock.monotonic() < this.#upkeepDueAt) return;
    this.#upkeepDueAt = browserClock.monotonic() + UPKEEP_MS;
    void upkeep();
  }

  /** @param nodes empty if the tablet is not paired */
  #use(nodes: readonly OtherPeer[]): void {
    const text = JSON.stringify(nodes);
    if (text === this.#nodesText) return;
    this.#nodesText = text;
    this.#stopFailover?.();
    const isPaired = nodes.length > 0;
    withStorage((storage) =>
      isPaired ? storage.setItem(TABLET_STORAGE, text) : storage.removeItem(TABLET_STORAGE),
    );
    const components = {
      connect: ({ id, url }: OtherPeer) => this.connect(url, id),
      filter: { includeNodes: true } as const,
      clock: browserClock,
      visibility: tabVisibility,
      onDevices: () => void this.#readView(),
      onSessionEnded: () => {},
    };
    this.failover.value = isPaired ? new Failover(components, nodes) : null;
    this.#stopFailover = this.failover.peek()?.start();
  }

  async #readView(): Promise<void> {
    const client = this.failover.peek()?.link.peek()?.client;
    if (client === undefined || browserClock.monotonic() < this.#viewDueAt) return;
    this.#viewDueAt = browserClock.monotonic() + CHECK_MS;
    const view = (await unlessFailed(client.call(listViews, {}, SOON)))?.items[0];
    if (view !== undefined) this.view.value = view;
  }
}
