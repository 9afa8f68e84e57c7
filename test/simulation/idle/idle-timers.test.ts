// The timers that fire in an idle minute of virtual time, against the list of those that are allowed.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { HOUR_MS, MINUTE_MS } from "@pi-controller/schema";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { beDeterministic } from "../world/determinism.ts";
import { World } from "../world/world.ts";
import { clockTimers, nativeTimers } from "./allowed-timers.ts";
import { TimerCensus, trackNativeTimers } from "./timer-census.ts";
import { filesSettled, wholeMember } from "./whole-member.ts";

/** Work that follows the start is over by then. Off the full minute, so that no regular timer is due at the boundary. */
const WARM_UP_MS = 100_250;
const PEERS = 5;
/** A change elsewhere shifts the random numbers, and with them the jitter of every timer. */
const TOLERANCE = 0.1;
const ADVICE =
  "Wait for an event instead, start the timer only when its feature is used, or give its reason in allowed-timers.ts";

let census: TimerCensus;
beforeEach(() => {
  census = new TimerCensus();
  census.install();
});
afterEach(() => void vi.restoreAllMocks());

function expectWithinBudget(fired: ReadonlyMap<string, number>): void {
  // A census that recognised no source would be within any budget.
  expect([...fired.keys()]).toContain("packages/core/hardware/src/hardware-monitor.ts");
  const excess = [...fired].filter(([file, count]) => {
    const [perMinute] = clockTimers[file] ?? [];
    return perMinute === undefined || Math.round(count) > perMinute + Math.ceil(perMinute * TOLERANCE);
  });
  expect(Object.fromEntries(excess), ADVICE).toEqual({});
}

it("an idle peer with all features stays within its timer budget", async () => {
  const directory = mkdtempSync(join(tmpdir(), "pi-controller-idle-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  // Ahead of the real clock, by which the mesh is founded. At a fixed minute, because the history is written at set
  // times, and each write wakes the simulated board's watch of the data directory.
  const startMs = Math.ceil(Date.now() / HOUR_MS) * HOUR_MS + 10 * MINUTE_MS;
  const clock = new VirtualClock({ startMs, settle: filesSettled });
  const pendingNativeTimers = trackNativeTimers();
  const member = await wholeMember(directory, clock);
  await member.start(new AbortController().signal);
  try {
    await clock.advance(WARM_UP_MS);
    const fired = await census.count(clock, MINUTE_MS);
    // Little real time has passed, so the start's one-off timers may still be pending. A poller always has one.
    const unlisted = () => pendingNativeTimers().filter((source) => !(source in nativeTimers));
    await expect.poll(unlisted, { message: ADVICE, timeout: 20_000 }).toEqual([]);
    expect(pendingNativeTimers()).toContain("@libp2p/gossipsub");
    expectWithinBudget(fired);
  } finally {
    const stopped = member.stop();
    await clock.advance(MINUTE_MS);
    await stopped;
  }
});

it("a member of a simulated mesh of five stays within its timer budget", async () => {
  const determinism = beDeterministic();
  onTestFinished(() => determinism.restore());
  const options = { seed: 1, members: PEERS, strangers: 0, conditions: {} };
  const { clock, machines } = await World.create(options, determinism);
  for (const machine of machines) machine.start();
  await clock.advance(WARM_UP_MS);
  const fired = await census.count(clock, MINUTE_MS);
  for (const machine of machines) {
    expect(machine.peer?.core.nodes.mesh().counts.alive).toBe(PEERS);
    machine.powerOff();
  }
  const perPeer = new Map([...fired].map(([file, count]) => [file, count / PEERS]));
  expectWithinBudget(perPeer);
});
