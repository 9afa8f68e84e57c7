import type { SelfReportSigner } from "@pi-controller/mesh";
import type { NodeId } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { largeSample } from "../testing/samples.ts";
import { simulatedMesh } from "../testing/simulated-mesh.ts";
import {
  BUDGET_OF_LARGE_MESH,
  bytesPerSecond,
  publishIntervalMs,
  spreadTimeMs,
  staleAfterMs,
} from "./metrics-budget.ts";
import { MetricsExchange } from "./metrics-exchange.ts";

/** The maximum error of an age: the transit time, rounded up at each hop. */
const CARRYING_MS = 250;

/** A large mesh with the connector's topology. Each peer takes a sample every `periodMs`. */
async function makeLargeMesh(count: number, seed: number, periodMs: number) {
  const ids = Array.from({ length: count }, (_, index) => `12D3KooW${String(index).padStart(44, "x")}`);
  const mesh = await simulatedMesh(ids, seed);
  await mesh.connectNeighbours();
  const members = new Set(ids);
  const peers = mesh.peers.map((peer) => {
    const network = mesh.countingNetwork(peer.network);
    const counted = { verifications: 0 };
    const signer: SelfReportSigner = {
      sign: (bytes) => peer.signer.sign(bytes),
      verify: (...args) => {
        counted.verifications++;
        return peer.signer.verify(...args);
      },
    };
    const components = {
      ...peer,
      network,
      signer,
      memberCount: () => count,
      isMember: (id: NodeId) => members.has(id),
    };
    const exchange = new MetricsExchange(components, { bootEpoch: 1 });
    return { id: peer.id, network, counted, components, exchange, messages: peer.messages };
  });
  /** Creates the next process on a peer's machine. */
  const create = ({ components }: (typeof peers)[0], bootEpoch: number) =>
    new MetricsExchange(components, { bootEpoch });
  for (const { exchange } of peers) await exchange.start();
  const { clock } = mesh;
  const run = async (durationMs: number, measuring: readonly { exchange: MetricsExchange }[] = peers) => {
    const endMs = clock.monotonic() + durationMs;
    while (clock.monotonic() < endMs) {
      const time = new Date(clock.now()).toISOString();
      for (const { exchange } of measuring) exchange.record({ ...largeSample, time });
      await clock.advance(Math.min(periodMs, endMs - clock.monotonic()));
    }
  };
  /** A peer's view of a node's sample, and its true age; undefined if the peer has none. */
  const shown = ({ exchange }: { exchange: MetricsExchange }, id: NodeId) => {
    const last = exchange.last(id);
    return (
      last && {
        ageMs: clock.monotonic() - last.receivedAtMs,
        trueAgeMs: clock.now() - Date.parse(last.sample.time),
      }
    );
  };
  /** The views for all pairs of distinct peers. */
  const allShown = () =>
    peers.flatMap((peer) => ids.filter((id) => id !== peer.id).map((id) => shown(peer, id)));
  return { ...mesh, ids, peers, run, shown, allShown, create };
}

function quantile(values: readonly number[], share: number): number {
  const sorted = values.toSorted((one, other) => one - other);
  return sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] ?? Number.NaN;
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

type Shown = ReturnType<Awaited<ReturnType<typeof makeLargeMesh>>["shown"]>;

/** Checks that no sample is missing, none seems younger than it is, and none seems much older. */
function expectTrueAges(all: readonly Shown[]): void {
  expect(all.filter((value) => value === undefined)).toEqual([]);
  const errors = all.flatMap((value) => (value === undefined ? [] : [value.ageMs - value.trueAgeMs]));
  expect(quantile(errors, 0)).toBeGreaterThanOrEqual(0);
  expect(quantile(errors, 1)).toBeLessThan(CARRYING_MS);
}

