import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { pollSchema } from "./procedure.ts";
import { pollState, type StateFeed } from "./state-feed.ts";

function counter() {
  const clock = new VirtualClock();
  const listeners = new Set<() => void>();
  let count = 0;
  const feed: StateFeed<number> = {
    read: async () => ({ cursor: String(count), change: count }),
    observe(listener) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
  };
  return {
    clock,
    listeners,
    poll: (cursor?: string, signal?: AbortSignal) =>
      pollState(feed, pollSchema.parse({ cursor }), { clock, signal }),
    set: (value: number) => {
      count = value;
      for (const listener of listeners) listener();
    },
  };
}

it("gives a new reader the state at once", async () => {
  expect(await counter().poll()).toEqual({ cursor: "0", changes: [0], coalesced: 0 });
});

it("notices a change that happens during a read", async () => {
  const { poll, set } = counter();
  const batch = poll("0");
  set(1);
  expect((await batch).changes).toEqual([1]);
});

it("keeps waiting if a notification changed nothing", async () => {
  const { clock, poll, set } = counter();
  const batch = poll("0");
  for (const value of [0, 2]) {
    await clock.advance(1_000);
    set(value);
  }
  expect((await batch).changes).toEqual([2]);
});

it("leaves no listener or timer after a timeout or an abort", async () => {
  const { clock, listeners, poll } = counter();
  const quiet = poll("0");
  await clock.advance(5_000);
  expect(await quiet).toEqual({ cursor: "0", changes: [], coalesced: 0 });

  const abort = new AbortController();
  const aborted = poll("0", abort.signal);
  await clock.advance(1_000);
  abort.abort(new Error("closed"));
  await expect(aborted).rejects.toThrow("closed");
  expect([listeners.size, clock.pendingTimers]).toEqual([0, 0]);
});
