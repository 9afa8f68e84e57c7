import { PassThrough } from "node:stream";
import { decodeReport, REPORT_BYTES } from "@pi-controller/hardware/pigpio-wire";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { Notifier } from "./notifier.ts";
import { Ticks } from "./ticks.ts";

it("drops the reports of a slow reader, and then sends it the current levels", async () => {
  const clock = new VirtualClock();
  const notifier = new Notifier({ clock, ticks: new Ticks(clock), warn: () => {} });
  const socket = new PassThrough({ highWaterMark: 1_024 });
  await notifier.begin(notifier.open(socket), 1, async () => {});
  for (let edge = 0; edge <= 20_000; edge++) notifier.edge(0, edge % 2 === 0 ? "high" : "low", edge);
  expect(socket.writableLength).toBeLessThan(66_000);

  let last: Buffer = Buffer.alloc(REPORT_BYTES);
  socket.on("data", (chunk: Buffer) => {
    last = chunk.subarray(-REPORT_BYTES);
  });
  await expect
    .poll(() => decodeReport(last), { timeout: 20_000 })
    .toMatchObject({ sequence: 20_001, levels: 1 });
});

it("keeps the tick monotonic when the node reboots", async () => {
  const clock = new VirtualClock();
  const ticks = new Ticks(clock);
  ticks.align("9000000000000");
  await clock.advance(60_000);
  ticks.align("20000000000");
  expect([ticks.ofEdge("20000000000"), ticks.now()]).toEqual([60_000_000, 60_000_000]);
});
