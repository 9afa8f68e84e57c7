import {
  defineManifest,
  eventSchema,
  eventText,
  eventTypesOf,
  localEvent,
  type MeshEvent,
  meshEvent,
} from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import * as z from "zod";
import type { EventInput } from "./event-bus.ts";
import { decodeEvents, encodeEvents, MAX_EVENTS } from "./event-codec.ts";
import { EventLog } from "./event-log.ts";
import { Events } from "./events.ts";
import { simulatedMesh } from "./testing/simulated-mesh.ts";

const text = () => eventText.info("happened");
const manifest = defineManifest({
  name: "sample",
  events: {
    "cluster.node.removed": meshEvent({ name: z.string() }, text),
    "cluster.node.started": meshEvent({ name: z.string(), version: z.string(), bootEpoch: z.int() }, text),
    "cluster.node.stopping": meshEvent({ reason: z.string() }, text),
    "sample.step.done": { ...meshEvent({}, text), isBatched: true },
    "cluster.node.alive": localEvent({ previous: z.string() }, text),
    "cluster.node.failed": localEvent({ previous: z.string() }, text),
    "cluster.node.left": localEvent({ previous: z.string() }, text),
    "mesh.partition.healed": localEvent({ durationMs: z.number() }, text),
  },
});
const eventTypes = eventTypesOf([manifest]);

const ids = ["peer-aaaa", "peer-bbbb", "peer-cccc"];

async function make({ connected = true } = {}) {
  const mesh = await simulatedMesh(ids);
  if (connected) await mesh.connectAll();
  const peers = [];
  for (const peer of mesh.peers) {
    const log = new EventLog(peer, {
      file: ":memory:",
      maxEvents: 5_000,
      maxAgeMs: 1e12,
      minEvents: 0,
      maxBytes: 2 ** 24,
    });
    const hasAudience = () => peer.network.status().connections.length > 0;
    const events = new Events({ ...peer, log, hasAudience }, { self: peer.id, manifests: [manifest] });
    await log.start();
    await events.start();
    const types = () =>
      log
        .after(0, {}, 500)
        .map(({ event }) => event.type)
        .toReversed();
    peers.push({ ...peer, log, events, bus: events.of(manifest), types });
  }
  const [one, two, three] = peers as [(typeof peers)[0], (typeof peers)[0], (typeof peers)[0]];
  return { ...mesh, one, two, three };
}

const removed = { node: "peer-zzzz", data: { name: "pi" } };

/** Emits an event, and returns it as the peer logged it. */
function emitRemoved(
  { bus, log }: Awaited<ReturnType<typeof make>>["one"],
  input: EventInput<{ name: string }>,
): MeshEvent {
  bus.emit("cluster.node.removed", input);
  return eventSchema.parse(log.after(log.latestSequence - 1, {}, 1)[0]?.event);
}

describe("Events", () => {
  it("gossips batched events that are 100 ms apart in one message", async () => {
    const { one, two, clock } = await make();
    const publish = vi.spyOn(one.gossip, "publish");
    for (let count = 0; count < 2; count++) {
      one.bus.emit("sample.step.done", { node: one.id, data: {} });
      await clock.advance(100);
    }
    expect(two.types()).toHaveLength(2);
    expect(publish).toHaveBeenCalledTimes(1);
  });

  it("calls a subscriber with the events of its type from any peer, until it unsubscribes", async () => {
    const { one, two, clock } = await make();
    const names: string[] = [];
    const unsubscribe = two.bus.subscribe("cluster.node.removed", ({ data }) => void names.push(data.name));
    one.bus.emit("cluster.node.stopping", { node: "peer-aaaa", data: { reason: "SIGTERM" } });
    one.bus.emit("cluster.node.removed", removed);
    await clock.advance(1_000);
    unsubscribe();
    one.bus.emit("cluster.node.removed", removed);
    await clock.advance(1_000);
    expect(names).toEqual(["pi"]);
  });

  it("delivers an event to every peer's log within 250 ms", async () => {
    const { clock, one, two, three } = await make();
    const event = emitRemoved(one, { ...removed, correlationId: "request-7" });
    await clock.advance(250);
    expect(event).toMatchObject({ source: "peer-aaaa", node: "peer-zzzz", correlationId: "request-7" });
    for (const { log } of [one, two, three])
      expect((await log.query({}, { limit: 10 })).items).toEqual([event]);
  });

  it("does not broadcast local events", async () => {
    const { clock, one, two } = await make();
    one.bus.emit("cluster.node.left", { node: "peer-bbbb", data: { previous: "alive" } });
    await clock.advance(1_000);
    expect(one.types()).toEqual(["cluster.node.left"]);
    expect(two.types()).toEqual([]);
  });

  it("batches simultaneous events into one message", async () => {
    const { clock, one, two } = await make();
    for (let count = 0; count < 150; count++) one.bus.emit("cluster.node.removed", removed);
    await clock.advance(250);
    expect(one.gossip.published).toHaveLength(1);
    expect(two.types()).toHaveLength(150);
    expect(two.log.after(0, {}, 200).map(({ event }) => event.id)).toEqual(
      one.log.after(0, {}, 200).map(({ event }) => event.id),
    );
  });

  it("holds events until the first connection, so that others learn of its start", async () => {
    const { clock, connectAll, one, two } = await make({ connected: false });
    one.bus.emit("cluster.node.started", {
      node: "peer-aaaa",
      data: { name: "a", version: "1", bootEpoch: 1 },
    });
    await clock.advance(10_000);
    await connectAll();
    await clock.advance(2_000);
    expect(two.types()).toEqual(["cluster.node.started"]);
  });

  it("holds events back for the first connection only until a timeout", async () => {
    const { clock, connectAll, one, two } = await make({ connected: false });
    one.bus.emit("cluster.node.removed", removed);
    await clock.advance(70_000);
    expect(one.gossip.published).toHaveLength(1);
    await connectAll();
    one.bus.emit("cluster.node.removed", removed);
    await clock.advance(100);
    expect(two.types()).toHaveLength(1);
  });

  it("sends queued events on flush and on stop", async () => {
    const { clock, one, two } = await make();
    one.bus.emit("cluster.node.removed", removed);
    await one.events.flush();
    expect(one.gossip.published).toHaveLength(1);
    one.bus.emit("cluster.node.stopping", { node: "peer-aaaa", data: { reason: "SIGTERM" } });
    await one.events.stop();
    await clock.advance(100);
    expect(two.types()).toEqual(["cluster.node.stopping", "cluster.node.removed"]);
  });

  it("drops the oldest events and warns when the broadcast queue overflows", async () => {
    const { clock, one, two } = await make();
    for (let count = 0; count < 1_500; count++) one.bus.emit("cluster.node.removed", removed);
    await clock.advance(1_000);
    expect(one.messages).toEqual(["The event broadcast queue is full; dropped the oldest event"]);
    expect(two.log.latestSequence).toBe(1_000);
    expect(one.log.latestSequence).toBe(1_500);
  });

  it("skips forged and malformed events with one warning, and keeps valid ones", async () => {
    const { clock, one, two } = await make();
    const good = emitRemoved(one, removed);
    await clock.advance(100);
    const forged = { ...good, id: good.id.replace(/.$/, "0"), source: "peer-cccc" };
    const newer = {
      ...good,
      id: good.id.replace(/.$/, "1"),
      type: "kubernetes.pod.evicted",
      data: { pod: "x" },
    };
    await one.gossip.publish("events", Buffer.from("not json"));
    await one.gossip.publish("events", new Uint8Array(250_000));
    for (const payload of encodeEvents([forged, newer])) await one.gossip.publish("events", payload);
    await clock.advance(1_000);
    expect(two.types()).toEqual(["kubernetes.pod.evicted", "cluster.node.removed"]);
    expect(two.messages).toEqual(["Skipped invalid events from a peer"]);
  });

  it("logs an event only once if it arrives twice", async () => {
    const { clock, one, two } = await make();
    const event = emitRemoved(one, removed);
    for (const payload of encodeEvents([event])) await one.gossip.publish("events", payload);
    await clock.advance(1_000);
    expect(two.types()).toHaveLength(1);
  });
});

