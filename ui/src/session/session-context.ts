import type { CallOptions } from "@pi-controller/client";
import type { CoreClient } from "@pi-controller/client/core";
import { MeshError, type MeshEvent, type NodeView } from "@pi-controller/schema";
import { createContext } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { linksTo, type OtherPeer, otherPeers } from "../connection/other-peers.ts";
import { ageOf } from "../connection/peer-clock.ts";
import { useIdentity, useProvided } from "../context.ts";
import { newestEvent } from "../events/event-feed.ts";
import type { PeerSession } from "./peer-session.ts";

export const SessionContext = createContext<PeerSession | null>(null);

export function useSession(): PeerSession {
  return useProvided(SessionContext, "the session's context");
}

/** The age of a timestamp from the peer, in ms. Null if the timestamp is null or the peer's clock is unknown. */
export function useAge(timestamp: string | null): number | null {
  const session = useSession();
  const fromHeaders = useIdentity().peerClock.value;
  const clock = session.peerClock.value ?? fromHeaders;
  return clock === null ? null : ageOf(timestamp, clock, session.now.value);
}

/** How long ago the peer received a node's metrics, in ms; null if it never has. */
export function useMetricsAge(node: NodeView): number | null {
  const session = useSession();
  const receivedAt = session.nodes.value?.receivedAt;
  const { ageMs } = node.metrics;
  return ageMs === null || receivedAt === undefined
    ? null
    : ageMs + Math.max(0, session.now.value - receivedAt);
}

/** The last known nodes. Empty before the first refresh, and for a user who may not list them. */
export function useNodes(): readonly NodeView[] {
  return useSession().nodes.value?.value ?? [];
}

/** Links to a page on other nodes. A user who may not list nodes gets those that the session status names. */
export function useOtherPeers(page: URL): readonly OtherPeer[] {
  const nodes = useNodes();
  const status = useIdentity().status.value;
  if (nodes.length > 0) return otherPeers(nodes, page);
  return linksTo(status?.nodes?.filter(({ id }) => id !== status.node) ?? [], page);
}

/** The name of the serving peer. */
export function usePeerName(): string {
  const { mesh } = useSession();
  const status = useIdentity().status.value;
  return mesh.value?.value.name ?? status?.nodeName ?? window.location.host;
}

/** The display name of the serving peer, or else its name. */
export function usePeerDisplayName(): string {
  const name = usePeerName();
  return useNodes().find(({ self }) => self)?.displayName ?? name;
}

/** Returns a function that maps a node id to its display name or name. An unknown id is shortened. */
export function useNameOf(): (id: string) => string {
  const names = useSession().names.value;
  return (id) => names.get(id) ?? shortId(id);
}

/** Returns a function that replaces an item's `nodeName` with the node's display name. */
export function useDisplayNames(): <
  Item extends { readonly node: string | null; readonly nodeName: string | null },
>(
  item: Item,
) => Item {
  const names = useSession().names.value;
  return (item) => ({ ...item, nodeName: names.get(item.node ?? "") ?? item.nodeName });
}

/** Shortens an id to its end, because all peer ids start the same way. */
export function shortId(id: string): string {
  return id.length <= 14 ? id : `…${id.slice(-8)}`;
}

/** Calls back when a node comes back, if the error says that one could not be reached. */
export function useWhenNodeIsBack(error: MeshError | null, onBack: () => void): void {
  const { aliveCount } = useSession();
  useEffect(() => {
    if (error?.code !== "UNAVAILABLE" && error?.code !== "DEADLINE_EXCEEDED") return undefined;
    let before = aliveCount.peek();
    return aliveCount.subscribe((count) => {
      if (count > before) onBack();
      before = count;
    });
  }, [error]);
}

/** The state of data requested from the peer. */
export interface Loaded<Value> {
  /** The latest response; null before the first. */
  readonly value: Value | null;
  readonly error: MeshError | null;
  readonly reload: () => void;
  /** Replaces the value, typically with the response to a write. */
  readonly replace: (value: Value) => void;
}

/**
 * Loads data on mount, when one of `dependencies` changes, after a reconnection, and when a node that it needs is back.
 * The previous value stays available while it reloads.
 */
