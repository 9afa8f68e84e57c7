import type { CallOptions, Client } from "@pi-controller/client";
import { MeshError, type MeshEvent, type NodeView } from "@pi-controller/schema";
import { createContext } from "preact";
import { useEffect, useState } from "preact/hooks";
import { ageOf } from "../connection/peer-clock.ts";
import { useIdentity, useProvided } from "../context.ts";
import { newestEvent } from "../events/event-feed.ts";
import type { PeerSession } from "./peer-session.ts";

export const SessionContext = createContext<PeerSession | null>(null);

export function useSession(): PeerSession {
  return useProvided(SessionContext, "the session's context");
}

/** How long ago a moment of the peer's clock was, in ms by now; null when it never was or nobody knows. */
export function useAge(timestamp: string | null): number | null {
  const session = useSession();
  const fromHeaders = useIdentity().peerClock.value;
  const clock = session.peerClock.value ?? fromHeaders;
  return clock === null ? null : ageOf(timestamp, clock, session.now.value);
}

/** How long ago the peer heard the metrics of a node, in ms by now; null when it never did. */
export function useMetricsAge(node: NodeView): number | null {
  const session = useSession();
  const receivedAt = session.nodes.value?.receivedAt;
  const { ageMs } = node.metrics;
  return ageMs === null || receivedAt === undefined
    ? null
    : ageMs + Math.max(0, session.now.value - receivedAt);
}

/** The nodes of the mesh as they were heard last; none before that, and for a user who may not see them. */
export function useNodes(): readonly NodeView[] {
  return useSession().nodes.value?.value ?? [];
}

/** What the peer that answers is called. */
export function usePeerName(): string {
  const { mesh } = useSession();
  const status = useIdentity().status.value;
  return mesh.value?.value.name ?? status?.nodeName ?? window.location.host;
}

/** The display name of the peer that answers, or else its name. */
export function usePeerDisplayName(): string {
  const name = usePeerName();
  return useNodes().find(({ self }) => self)?.displayName ?? name;
}

/** Finds the display name, or else the name, of a node by its id; an id that nobody in the list has is shortened. */
export function useNameOf(): (id: string) => string {
  const names = useSession().names.value;
  return (id) => names.get(id) ?? shortId(id);
}

/** Puts a node's display name in place of the `nodeName` that the API reports. */
export function useDisplayNames(): <
  Item extends { readonly node: string | null; readonly nodeName: string | null },
>(
  item: Item,
) => Item {
  const names = useSession().names.value;
  return (item) => ({ ...item, nodeName: names.get(item.node ?? "") ?? item.nodeName });
}

/** An id short enough to stand in a line: peer ids begin alike and differ at the end. */
export function shortId(id: string): string {
  return id.length <= 14 ? id : `…${id.slice(-8)}`;
}

/** Something that a page asked the peer for. */
export interface Loaded<Value> {
  /** What came last; null before the first answer. */
  readonly value: Value | null;
  readonly error: MeshError | null;
  readonly reload: () => void;
  /** Takes over what the answer to a write has told. */
  readonly replace: (value: Value) => void;
}

/**
 * Asks the peer for something when the page opens, when one of `dependencies` changes, and when the peer is back
 * after it was gone. What was known stays while it is asked again.
 */
export function useLoaded<Value>(
  load: (client: Client, call: CallOptions) => Promise<Value>,
  dependencies: readonly unknown[] = [],
): Loaded<Value> {
  const session = useSession();
  const [value, setValue] = useState<Value | null>(null);
  const [error, setError] = useState<MeshError | null>(null);
  const [round, setRound] = useState(0);
  const { reconnects } = session.connection.value;
  useEffect(() => {
    const cancelled = new AbortController();
    const read = async () => {
      try {
        const answer = await load(session.client, { signal: cancelled.signal });
        if (cancelled.signal.aborted) return;
        setValue(answer);
        setError(null);
      } catch (caught) {
        if (!(caught instanceof MeshError)) throw caught;
        if (caught.code !== "CANCELLED") setError(caught);
      }
    };
    void read();
    return () => cancelled.abort();
  }, [session, round, reconnects, ...dependencies]);
  return { value, error, reload: () => setRound(round + 1), replace: setValue };
}

/**
 * A dependency for `useLoaded` that changes with each live event that matches, and at every so many refreshes of the
 * session: not all that happens is an event, and events may be missed.
 */
export function useChanges(matches: (event: MeshEvent) => boolean, everyRefreshes: number): string {
  const { feed, refreshes } = useSession();
  return `${newestEvent(feed.value, matches)} ${Math.floor(refreshes.value / everyRefreshes)}`;
}

/** Older entries are loaded up to so many; a log is for looking back, not for browsing a year. */
const MAX_ENTRIES = 2000;

interface LogPage {
  readonly items: readonly unknown[];
  readonly nextCursor: string | null;
}

interface PagesOptions {
  /** What was read is dropped when one of these changes. */
  readonly dropOn: readonly unknown[];
  /** The newest page is read again when one of these changes. */
  readonly readOn: readonly unknown[];
  /** For how long they must have stayed the same first. */
  readonly settleMs?: number;
}

/** A log that is read newest first, page after page; `value` has all that was read so far as one page. */
export function usePages<Page extends LogPage>(
  load: (client: Client, cursor: string | null, call: CallOptions) => Promise<Page>,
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
        // Older ones that come after the filter has changed belong to nothing any more.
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
  const cursor = value?.nextCursor ?? null;
  return {
    value,
    error,
    reload: () => setRound(round + 1),
    /** There are older ones. */
    more: cursor !== null && (value?.items.length ?? 0) < MAX_ENTRIES,
    loadMore: () => void read(cursor, {}),
  };
}
