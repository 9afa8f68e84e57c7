import { expect, it } from "vitest";
import { Pacer } from "./pacer.ts";
import { VirtualClock } from "./testing/index.ts";

it("spaces out one sender's requests, and lets another's pass at once", async () => {
  const clock = new VirtualClock();
  const pacer = new Pacer(clock, { perSecond: 10 });
  const startMs = clock.monotonic();
  const turns = ["a", "a", "a", "b"].map((sender) =>
    pacer.turn(sender).then(() => clock.monotonic() - startMs),
  );
  await turns[3];
  await clock.advance(1_000);
  expect(await Promise.all(turns)).toEqual([0, 100, 200, 0]);
});

it("holds no request for more than a quarter of a second, however many are queued", async () => {
  const clock = new VirtualClock();
  const pacer = new Pacer(clock, { perSecond: 10 });
  const startMs = clock.monotonic();
  const turns = Array.from({ length: 100 }, () => pacer.turn("a").then(() => clock.monotonic() - startMs));
  const all = Promise.all(turns);
  await clock.advance(10_000);
  expect(Math.max(...(await all))).toBe(250);
});