describe("metrics in a large mesh", () => {
  it.each([
    { count: 33, measuring: 33, seed: 5 },
    { count: 100, measuring: 100, seed: 6 },
    // Only some peers measure, but all relay. That takes as many rounds, and makes the test faster.
    { count: 500, measuring: 100, seed: 8 },
  ])(
    "spread to all $count peers within the budgeted time after they start (seed $seed)",
    async ({ count, measuring, seed }) => {
      const { peers, run, shown } = await makeLargeMesh(count, seed, 4_000);
      const some = peers.filter((_, index) => index % (count / measuring) === 0);
      await run(spreadTimeMs(count), some);
      expectTrueAges(
        peers.flatMap((peer) => some.flatMap(({ id }) => (id === peer.id ? [] : [shown(peer, id)]))),
      );
    },
    60_000,
  );

  it("have correct ages and stay within the budget when idle (100 peers, seed 7)", async () => {
    const count = 100;
    const { peers, run, allShown } = await makeLargeMesh(count, 7, 2_000);
    await run(spreadTimeMs(count) + publishIntervalMs(count));
    const before = peers.map(({ counted, network }) => ({ ...counted, bytes: network.bytes() }));
    await run(60_000);

    const all = allShown();
    expectTrueAges(all);
    const ages = all.flatMap((value) => value?.ageMs ?? []);
    expect(quantile(ages, 1)).toBeLessThan(staleAfterMs(count));
    expect(quantile(ages, 0.5)).toBeLessThan(publishIntervalMs(count) / 2 + spreadTimeMs(count) / 2);

    const perSecond = (now: number, then: number | undefined) => (now - (then ?? 0)) / 60;
    const spent = peers.map(({ network }, index) => perSecond(network.bytes(), before[index]?.bytes));
    expect(mean(spent)).toBeLessThan(1.1 * bytesPerSecond(count));
    expect(quantile(spent, 1)).toBeLessThan(BUDGET_OF_LARGE_MESH);
    const verified = peers.map(({ counted }, index) =>
      perSecond(counted.verifications, before[index]?.verifications),
    );
    // Each sample once: 99 nodes, one of each every 33 s.
    expect(mean(verified)).toBeGreaterThan(2.5);
    expect(quantile(verified, 1)).toBeLessThan(4);
    expect(peers.flatMap(({ messages }) => messages)).toEqual([]);
  });

  it("reach a restarted peer in its first exchange, and its own spread again (seed 9)", async () => {
    const count = 40;
    const { peers, ids, run, clock, shown, create } = await makeLargeMesh(count, 9, 2_000);
    const [first, ...others] = peers;
    if (first === undefined) throw new Error("There are peers");
    await run(60_000);
    await first.exchange.stop();
    await run(30_000, others);
    first.exchange = create(first, 2);
    await first.exchange.start();
    const joinedAtMs = clock.monotonic();
    while (first.exchange.last(ids.at(-1) ?? "") === undefined) await clock.advance(100);
    // The first exchange happens within 2.5 s, and its samples are verified a few at a time.
    await clock.advance(300);
    expect(clock.monotonic() - joinedAtMs).toBeLessThan(3_000);
    expectTrueAges(others.map(({ id }) => shown(first, id)));

    await run(spreadTimeMs(count));
    for (const other of others) {
      // Its sequence number started over, with a later boot epoch.
      expect(shown(other, first.id)?.trueAgeMs).toBeLessThan(spreadTimeMs(count));
    }
  });

  it("stay fresh for a node whose clock is wrong and is then corrected (seed 11)", async () => {
    const count = 40;
    const { peers, run, clock } = await makeLargeMesh(count, 11, 2_000);
    const [first, ...others] = peers;
    if (first === undefined) throw new Error("There are peers");
    await run(10_000, others);
    const trueAgeMs = async (clockIsWrong: boolean) => {
      const startedMs = clock.monotonic();
      while (clock.monotonic() < startedMs + 60_000) {
        const uptimeSeconds = clock.monotonic() / 1_000;
        const time = new Date(clockIsWrong ? uptimeSeconds * 1_000 : clock.now()).toISOString();
        first.exchange.record({ ...largeSample, time, uptimeSeconds });
        await run(2_000, others);
      }
      return others.map(({ exchange }) => {
        const last = exchange.last(first.id);
        if (last === undefined) throw new Error("Nothing is known of it");
        expect(last.sample.time.startsWith("1970")).toBe(clockIsWrong);
        const ageMs = clock.monotonic() - last.receivedAtMs;
        // Uptimes are reported in whole seconds.
        expect(Math.abs(clock.monotonic() - 1_000 * last.sample.uptimeSeconds - ageMs)).toBeLessThan(1_000);
        return ageMs;
      });
    };
    const oldestMs = publishIntervalMs(count) + spreadTimeMs(count);
    expect(Math.max(...(await trueAgeMs(true)))).toBeLessThan(oldestMs);
    expect(Math.max(...(await trueAgeMs(false)))).toBeLessThan(oldestMs);
  });

  it("keep their last values and age during a partition (seed 10)", async () => {
    const count = 40;
    const { peers, ids, hub, run, shown, connectNeighbours } = await makeLargeMesh(count, 10, 2_000);
    const [one] = peers;
    if (one === undefined) throw new Error("There are peers");
    await run(60_000);
    hub.partition([ids.slice(0, 20), ids.slice(20)]);
    await run(120_000);
    for (const id of ids.slice(1, 20)) expect(shown(one, id)?.ageMs).toBeLessThan(staleAfterMs(count));
    expectTrueAges(ids.slice(20).map((id) => shown(one, id)));
    for (const id of ids.slice(20)) expect(shown(one, id)?.ageMs).toBeGreaterThan(100_000);
    hub.healAll();
    await connectNeighbours();
    await run(publishIntervalMs(count) + spreadTimeMs(count));
    for (const id of ids.slice(20)) expect(shown(one, id)?.ageMs).toBeLessThan(staleAfterMs(count));
  });
});
