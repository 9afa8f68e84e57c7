import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { RootClient } from "@pi-controller/hosts";
import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { HOUR_MS } from "@pi-controller/schema";
import { expect, it, onTestFinished, vi } from "vitest";
import type { jobActions } from "../root/index.ts";
import { LIVE_DIRECTORY, SPARE } from "../root/places.ts";
import type { RunSpec } from "./run-spec.ts";
import { SupervisedRunner } from "./supervised-runner.ts";
import { SystemdLauncher } from "./systemd-launcher.ts";

function setUp(actions: Partial<RootClient<typeof jobActions>>, machine = join(tmpdir(), "no-such-machine")) {
  const clock = new VirtualClock();
  const root = actions as RootClient<typeof jobActions>;
  const launcher = new SystemdLauncher(
    { clock, logger: silentLogger, root, signal: new AbortController().signal },
    machine,
  );
  return { clock, runner: new SupervisedRunner({ clock, launcher, logger: silentLogger }) };
}

it("wakes the root helper once for runs that arrive together", () => {
  const hasSpareSandbox = vi.fn(() => Promise.reject(new Error("The helper is disabled")));
  const { runner } = setUp({ hasSpareSandbox });
  runner.warmUp();
  runner.warmUp();
  expect(hasSpareSandbox).toHaveBeenCalledOnce();
});

it("does not wake a root helper that has just started a run", async () => {
  const hasSpareSandbox = vi.fn(async () => false);
  const { runner } = setUp({ hasSpareSandbox, startRun: async () => undefined });
  await runner.start({ id: "first", program: { kind: "command", argv: ["true"] } });
  runner.warmUp();
  expect(hasSpareSandbox).not.toHaveBeenCalled();
});

it("wakes the root helper although an earlier peer has left a spare's directory", () => {
  const machine = mkdtempSync(join(tmpdir(), "pi-controller-launcher-"));
  onTestFinished(() => rmSync(machine, { recursive: true }));
  mkdirSync(join(machine, LIVE_DIRECTORY, SPARE), { recursive: true });
  const hasSpareSandbox = vi.fn(async () => false);
  setUp({ hasSpareSandbox }, machine).runner.warmUp();
  expect(hasSpareSandbox).toHaveBeenCalledOnce();
});

it("starts a queued run with the deadline that was extended while it waited", async () => {
  const killAtSeconds: number[] = [];
  const startRun = async (spec: RunSpec) => void killAtSeconds.push(spec.killAtSeconds ?? 0);
  const { clock, runner } = setUp({ startRun });
  const start = (id: string) =>
    runner.start({ id, program: { kind: "command", argv: ["true"] }, deadlineMs: clock.monotonic() + 5_000 });

  await Promise.all([
    start("first"),
    start("second"),
    runner.extend("second", clock.monotonic() + 2 * HOUR_MS),
  ]);

  const [first = 0, second = 0] = killAtSeconds;
  expect(second - first).toBeGreaterThan(HOUR_MS / 1_000);
});
