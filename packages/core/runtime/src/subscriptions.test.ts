import { expect, it } from "vitest";
import { backgroundService, SingleTimer, Subscriptions } from "./subscriptions.ts";
import { VirtualClock } from "./testing/virtual-clock.ts";

it("Subscriptions ends listeners and timers once, in order", () => {
  const ended: string[] = [];
  const subscriptions = new Subscriptions();
  subscriptions.add(() => ended.push("listener"), { cancel: () => ended.push("timer") });
  subscriptions.end();
  subscriptions.add(() => ended.push("later"));
  subscriptions.end();
  expect(ended).toEqual(["listener", "timer", "later"]);
});

it("a background service cleans up on stop after a failed start", async () => {
  let isOpen = true;
  const service = backgroundService("watch", (subscriptions) => {
    subscriptions.add(() => {
      isOpen = false;
    });
    throw new Error("no disk");
  });
  await expect(service.start(new AbortController().signal)).rejects.toThrow("no disk");
  expect(isOpen).toBe(true);
  await service.stop();
  expect(isOpen).toBe(false);
});

it("SingleTimer is rescheduled by set but not by ensure, and can be set from its callback", async () => {
  const clock = new VirtualClock();
  const startMs = clock.monotonic();
  const calls: number[] = [];
  const timer = new SingleTimer(clock, () => {
    calls.push(clock.monotonic() - startMs);
    timer.ensure(100);
  });
  timer.set(10);
  timer.set(20);
  timer.ensure(5);
  await clock.advance(150);
  expect(timer.isSet).toBe(true);
  timer.cancel();
  await clock.advance(500);
  expect([calls, timer.isSet]).toEqual([[20, 120], false]);
});
