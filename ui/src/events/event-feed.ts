import type { StreamGap } from "@pi-controller/client";
import { eventTypes, type MeshEvent } from "@pi-controller/schema";
import { compareText } from "../format/names.ts";

/** What came over the live stream, or what is known to have been missed. */
export type FeedItem =
  | { readonly kind: "event"; readonly event: MeshEvent }
  /** @property time wall clock of this page, in ms: a notice has no other */
  | { readonly kind: "notice"; readonly id: string; readonly time: number; readonly text: string };

/** The live stream as this page remembers it: bounded, newest first. */
export interface EventFeed {
  readonly items: readonly FeedItem[];
  /** How many items ever came, also those that are forgotten. */
  readonly arrived: number;
}

export const emptyFeed: EventFeed = { items: [], arrived: 0 };

const MAX_ITEMS = 500;

/** The feed with an event on top, unless it has that already. */
export function addEvent(feed: EventFeed, event: MeshEvent): EventFeed {
  const known = feed.items.some((item) => item.kind === "event" && item.event.id === event.id);
  return known ? feed : addItem(feed, { kind: "event", event });
}

/**
 * The feed with a notice in the place where events are missing.
 *
 * @param time wall clock of this page, in ms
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
 * Live items and events from the log as one list, newest first, each event once. A notice stands where it
 * came by this page's clock; events by the time they tell, then by id.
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

/** What tells this item from all others. */
export function itemId(item: FeedItem): string {
  return item.kind === "event" ? item.event.id : item.id;
}

function itemTime(item: FeedItem): number {
  return item.kind === "event" ? Date.parse(item.event.timestamp) : item.time;
}

/** Id of the newest live event that matches; empty when none came. It changes when another one comes. */
export function newestEvent(feed: EventFeed, matches: (event: MeshEvent) => boolean): string {
  const found = feed.items.find((item) => item.kind === "event" && matches(item.event));
  return found?.kind === "event" ? found.event.id : "";
}

/** Which events are shown. Empty means all. */
export interface EventFilter {
  /** A type, or `cluster.node.*` for all that start so. */
  readonly type: string;
  /** Id of the node that they are about. */
  readonly node: string;
  /** Of the request that they came of. */
  readonly correlation: string;
}

/** Does the event match? The same rule as the API's, so that live events and the log agree. */
export function matchesEvent(event: MeshEvent, filter: EventFilter): boolean {
  if (filter.node !== "" && event.node !== filter.node) return false;
  if (filter.correlation !== "" && event.correlationId !== filter.correlation) return false;
  if (filter.type === "") return true;
  return filter.type.endsWith(".*")
    ? event.type.startsWith(filter.type.slice(0, -1))
    : event.type === filter.type;
}

/** What there is to choose from: each area as a whole, then its types. */
export function eventTypeChoices(): readonly string[] {
  const types = Object.keys(eventTypes);
  const areas = [...new Set(types.map((type) => `${type.split(".").slice(0, -1).join(".")}.*`))];
  return areas.flatMap((area) => [area, ...types.filter((type) => type.startsWith(area.slice(0, -1)))]);
}

/** Does the event tell that the list of nodes is out of date? */
export function changesNodes(event: MeshEvent): boolean {
  return ["cluster.node.", "security.node.", "mesh.partition."].some((area) => event.type.startsWith(area));
}
