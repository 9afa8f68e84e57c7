import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { waitForRecord } from "./wait-for-record.ts";

it("waits briefly for a record, and then times out", async () => {
  const clock = new VirtualClock();
  const atMs = clock.monotonic() + 1_000;
  const soon = waitForRecord(clock, () => (clock.monotonic() >= atMs ? "here" : undefined));
  const never = waitForRecord(clock, () => undefined);
  await clock.advance(10_000);
  expect([await soon, await never]).toEqual(["here", undefined]);
});