describe("decodeEvents", () => {
  const event: MeshEvent = {
    id: "01ARZ3NDEKTSV4RRFFQ69G5FAV",
    type: "hardware.temperature.high",
    timestamp: "2026-11-21T06:00:00.000Z",
    source: "peer-aaaa",
    node: "peer-aaaa",
    correlationId: "c",
    data: { celsius: 81 },
  };
  const decode = (...events: unknown[]) =>
    decodeEvents(Buffer.from(JSON.stringify({ version: 1, events })), "peer-aaaa", eventTypes);

  it.each([
    ["a forged source", { ...event, source: "peer-bbbb" }, "source is not the peer"],
    [
      "invalid data",
      { ...event, data: { celsius: "hot" } },
      "does not match the schema of hardware.temperature.high",
    ],
    ["too much data", { ...event, type: "x.y", data: { text: "x".repeat(9_000) } }, "too large"],
    ["an invalid id", { ...event, id: "1" }, "an event does not match the schema"],
    ["no content", null, "an event does not match the schema"],
  ])("rejects only the event with %s", (_what, wrong, reason) => {
    const { events, refused } = decode(event, wrong);
    expect(events).toEqual([{ event }]);
    expect(refused).toEqual([expect.stringContaining(reason)]);
  });

  it.each([
    ["cluster.node.alive", { previous: "dead", bootEpoch: 2, incarnation: 1 }],
    ["cluster.node.failed", { previous: "suspect", reason: "no answer" }],
    ["mesh.partition.healed", { durationMs: 70_000 }],
  ] as const)("rejects the local event %s", (type, data) => {
    expect(manifest.events[type].data.safeParse(data).success).toBe(true);
    expect(decode({ ...event, type, data })).toEqual({
      events: [],
      refused: [`events of type ${type} are local and must not be broadcast`],
    });
  });

  it("keeps extra fields that a newer peer added to a known type", () => {
    const more = { ...event, data: { celsius: 81, fanSpeed: 3 } };
    expect(decode(more).events).toEqual([{ event: more }]);
  });

  it("rejects a message with too many events", () => {
    expect(decode(...Array.from({ length: MAX_EVENTS + 1 }, () => event)).events).toEqual([]);
  });
});

describe("encodeEvents", () => {
  it("splits events into messages by count and size", () => {
    const event = (size: number): MeshEvent => ({
      id: "01ARZ3NDEKTSV4RRFFQ69G5FAV",
      type: "x.y",
      timestamp: "2026-11-21T06:00:00.000Z",
      source: "peer-aaaa",
      node: "peer-aaaa",
      correlationId: "c",
      data: { text: "x".repeat(size) },
    });
    const counts = (events: MeshEvent[]) =>
      encodeEvents(events).map((payload) => decodeEvents(payload, "peer-aaaa", eventTypes).events.length);
    expect(counts([])).toEqual([]);
    expect(counts(Array.from({ length: 450 }, () => event(10)))).toEqual([200, 200, 50]);
    expect(counts(Array.from({ length: 20 }, () => event(7_000)))).toEqual([9, 9, 2]);
  });
});
