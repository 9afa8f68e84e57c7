import type { MetricsSample } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { sampleAt } from "../testing/samples.ts";
import { simulatedMesh } from "../testing/simulated-mesh.ts";
import { encodeMetrics, packSample } from "./metrics-codec.ts";
import { MetricsExchange } from "./metrics-exchange.ts";

const ids = ["peer-aaaa", "peer-bbbb", "peer-cccc"];

async function make(memberCount = 3) {
  const size = { members: memberCount };
  const mesh = await simulatedMesh(ids);
  await mesh.connectAll();
  const peers = [];
  for (const peer of mesh.peers) {
    const exchange = new MetricsExchange(
      { ...peer, memberCount: () => size.members, isMember: (id) => ids.includes(id) },
      { bootEpoch: 1 },
    );
    await exchange.start();
    peers.push({ ...peer, exchange });
  }
  const [one, two, three] = peers as [(typeof peers)[0], (typeof peers)[0], (typeof peers)[0]];
  /** Measures at the first peer every two seconds, while somebody is looking. */
  const measure = async (rounds: number, fields: (round: number) => Partial<MetricsSample> = () => ({})) => {
    for (let round = 0; round < rounds; round++) {
      one.exchange.watch();
      one.exchange.record(sampleAt(mesh.clock.now(), fields(round)));
      await mesh.clock.advance(2_000);
    }
  };
  /** Measures at all peers every two seconds, and calls `each` before every round. */
  const measureAll = async (rounds: number, each: () => unknown = () => {}) => {
    for (let round = 0; round < rounds; round++) {
      await each();
      for (const { exchange } of [one, two, three]) exchange.record(sampleAt(mesh.clock.now()));
      await mesh.clock.advance(2_000);
    }
  };
  return { ...mesh, one, two, three, measure, measureAll, size };
}

