import { expect, it, vi } from "vitest";
import { Reconciler } from "./reconciler.ts";
import { VirtualClock } from "./testing/index.ts";

it("runs one more pass for all changes that arrive during a pass", async () => {
  const pass = vi.fn(async () => {});
  const reconciler = new Reconciler(new VirtualClock(), pass);
  for (let change = 0; change < 5; change++) reconciler.trigger();
  expect(pass).toHaveBeenCalledOnce();
  await reconciler.settled();
  expect(pass).toHaveBeenCalledTimes(2);
});

it("starts no pass after it was stopped", async () => {
  const pass = vi.fn(async () => {});
  const reconciler = new Reconciler(new VirtualClock(), pass);
  reconciler.trigger();
  reconciler.trigger();
  reconciler.stop();
  await reconciler.settled();
  expect(pass).toHaveBeenCalledOnce();
});
