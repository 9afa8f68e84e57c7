import { encodeJson, type Network } from "@pi-controller/mesh";
import { defineManifest, eventText, localEvent, meshEvent, type NodeId } from "@pi-controller/schema";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import * as z from "zod";
import { encodeEvents } from "../event-codec.ts";
import { defaultRetention, EventLog } from "../event-log.ts";
import { EventStamper, Events } from "../events.ts";
import { simulatedMesh } from "../testing/simulated-mesh.ts";
import { EventCatchUp } from "./event-catch-up.ts";
import { CATCH_UP_LIMITS } from "./event-exchange.ts";

const text = () => eventText.info("happened");
const manifest = defineManifest({
  name: "sample",
  events: {
    "sample.gate.opened": meshEvent({ count: z.int() }, text),
    "sample.node.seen": localEvent({}, text),
  },
});
const manifests = [manifest];
const MINUTE_MS = 60_000;

type Mesh = Awaited<ReturnType<typeof simulatedMesh>>;

/** A node whose gossip can be lost, and whose process can restart with or without its log. */
async function startNode(peer: Mesh["peers"][number], members: () => readonly NodeId[]) {
  const options = { self: peer.id, manifests };
  const requests: string[] = [];
  const returns = new Set<(peer: NodeId) => void>();
  const network: Network = Object.assign(Object.create(null) as Network, {
    self: peer.id,
    handle: peer.network.handle.bind(peer.network),
    observe: peer.network.observe.bind(peer.network),
    status: () => peer.network.status(),
    request: (...[to, method, ...rest]: Parameters<Network["request"]>) => {
      requests.push(method);
      return peer.network.request(to, method, ...rest);
    },
  });
  const openLog = async () => {
    const log = new EventLog(peer, { ...defaultRetention, file: ":memory:" });
    await log.start();
    onTestFinished(() => log.stop());
    return log;
  };
  let bootEpoch = 0;
  const boot = async (log: EventLog) => {
    const observeReturns = (listener: (peer: NodeId) => void) => {
      returns.add(listener);
      return () => void returns.delete(listener);
    };
    const catchUp = new EventCatchUp({ ...peer, network, log, members, observeReturns }, options);
    const stamper = new EventStamper({ ...peer, log }, { bootEpoch: ++bootEpoch });
    const events = new Events({ ...peer, log, stamper, onUnheard: () => catchUp.search() }, options);
    await events.start();
    await catchUp.start();
    return { log, catchUp, events };
  };
  let run = await boot(await openLog());
  let opened = 0;
  return {
    id: peer.id,
    peer,
    requests,
    get run() {
      return run;
    },
    emit(times = 1) {
      for (let count = 0; count < times; count++) {
        run.events.of(manifest).emit("sample.gate.opened", { node: peer.id, data: { count: ++opened } });
      }
    },
    async stop() {
      await run.catchUp.stop();
      await run.events.stop();
    },
    async start({ losesLog = false } = {}) {
      run = await boot(losesLog ? await openLog() : run.log);
    },
    seesReturnOf(other: NodeId) {
      for (const listener of returns) listener(other);
    },
    /** Oldest first. */
    async counts() {
      const { items } = await run.log.query({}, { limit: 5_000 });
      return items.map(({ data }) => data["count"]).toReversed();
    },
  };
}

async function make(size = 3) {
  const ids = Array.from({ length: size }, (_, index) => `peer-${String(index).padStart(4, "0")}`);
  const mesh = await simulatedMesh(ids);
  const members = [...ids];
  const nodes: Awaited<ReturnType<typeof startNode>>[] = [];
  for (const peer of mesh.peers) nodes.push(await startNode(peer, () => members));
  await mesh.connectNeighbours();
  await mesh.clock.advance(MINUTE_MS);
  for (const { requests } of nodes) requests.length = 0;
  const [a, b, c] = nodes as [(typeof nodes)[0], (typeof nodes)[0], (typeof nodes)[0]];
  const pass = (ms = MINUTE_MS) => mesh.clock.advance(ms);
  /** Runs `meanwhile` with the node off, then starts it and lets it catch up. */
  const withOff = async (node: typeof a, meanwhile: () => unknown) => {
    await node.stop();
    await meanwhile();
    await pass(1_000);
    await node.start();
    await pass();
  };
  /** Emits an event whose gossip is lost without the node noticing. */
  const emitLost = async (node: typeof a) => {
    vi.spyOn(node.peer.gossip, "publish").mockResolvedValueOnce([b.id]);
    node.emit();
    await pass(100);
  };
  return { ...mesh, members, nodes, a, b, c, pass, withOff, emitLost };
}

