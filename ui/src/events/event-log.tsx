import { listEvents } from "@pi-controller/nodes/contract";
import type { MeshEvent, Severity } from "@pi-controller/schema";
import { useEffect, useMemo } from "preact/hooks";
import { Icon, type IconLook } from "../components/icon.tsx";
import { TimeOfDay } from "../components/time.tsx";
import { formatTime } from "../format/time.ts";
import { filledIn } from "../forms/filled-in.ts";
import { nodePath } from "../nodes/paths.ts";
import { shortId, useNameOf, usePages, useSession } from "../session/session-context.ts";
import { type FeedItem, gapNotices, itemId, mergeTimeline, newestEvent } from "./event-feed.ts";
import type { EventFilter } from "./event-filter.ts";
import { matchesEvent } from "./event-filter.ts";
import { describeEvent, subjectOf } from "./event-text.ts";

/** The time that a peer needs to fetch what it has missed. */
const CATCH_UP_MS = 15_000;

interface EventLog {
  /** Matching events and notices of gaps, newest first. */
  readonly items: readonly FeedItem[];
  readonly loading: boolean;
  readonly problem: string | null;
  /** Whether older events can be loaded. */
  readonly more: boolean;
  readonly loadMore: () => void;
}

/**
 * Matching events from the peer's log and the live stream. Reloads the log after a gap in the stream, and a while
 * after a node has returned, because the events that the peer then fetches are not streamed.
 *
 * @param pageSize the number of older events to load at a time
 */
export function useEventLog(filter: EventFilter, pageSize: number): EventLog {
  const session = useSession();
  const { type, node, cluster = "", correlation } = filter;
  const gaps = session.gaps.value;
  const { reconnects, phase } = session.connection.value;
  const { items: live } = session.feed.value;

  const asked = { limit: pageSize, ...filledIn({ type, node, cluster, correlationId: correlation }) };
  const log = usePages(
    (client, cursor, call) => client.call(listEvents, { ...asked, ...filledIn({ cursor }) }, call),
    {
      dropOn: [type, node, cluster, correlation],
      readOn: [pageSize, gaps, reconnects, phase === "connected"],
    },
  );

  const { value: page, error, more, loadMore } = log;
  const nameOf = useNameOf();
  const lastReturn = newestEvent(session.feed.value, (event) => event.type === "cluster.node.alive");
  useEffect(() => {
    // Reloading would discard the older pages that the user has asked for.
    if (lastReturn === "" || (page?.items.length ?? 0) > pageSize) return undefined;
    const timer = setTimeout(log.reload, CATCH_UP_MS);
    return () => clearTimeout(timer);
  }, [lastReturn, (page?.items.length ?? 0) > pageSize]);
  const items = useMemo(() => {
    const matching = live.filter((item) => item.kind === "notice" || matchesEvent(item.event, filter));
    const oldest = page?.nextCursor === null ? undefined : page?.items.at(-1);
    const ofNode = (page?.gaps ?? []).filter(({ source }) => node === "" || source === node);
    const notices = gapNotices(ofNode, oldest === undefined ? 0 : Date.parse(oldest.timestamp), nameOf);
    return mergeTimeline([...matching, ...notices], page?.items ?? []);
  }, [live, page, session.names.value, type, node, cluster, correlation]);
  return { items, loading: page === null && error === null, problem: error?.message ?? null, more, loadMore };
}

const icons: Readonly<Record<Severity, IconLook>> = {
  good: { name: "alive", tone: "alive" },
  info: { name: "info", tone: "muted" },
  warning: { name: "suspect", tone: "suspect" },
  bad: { name: "dead", tone: "dead" },
};

interface ListProperties {
  readonly items: readonly FeedItem[];
  /** Omits the links to nodes, for a list on that node's own page. */
  readonly ofOneNode?: boolean;
}

export function EventList({ items, ofOneNode = false }: ListProperties) {
  const now = useSession().wallClock();
  if (items.length === 0) return <p class="muted">No events yet.</p>;
  return (
    <ol class="events" aria-label="Events, newest first">
      {items.map((item) =>
        item.kind === "event" ? (
          <EventRow key={itemId(item)} event={item.event} linked={!ofOneNode} />
        ) : (
          <li key={itemId(item)} class="event event-notice">
            <time>{formatTime(item.time, now)}</time>
            <p>
              <Icon name="info" /> {item.text}
            </p>
          </li>
        ),
      )}
    </ol>
  );
}

function EventRow({ event, linked }: { readonly event: MeshEvent; readonly linked: boolean }) {
  const nameOf = useNameOf();
  const { severity, text } = describeEvent(event, nameOf);
  const subject = subjectOf(event, useSession().names.value) ?? shortId(event.node);
  const witness = event.source === event.node ? "" : `Seen by ${nameOf(event.source)}. `;
  return (
    <li class="event">
      <TimeOfDay timestamp={event.timestamp} />
      <p>
        <Icon {...icons[severity]} />{" "}
        {linked ? <a href={nodePath(event.node)}>{subject}</a> : <b>{subject}</b>} {text}
      </p>
      <code title={`${witness}Correlation ID: ${event.correlationId}`}>{event.type}</code>
    </li>
  );
}