export function useLoaded<Value>(
  load: (client: CoreClient, call: CallOptions) => Promise<Value>,
  dependencies: readonly unknown[] = [],
): Loaded<Value> {
  const session = useSession();
  const [value, setValue] = useState<Value | null>(null);
  const [error, setError] = useState<MeshError | null>(null);
  const [round, setRound] = useState(0);
  const { reconnects } = session.connection.value;
  const inFlight = useRef<AbortController | null>(null);
  useEffect(() => {
    const cancelled = new AbortController();
    inFlight.current = cancelled;
    const read = async () => {
      try {
        const answer = await load(session.client, { signal: cancelled.signal });
        if (cancelled.signal.aborted) return;
        setValue(answer);
        setError(null);
      } catch (caught) {
        if (!(caught instanceof MeshError)) throw caught;
        if (caught.code !== "CANCELLED") setError(caught);
      } finally {
        if (inFlight.current === cancelled) inFlight.current = null;
      }
    };
    void read();
    return () => cancelled.abort();
  }, [session, round, reconnects, ...dependencies]);
  const reload = () => setRound((before) => before + 1);
  useWhenNodeIsBack(error, reload);
  const replace = (next: Value) => {
    setValue(next);
    if (inFlight.current === null) return;
    // That read may have been answered before the write, and would bring the old value back.
    inFlight.current.abort();
    reload();
  };
  return { value, error, reload, replace };
}

/**
 * A dependency for `useLoaded` that changes on each matching event, and every `everyRefreshes` refreshes. Polling is
 * needed too, because some changes have no event and events can be missed.
 */
export function useChanges(matches: (event: MeshEvent) => boolean, everyRefreshes: number): string {
  const { feed, refreshes } = useSession();
  return `${newestEvent(feed.value, matches)} ${Math.floor(refreshes.value / everyRefreshes)}`;
}

/** Limits the memory used by a log that is paged back a long way. */
const MAX_ENTRIES = 2000;

interface LogPage {
  readonly items: readonly unknown[];
  readonly nextCursor: string | null;
}

interface PagesOptions {
  /** The loaded pages are discarded when one of these changes. */
  readonly dropOn: readonly unknown[];
  /** The newest page is read again when one of these changes. */
  readonly readOn: readonly unknown[];
  /** The debounce delay before loading. */
  readonly settleMs?: number;
}

/** Loads a log page by page, newest first. `value` holds all entries loaded so far as one page. */
export function usePages<Page extends LogPage>(
  load: (client: CoreClient, cursor: string | null, call: CallOptions) => Promise<Page>,
  { dropOn, readOn, settleMs }: PagesOptions,
) {
  const session = useSession();
  const [value, setValue] = useState<Page | null>(null);
  const [error, setError] = useState<MeshError | null>(null);
  const [round, setRound] = useState(0);
  const read = async (cursor: string | null, call: CallOptions) => {
    try {
      const answer = await load(session.client, cursor, call);
      setError(null);
      setValue((before) => {
        if (cursor === null) return answer;
        // Ignores a page that arrives after the filter has changed.
        if (before?.nextCursor !== cursor) return before;
        return { ...answer, items: [...before.items, ...answer.items].slice(0, MAX_ENTRIES) };
      });
    } catch (caught) {
      if (!(caught instanceof MeshError)) throw caught;
      if (caught.code !== "CANCELLED") setError(caught);
    }
  };
  useEffect(() => setValue(null), dropOn);
  useEffect(() => {
    const cancelled = new AbortController();
    const begin = () => void read(null, { signal: cancelled.signal });
    const timer = settleMs === undefined ? begin() : setTimeout(begin, settleMs);
    return () => {
      clearTimeout(timer);
      cancelled.abort();
    };
  }, [session, round, ...dropOn, ...readOn]);
  const reload = () => setRound((before) => before + 1);
  useWhenNodeIsBack(error, reload);
  const cursor = value?.nextCursor ?? null;
  return {
    value,
    error,
    reload,
    /** Whether older entries can be loaded. */
    more: cursor !== null && (value?.items.length ?? 0) < MAX_ENTRIES,
    loadMore: () => void read(cursor, {}),
  };
}