describe("a node that was off", () => {
  it("lists the events that it missed, and no gap", async () => {
    const { a, b, pass, withOff } = await make();
    a.emit();
    await pass(1_000);
    await withOff(b, () => a.emit(450));
    expect(await b.counts()).toEqual(await a.counts());
    expect(b.run.log.gaps({})).toEqual([]);
  });

  it("gets the events of a node that is now off from a third one", async () => {
    const { a, b, pass, withOff } = await make();
    await withOff(b, async () => {
      a.emit(2);
      await pass(1_000);
      await a.stop();
    });
    expect(await b.counts()).toEqual([1, 2]);
  });

  it("passes no missed event to a listener or a stream", async () => {
    const { a, b, withOff } = await make();
    const listener = vi.fn();
    b.run.log.observe(listener);
    await withOff(b, () => a.emit());
    expect(await b.counts()).toEqual([1]);
    expect(listener).not.toHaveBeenCalled();
    expect(b.run.log.after(0, {}, 10)).toEqual([]);
  });

  it("logs the missed events of several nodes in the order of their times", async () => {
    const { a, b, c, pass, withOff } = await make();
    await withOff(b, async () => {
      for (const node of [a, c, a, c]) {
        node.emit();
        await pass(1_000);
      }
    });
    const { items } = await b.run.log.query({}, { limit: 2 });
    expect(items.map(({ data, source }) => [source, data["count"]])).toEqual([
      [c.id, 2],
      [a.id, 2],
    ]);
  });

  it("gets the events from before and after another node's restart", async () => {
    const { a, b, withOff } = await make();
    await withOff(b, async () => {
      a.emit();
      await withOff(a, () => {});
      a.emit();
    });
    expect(await b.counts()).toEqual([1, 2]);
    expect(b.run.log.gaps({})).toEqual([]);
  });

  it("gets the events of a node that has lost its log and uses their numbers again", async () => {
    const { a, b, pass, withOff } = await make();
    a.emit(2);
    await pass(1_000);
    await withOff(b, async () => {
      await a.stop();
      await a.start({ losesLog: true });
      a.emit();
    });
    expect(await b.counts()).toEqual([1, 2, 3]);
    expect(await a.counts()).toEqual([1, 2, 3]);
  });

  it("fetches only the newest events of a node, and reports the rest as a gap", async () => {
    const { a, b, clock, pass, withOff } = await make(2);
    const since = new Date(clock.now()).toISOString();
    a.emit();
    await pass(1_000);
    const until = new Date(clock.now()).toISOString();
    await withOff(b, () => a.emit(CATCH_UP_LIMITS.perSource + 7));
    expect((await b.counts()).slice(0, 2)).toEqual([1, 9]);
    expect(b.run.log.gaps({})).toEqual([{ source: a.id, count: 7, since, until }]);
    expect(b.run.log.gaps({ sinceMs: clock.now() })).toEqual([]);
  });

  it("does not get another node's local events, and reports no gap for them", async () => {
    const { a, b, withOff } = await make();
    await withOff(b, () => {
      a.run.events.of(manifest).emit("sample.node.seen", { node: b.id, data: {} });
      a.emit();
    });
    expect(await b.counts()).toEqual([1]);
    expect(b.run.log.gaps({})).toEqual([]);
  });

  it("does not get the events of a node that is no longer a member", async () => {
    const { a, b, members, pass, withOff } = await make();
    await withOff(b, async () => {
      a.emit();
      await pass(1_000);
      members.shift();
    });
    expect(await b.counts()).toEqual([]);
  });

  it("skips an event that the relaying node has altered", async () => {
    const { a, b, c, pass, withOff } = await make();
    const firstIn = c.run.log.firstIn.bind(c.run.log);
    vi.spyOn(c.run.log, "firstIn").mockImplementation((...query) => {
      const found = firstIn(...query);
      return found?.stamp.number === 1 ? { ...found, event: { ...found.event, data: { count: 99 } } } : found;
    });
    await withOff(b, async () => {
      a.emit(2);
      await pass(1_000);
      await a.stop();
    });
    expect(await b.counts()).toEqual([2]);
    expect(b.peer.messages).toContain("Skipped invalid events relayed by a peer");
  });

  it("asks again after its neighbours have failed to answer", async () => {
    const { a, b, pass, withOff } = await make(2);
    const request = vi.spyOn(b.peer.network, "request").mockResolvedValue(encodeJson("nonsense"));
    await withOff(b, () => a.emit());
    expect(await b.counts()).toEqual([]);
    request.mockRestore();
    await pass(2 * MINUTE_MS);
    expect(await b.counts()).toEqual([1]);
  });
});

