import { PassThrough } from "node:stream";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { SpareSlots } from "./spare-slots.ts";

function fill(...clients: string[]) {
  const clock = new VirtualClock();
  const slots = new SpareSlots(clock, 2);
  const streams = clients.map((client) => {
    const stream = new PassThrough();
    slots.take(stream, client);
    return stream;
  });
  return { clock, open: () => streams.map(({ destroyed }) => !destroyed) };
}

it("closes the oldest stream to make room for a new client", () => {
  expect(fill("a", "b", "c").open()).toEqual([false, true, true]);
});

it("keeps another client's stream during a flood", () => {
  expect(fill("a", "b", "b", "b").open()).toEqual([true, false, false, true]);
});

it("closes a stream after ten seconds", async () => {
  const { clock, open } = fill("a");
  await clock.advance(10_000);
  expect(open()).toEqual([false]);
});
