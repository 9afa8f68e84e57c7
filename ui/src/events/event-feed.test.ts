import { describe, expect, it } from "vitest";
import { eventOf } from "../testing/samples.ts";
import { addEvent, addGap, emptyFeed, gapNotices, itemId, mergeTimeline, newestEvent } from "./event-feed.ts";
import { matchesEvent } from "./event-filter.ts";
import { eventTypeChoices } from "./event-text.ts";

const start = Date.UTC(2026, 10, 21);
const numbered = (number: number) =>
  eventOf({
    id: `01KAJ0000000000000000${String(number).padStart(5, "0")}`,
    timestamp: new Date(start + number * 1000).toISOString(),
  });
const ids = (items: Parameters<typeof mergeTimeline>[0]) => items.map(itemId);

describe("gapNotices", () => {
  const gap = { source: "a", count: 7, since: null, until: "2026-11-21T06:00:00.000Z" };
  const untilMs = Date.parse(gap.until);

  it("puts a notice that names the node just below the event that ends the gap", () => {
    expect(gapNotices([gap], 0, () => "kitchen")).toMatchObject([
      { time: untilMs - 1, text: "7 events of kitchen from before this time did not reach this node." },
    ]);
  });

  it("leaves out a gap that is older than the events shown", () => {
    expect(gapNotices([gap], untilMs + 1, () => "kitchen")).toEqual([]);
  });
});

describe("the feed", () => {
  it("puts the newest event first and ignores duplicates", () => {
    const feed = [1, 2, 2].reduce((state, number) => addEvent(state, numbered(number)), emptyFeed);
    expect(ids(feed.items)).toEqual([numbered(2).id, numbered(1).id]);
    expect(feed.arrived).toBe(2);
  });

  it("stays bounded, and keeps counting", () => {
    let feed = emptyFeed;
    for (let number = 0; number < 700; number++) feed = addEvent(feed, numbered(number));
    expect(feed.items).toHaveLength(500);
    expect(feed.arrived).toBe(700);
  });

  it("says how many events the server left out", () => {
    const feed = addGap(emptyFeed, { reason: "dropped", count: 7 }, 42);
    expect(feed.items[0]).toMatchObject({
      kind: "notice",
      time: 42,
      text: expect.stringContaining("7 events"),
    });
  });

  it("explains why events from while it was disconnected are missing", () => {
    const feed = addGap(
      addGap(emptyFeed, { reason: "expired", count: null }, 1),
      { reason: "other-log", count: null },
      2,
    );
    expect(new Set(feed.items.map(itemId)).size).toBe(2);
  });
});

describe("mergeTimeline", () => {
  it("shows an event that is both live and in the log only once, newest first", () => {
    const live = [3, 1].map((number) => ({ kind: "event" as const, event: numbered(number) }));
    const merged = mergeTimeline(live, [numbered(2), numbered(1), numbered(0)]);
    expect(ids(merged)).toEqual([3, 2, 1, 0].map((number) => numbered(number).id));
  });

  it("leaves a notice between the events around it", () => {
    const notice = { kind: "notice", id: "n", time: start + 1500, text: "" } as const;
    const merged = mergeTimeline([{ kind: "event", event: numbered(2) }, notice], [numbered(1)]);
    expect(ids(merged)).toEqual([numbered(2).id, "n", numbered(1).id]);
  });
});

describe("newestEvent", () => {
  it("changes with each event that matches, and with no other", () => {
    const isStop = ({ type }: { type: string }) => type.startsWith("gpio.stop.");
    let feed = addEvent(emptyFeed, eventOf({ id: "1", type: "gpio.stop.set" }));
    expect(newestEvent(emptyFeed, isStop)).toBe("");
    expect(newestEvent(feed, isStop)).toBe("1");
    feed = addEvent(feed, eventOf({ id: "2" }));
    expect(newestEvent(feed, isStop)).toBe("1");
    feed = addEvent(feed, eventOf({ id: "3", type: "gpio.stop.cleared" }));
    expect(newestEvent(feed, isStop)).toBe("3");
  });
});

const event = eventOf({ type: "cluster.node.alive", node: "12D3KooWtest0001" });

describe("matchesEvent", () => {
  it.each([
    ["", "", true],
    ["cluster.node.alive", "", true],
    ["cluster.node.*", "12D3KooWtest0001", true],
    ["cluster.*", "", true],
    ["cluster.node", "", false],
    ["hardware.voltage.*", "", false],
    ["", "12D3KooWtest0002", false],
  ])("type %j and node %j: %s", (type, node, matches) => {
    expect(matchesEvent(event, { type, node, correlation: "" })).toBe(matches);
  });

  it("filters by cluster", () => {
    const filter = { type: "", node: "", correlation: "", cluster: "home" };
    expect(matchesEvent({ ...event, data: { cluster: "home" } }, filter)).toBe(true);
    expect(matchesEvent(event, filter)).toBe(false);
  });

  it("filters by request", () => {
    const all = { type: "", node: "" };
    expect(matchesEvent(event, { ...all, correlation: event.correlationId })).toBe(true);
    expect(matchesEvent(event, { ...all, correlation: "other" })).toBe(false);
  });
});

describe("eventTypeChoices", () => {
  it("offers a short list of topics in plain words", () => {
    const choices = eventTypeChoices();
    expect(choices).toContainEqual(["cluster.*", "Nodes"]);
    expect(choices).toContainEqual(["jobs.*", "Jobs"]);
    expect(choices.length).toBeLessThan(30);
  });
});