describe("a running node", () => {
  it("reports a lost event as a gap until it has fetched it", async () => {
    const { a, b, emitLost, pass } = await make();
    await emitLost(a);
    a.emit();
    await pass(100);
    expect(b.run.log.gaps({})).toMatchObject([{ source: a.id, count: 1, since: null }]);
    await pass(10_000);
    expect(await b.counts()).toEqual([1, 2]);
    expect(b.run.log.gaps({})).toEqual([]);
  });

  it("gets a lost event that no other follows within a quarter of an hour", async () => {
    const { a, b, emitLost, pass } = await make();
    await emitLost(a);
    await pass(15 * MINUTE_MS);
    expect(await b.counts()).toEqual([1]);
  });

  it("passes an event to its listeners once if the fetch has overtaken the gossip", async () => {
    const { a, b, emitLost, pass } = await make();
    const listener = vi.fn();
    b.run.log.observe(listener);
    await emitLost(a);
    b.seesReturnOf(a.id);
    await pass(10_000);
    const [span] = a.run.log.spansOf(a.id);
    const sent = span && a.run.log.firstIn(a.id, span);
    const [payload = new Uint8Array()] = encodeEvents(sent ? [{ ...sent.event, stamp: sent.stamp }] : []);
    for (let count = 0; count < 2; count++) await a.peer.gossip.publish("events", payload);
    await pass(1_000);
    expect(listener).toHaveBeenCalledTimes(1);
    expect(b.run.log.after(0, {}, 10)).toHaveLength(1);
    expect(await b.counts()).toEqual([1]);
  });
});

describe("in a mesh of 100", () => {
  it("a node that returns catches up with a few requests, and the others make none", async () => {
    const { b, nodes, withOff } = await make(100);
    const others = nodes.filter((node) => node !== b);
    await withOff(b, () => {
      for (const node of others) node.emit();
    });
    expect(await b.counts()).toHaveLength(99);
    expect(b.requests.length).toBeLessThanOrEqual(8);
    expect(others.flatMap(({ requests }) => requests)).toEqual([]);
  });

  it("the events of a node that was cut off reach nearly all within minutes, and all soon after", async () => {
    const { a, nodes, pass } = await make(100);
    const holders = async () => (await Promise.all(nodes.map((node) => node.counts()))).flat().length;
    vi.spyOn(a.peer.gossip, "publish").mockResolvedValueOnce([]);
    a.emit();
    await pass(3 * MINUTE_MS);
    expect(await holders()).toBeGreaterThan(90);
    expect(Math.max(...nodes.map(({ requests }) => requests.length))).toBeLessThan(25);
    await pass(15 * MINUTE_MS);
    expect(await holders()).toBe(100);
  });

  it("an idle node makes one request in about ten minutes", async () => {
    const { nodes, pass } = await make(100);
    await pass(30 * MINUTE_MS);
    expect(Math.max(...nodes.map(({ requests }) => requests.length))).toBeLessThanOrEqual(4);
  });
});