describe("MetricsExchange", () => {
  it("delivers a sample to all peers, with the time of its arrival", async () => {
    const { clock, one, two, three } = await make();
    const measured = sampleAt(clock.now());
    one.exchange.record(measured);
    const sentAtMs = clock.monotonic();
    await clock.advance(1_000);
    for (const { exchange } of [one, two, three]) {
      expect(exchange.last("peer-aaaa")?.sample).toEqual(measured);
      const heardAfterMs = (exchange.last("peer-aaaa")?.receivedAtMs ?? 0) - sentAtMs;
      expect(heardAfterMs).toBeGreaterThanOrEqual(0);
      expect(heardAfterMs).toBeLessThan(200);
    }
    expect(two.exchange.last("peer-bbbb")).toBeUndefined();
  });

  it("keeps every sample of a small mesh in each peer's history, in order", async () => {
    const { two, measure } = await make();
    await measure(50, (round) => ({ cpuUsage: round / 100 }));
    const history = two.exchange.history("peer-aaaa", { limit: 1_000 });
    expect(history.length).toBeGreaterThanOrEqual(49);
    expect(history.map((heard) => heard.sample.cpuUsage)).toEqual(history.map((_, round) => round / 100));
    expect(two.exchange.history("peer-aaaa", { limit: 5 })).toEqual(history.slice(-5));
    expect(two.exchange.history("peer-aaaa", { limit: 0 })).toEqual([]);
  });

  it("batches samples while nobody is watching, without letting them go stale", async () => {
    const { clock, one, two, measureAll } = await make();
    await measureAll(10);
    const sent = one.gossip.published.length;
    await measureAll(60, () => {
      const ageMs = clock.monotonic() - (two.exchange.last("peer-aaaa")?.receivedAtMs ?? 0);
      expect(ageMs).toBeLessThan(two.exchange.staleAfterMs() / 2);
    });
    expect(one.gossip.published.length - sent).toBeLessThanOrEqual(12);
    const all = one.exchange.history("peer-aaaa", { limit: 100 }).map(({ sample }) => sample);
    const heard = two.exchange.history("peer-aaaa", { limit: 100 }).map(({ sample }) => sample);
    expect(heard.length).toBeGreaterThanOrEqual(65);
    expect(heard).toEqual(all.slice(0, heard.length));
  });

  it("sends each sample immediately only while a user is watching on any peer", async () => {
    const { one, two, measureAll } = await make();
    await measureAll(20);
    await measureAll(4, () => two.exchange.watch());
    await measureAll(10, () => {
      two.exchange.watch();
      expect(two.exchange.last("peer-aaaa")?.sample).toEqual(one.exchange.last("peer-aaaa")?.sample);
      expect(two.exchange.staleAfterMs()).toBe(7_000);
    });
    await measureAll(10);
    const sent = one.gossip.published.length;
    await measureAll(30);
    expect(one.gossip.published.length - sent).toBeLessThanOrEqual(6);
  });

  it("measures ages on the local monotonic clock, not the sender's", async () => {
    const { clock, two, measure } = await make();
    // The measuring machine's clock is set to 1999.
    await measure(10, (round) => ({ time: new Date(Date.UTC(1999, 0, 1) + round * 2_000).toISOString() }));
    const heard = two.exchange.last("peer-aaaa");
    expect(heard?.sample.time.startsWith("1999")).toBe(true);
    expect(clock.monotonic() - (heard?.receivedAtMs ?? 0)).toBeLessThan(5_000);
    const recent = two.exchange.history("peer-aaaa", { sinceMs: clock.now() - 10_000, limit: 100 });
    expect(recent.length).toBeGreaterThanOrEqual(4);
    expect(recent.length).toBeLessThanOrEqual(5);
    // Setting the local clock does not change the ages either.
    clock.jumpTo(Date.UTC(2040, 0, 1));
    expect(two.exchange.history("peer-aaaa", { sinceMs: clock.now() - 10_000, limit: 100 })).toEqual(recent);
  });

  it("shares fewer samples in a large mesh, with the CPU usage averaged", async () => {
    const { one, two, measure } = await make(100);
    await measure(150, (round) => ({ cpuUsage: round % 2 === 0 ? 0 : 1 }));
    // 300 s at one sample in 33 s, and one more for the random first interval.
    const usages = two.exchange.history("peer-aaaa", { limit: 100 });
    expect(usages.length).toBeGreaterThanOrEqual(8);
    expect(usages.length).toBeLessThanOrEqual(11);
    for (const { sample } of usages.slice(2))
      expect(Math.abs((sample.cpuUsage ?? 0) - 0.5)).toBeLessThan(0.2);
    expect(one.exchange.history("peer-aaaa", { limit: 1_000 })).toHaveLength(150);
    expect(one.gossip.published).toEqual([]);
  });

  it("keeps samples fresh as the mesh grows beyond 32 members and shrinks again", async () => {
    const { clock, one, two, measure, size } = await make(32);
    const ageMs = () => clock.monotonic() - (two.exchange.last("peer-aaaa")?.receivedAtMs ?? 0);
    await measure(3);
    expect(ageMs()).toBeLessThan(2_500);
    size.members = 33;
    for (let round = 0; round < 30; round++) {
      await measure(1);
      expect(ageMs()).toBeLessThan(20_000);
    }
    expect(one.gossip.published.length).toBeLessThan(6);
    // The next due time depends on the mesh's current size.
    size.members = 1_000;
    await measure(5);
    size.members = 32;
    await measure(2);
    expect(ageMs()).toBeLessThan(2_500);
  });

  it("keeps the last sample during a partition, and resumes afterwards", async () => {
    const { clock, hub, two, measure, connectAll } = await make();
    await measure(3, () => ({ cpuUsage: 0.1 }));
    hub.partition([["peer-aaaa"], ["peer-bbbb", "peer-cccc"]]);
    await measure(30, () => ({ cpuUsage: 0.2 }));
    expect(two.exchange.last("peer-aaaa")?.sample.cpuUsage).toBe(0.1);
    expect(clock.monotonic() - (two.exchange.last("peer-aaaa")?.receivedAtMs ?? 0)).toBeGreaterThan(55_000);
    hub.healAll();
    await connectAll();
    await measure(3, () => ({ cpuUsage: 0.3 }));
    expect(two.exchange.last("peer-aaaa")?.sample.cpuUsage).toBe(0.3);
  });

  it("skips malformed messages with one warning, and accepts later ones", async () => {
    const { clock, one, two, measure } = await make();
    const texts = ["", "{}", "null", "[".repeat(5_000), '{"version":1,"samples":[]}', '{"version":2}'];
    const bytes = [
      new Uint8Array(200_000),
      new Uint8Array([0xff, 0xfe]),
      ...texts.map((text) => Buffer.from(text)),
    ];
    for (const payload of bytes) {
      await one.gossip.publish("metrics", payload);
      await clock.advance(1_000);
    }
    expect(two.messages).toEqual(["Skipped invalid metrics from a peer"]);
    await measure(2);
    expect(two.exchange.last("peer-aaaa")).toBeDefined();
  });

  it("rate-limits the messages from each peer", async () => {
    const { clock, one, two } = await make();
    one.exchange.record(sampleAt(clock.now()));
    await clock.advance(1_000);
    const payload = encodeMetrics([packSample(sampleAt(clock.now()))]);
    for (let count = 0; count < 500; count++) await one.gossip.publish("metrics", payload);
    await clock.advance(1_000);
    expect(two.exchange.history("peer-aaaa", { limit: 1_000 }).length).toBeLessThan(20);
    expect(two.messages).toEqual(["Skipped metrics from a peer that exceeded its rate limit"]);
  });

  it("forgets a node on request, and neither sends nor receives after stop", async () => {
    const { two, one, measure } = await make();
    await measure(3);
    two.exchange.forget("peer-aaaa");
    expect(two.exchange.last("peer-aaaa")).toBeUndefined();
    await two.exchange.stop();
    await measure(3);
    expect(two.exchange.last("peer-aaaa")).toBeUndefined();
    await one.exchange.stop();
    const sent = one.gossip.published.length;
    await measure(3);
    expect(one.gossip.published).toHaveLength(sent);
  });

  it("does not bring back stale samples when the mesh shrinks and grows again", async () => {
    const { clock, one, two, three, size } = await make(40);
    const run = async (rounds: number) => {
      for (let round = 0; round < rounds; round++) {
        for (const { exchange } of [one, two, three]) exchange.record(sampleAt(clock.now()));
        await clock.advance(2_000);
      }
    };
    await run(20);
    expect(two.exchange.last("peer-aaaa")).toBeDefined();
    size.members = 3;
    await run(150);
    await three.exchange.stop();
    three.exchange = new MetricsExchange(
      { ...three, memberCount: () => size.members, isMember: (id) => ids.includes(id) },
      { bootEpoch: 2 },
    );
    await three.exchange.start();
    await run(5);
    size.members = 40;
    for (let round = 0; round < 20; round++) {
      await run(1);
      for (const id of ["peer-aaaa", "peer-bbbb"]) {
        const last = three.exchange.last(id);
        expect(clock.monotonic() - (last?.receivedAtMs ?? 0), `${id} in round ${round}`).toBeLessThan(60_000);
      }
    }
  });
});
