import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it, vi } from "vitest";
import { WorkQueue } from "./work-queue.ts";

it("logs a key's failure once until the error changes", async () => {
  const clock = new VirtualClock();
  const info = vi.fn();
  const errors = ["refused", "refused", "timed out"];
  const work = (): Promise<boolean> => {
    const message = errors.shift();
    return message === undefined ? Promise.resolve(false) : Promise.reject(new Error(message));
  };
  const queue = new WorkQueue({ clock, logger: { ...silentLogger, info }, random: seededRandom(1), work });
  queue.start();
  queue.add("pump");
  await queue.finished("pump");
  await clock.advance(60_000);
  expect(errors).toEqual([]);
  expect(info).toHaveBeenCalledTimes(2);
});
