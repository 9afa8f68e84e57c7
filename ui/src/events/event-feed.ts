import type { StreamGap } from "@pi-controller/client";
import type { EventGap, MeshEvent } from "@pi-controller/schema";
import { compareText } from "../format/names.ts";

/** An event from the live stream, or a notice that events were missed. */
export type FeedItem =
  | { readonly kind: "event"; readonly event: MeshEvent }
  /** @property time the browser's wall clock in ms, since a notice has no timestamp from a peer */
  | { readonly kind: "notice"; readonly id: string; readonly time: number; readonly text: string };

/** The most recent items of the live stream, newest first. */
export interface EventFeed {
  readonly items: readonly FeedItem[];
  /** The number of items received, including those that have been dropped. */
  readonly arrived: number;
}

export const emptyFeed: EventFeed = { items: [], arrived: 0 };

const MAX_ITEMS = 500;

/** Adds an event to the top of the feed, unless it is a duplicate. */
export function addEvent(feed: EventFeed, event: MeshEvent): EventFeed {
  const known = feed.items.some((item) => item.kind === "event" && item.event.id === event.id);
  return known ? feed : addItem(feed, { kind: "event", event });
}

/**
 * Adds a notice that events were missed.
 *
 * @param time the browser's wall clock, in ms
 */
export function addGap(feed: EventFeed, gap: StreamGap, time: number): EventFeed {
  const text = gapTexts[gap.reason](gap);
  return addItem(feed, { kind: "notice", id: `notice-${feed.arrived}`, time, text });
}

const gapTexts: Readonly<Record<StreamGap["reason"], (gap: StreamGap) => string>> = {
  dropped: ({ count }) =>
    `${count ?? "Some"} events were skipped: they arrived faster than this page could show them.`,
  expired: () => "The connection was lost for so long that the node no longer has all events from that time.",
  "other-log": () =>
    "The node started a new event log. Events from while this page was disconnected may be missing.",
};

function addItem(feed: EventFeed, item: FeedItem): EventFeed {
  return { items: [item, ...feed.items.slice(0, MAX_ITEMS - 1)], arrived: feed.arrived + 1 };
}

/**
 * Merges live items with logged events, newest first and without duplicates. Notices are ordered by the browser's
 * clock; events by their timestamp, then by id.
 */
export function mergeTimeline(live: readonly FeedItem[], log: readonly MeshEvent[]): readonly FeedItem[] {
  const seen = new Set<string>();
  const items: FeedItem[] = [];
  for (const item of [...live, ...log.map((event): FeedItem => ({ kind: "event", event }))]) {
    const id = itemId(item);
    if (seen.has(id)) continue;
    seen.add(id);
    items.push(item);
  }
  return items.sort(
    (left, right) => itemTime(right) - itemTime(left) || compareText(itemId(right), itemId(left)),
  );
}

/**
 * Turns the gaps in a peer's log into notices, each just below the event that ends it.
 *
 * @param fromMs leaves out the gaps that are older than the events shown
 */
export function gapNotices(
  gaps: readonly EventGap[],
  fromMs: number,
  nameOf: (id: string) => string,
): FeedItem[] {
  return gaps
    .filter(({ until }) => Date.parse(until) >= fromMs)
    .map(({ count, source, until }) => ({
      kind: "notice",
      id: `gap-${source}-${until}`,
      time: Date.parse(until) - 1,
      text: `${count === 1 ? "1 event" : `${count} events`} of ${nameOf(source)} from before this time did not reach this node.`,
    }));
}

export function itemId(item: FeedItem): string {
  return item.kind === "event" ? item.event.id : item.id;
}

function itemTime(item: FeedItem): number {
  return item.kind === "event" ? Date.parse(item.event.timestamp) : item.time;
}

/** The id of the newest matching live event, or "" if there is none. Useful as a hook dependency. */
export function newestEvent(feed: EventFeed, matches: (event: MeshEvent) => boolean): string {
  const found = feed.items.find((item) => item.kind === "event" && matches(item.event));
  return found?.kind === "event" ? found.event.id : "";
}

/** Whether the event makes the node list stale. */
export function changesNodes(event: MeshEvent): boolean {
  return ["cluster.node.", "security.node.", "mesh.partition."].some((area) => event.type.startsWith(area));
}
