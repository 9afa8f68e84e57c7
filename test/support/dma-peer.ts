// A peer's PWM drivers in a process that a test can kill or stop. It pulses GPIO5, whose safe level is high.
//
//   dma-peer.ts DIRECTORY guarded|unguarded
import { randomUUID } from "node:crypto";
import { processGuard } from "@pi-controller/hardware";
import { uptimeMs } from "@pi-controller/hardware/testing";
import { silentLogger, systemClock } from "@pi-controller/runtime";
import { DmaBoard } from "./dma-board.ts";

/** Far shorter than the program's own lease. */
const STALL_MS = 1_000;

const [directory = "", mode] = process.argv.slice(2);
const guard = processGuard(
  { clock: systemClock(), logger: silentLogger },
  { address: `@guard-test-${randomUUID()}`, dataDirectory: directory },
);
const { pwm, switcher } = new DmaBoard(directory).drivers(silentLogger, guard.deadlines);
const safe = { direction: "output", activeLow: false, drive: "push-pull", level: "high" } as const;
const target = { kind: "pin", line: 5, safe } as const;
await guard.open(() => ({ kind: "toggled", text: switcher.guardCalls(5, safe) }));
await pwm.start(new AbortController().signal);
await pwm.set(5, "software", { frequencyHz: 50, dutyCycle: 0.5, inverted: true });
setInterval(() => {
  if (mode === "guarded")
    guard.watch("heater", { target, dueMs: uptimeMs() + STALL_MS, graceMs: 0, note: "" });
}, 50);
