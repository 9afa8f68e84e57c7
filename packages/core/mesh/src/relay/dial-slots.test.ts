import { sleep } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { DialSlots, MAX_DIALS } from "./dial-slots.ts";

/** Dials all peers at once. @returns when each dial began, or "late" */
async function dialAll(peers: readonly string[], { tookMs = 100, withinMs = 60_000 } = {}) {
  const clock = new VirtualClock();
  const startMs = clock.monotonic();
  const slots = new DialSlots(clock);
  const dial = async () => {
    const beganMs = clock.monotonic() - startMs;
    await sleep(clock, tookMs);
    return beganMs;
  };
  const outcomes = peers.map((peer) =>
    slots.run(peer, withinMs, () => new Error(), dial).catch(() => "late"),
  );
  await clock.advance(120_000);
  return Promise.all(outcomes);
}

const peers = (count: number) => Array.from({ length: count }, (_, index) => `peer-${index}`);

it("dials 100 peers 16 at a time, in order", async () => {
  expect(await dialAll(peers(100))).toEqual(peers(100).map((_, index) => 100 * Math.floor(index / 16)));
});

it("does not wait for peers that are off", async () => {
  expect((await dialAll(peers(MAX_DIALS + 1), { tookMs: 30_000 })).at(-1)).toBe(1_500);
});

it("lets many requests to one peer share a slot", async () => {
  expect((await dialAll([...Array(50).fill("peer-off"), "peer-on"])).at(-1)).toBe(0);
});

it("gives up at the request's deadline", async () => {
  expect((await dialAll(peers(MAX_DIALS + 1), { withinMs: 50 })).at(-1)).toBe("late");
});
