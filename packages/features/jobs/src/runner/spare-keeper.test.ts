import { silentLogger, sleep } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { HOUR_MS } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import { resolveLimits } from "./limits.ts";
import type { SandboxShape } from "./spare.ts";
import { SpareKeeper } from "./spare-keeper.ts";

const BUILD_MS = 1_000;
const plain: SandboxShape = { limits: resolveLimits() };
const timed: SandboxShape = { ...plain, timeLimitMs: 5_000 };

function setUp() {
  const clock = new VirtualClock();
  const stopping = new AbortController();
  const root = {
    prepareSpareSandbox: vi.fn((_shape: SandboxShape) => sleep(clock, BUILD_MS).then(() => true)),
    hasSpareSandbox: vi.fn(async () => true),
    dropSpareSandbox: vi.fn(async () => {}),
  };
  const keeper = new SpareKeeper({ clock, logger: silentLogger, root, signal: stopping.signal });
  const calls = () => Object.values(root).reduce((sum, { mock }) => sum + mock.calls.length, 0);
  return { calls, clock, keeper, root, stopping };
}

describe("SpareKeeper", () => {
  it("prepares one spare after a burst of runs, for the latest of them", async () => {
    const { calls, clock, keeper, root } = setUp();
    keeper.noteRun("plain", plain);
    keeper.noteRun("timed", timed);
    await clock.advance(100);
    expect(calls()).toBe(0);
    await clock.advance(5_000);
    expect(root.prepareSpareSandbox.mock.calls).toEqual([[timed]]);
  });

  it("leaves a short run's result time to be delivered before it prepares a spare", async () => {
    const { calls, clock, keeper } = setUp();
    keeper.noteRun("short", plain);
    await clock.advance(200);
    keeper.noteEnd("short");
    await clock.advance(200);
    expect(calls()).toBe(0);
    await clock.advance(100);
    expect(calls()).toBe(1);
  });

  it("prepares exactly one spare sandbox, while a long run is in progress", async () => {
    const { calls, clock, keeper } = setUp();
    keeper.noteRun("long", plain);
    await clock.advance(300);
    expect(calls()).toBe(1);
    await clock.advance(5_000);
    keeper.noteEnd("long");
    await clock.advance(5_000);
    expect(calls()).toBe(1);
  });

  it("prepares a spare as soon as a run ends if runs come back to back", async () => {
    const { calls, clock, keeper } = setUp();
    for (const id of ["first", "second"]) {
      keeper.noteRun(id, plain);
      keeper.noteEnd(id);
      await clock.advance(10);
    }
    expect(calls()).toBe(1);
  });

  it("prepares another spare for a run that started while one was being built", async () => {
    const { clock, keeper, root } = setUp();
    keeper.noteRun("plain", plain);
    await clock.advance(BUILD_MS / 2);
    keeper.noteRun("timed", timed);
    await clock.advance(5_000);
    expect(root.prepareSpareSandbox.mock.calls).toEqual([[plain], [timed]]);
  });

  it("makes only the first matching run wait for a spare that is being built", async () => {
    const { clock, keeper } = setUp();
    keeper.noteRun("plain", plain);
    await clock.advance(BUILD_MS / 2);
    const started: number[] = [];
    for (const [index, shape] of [timed, plain, plain].entries())
      void keeper.awaitSpare(shape).then(() => started.push(index));
    await clock.advance(1);
    expect(started).toEqual([0, 2]);
    await clock.advance(BUILD_MS);
    expect(started).toEqual([0, 2, 1]);
  });

  it("is active from a run's start until its spare is gone", async () => {
    const { clock, keeper, root } = setUp();
    keeper.noteRun("plain", plain);
    for (const ms of [0, BUILD_MS / 2, 90_000]) {
      await clock.advance(ms);
      expect(keeper.isActive).toBe(true);
    }
    root.hasSpareSandbox.mockResolvedValue(false);
    await clock.advance(30_000);
    expect(keeper.isActive).toBe(false);
  });

  it("polls the root helper until the spare sandbox is gone, then cleans up and stops", async () => {
    const { calls, clock, keeper, root } = setUp();
    keeper.noteRun("plain", plain);
    await clock.advance(90_000);
    expect(root.hasSpareSandbox.mock.calls.length).toBeGreaterThan(3);
    expect(root.dropSpareSandbox).not.toHaveBeenCalled();
    root.hasSpareSandbox.mockResolvedValue(false);
    const before = calls();
    await clock.advance(HOUR_MS);
    expect(root.dropSpareSandbox).toHaveBeenCalledOnce();
    expect(calls()).toBe(before + 2);
  });

  it("does not retry if the helper cannot prepare a spare", async () => {
    const { calls, clock, keeper, root } = setUp();
    root.prepareSpareSandbox.mockRejectedValue(
      new Error("This node's root helper does not support this action"),
    );
    keeper.noteRun("plain", plain);
    await clock.advance(HOUR_MS);
    expect(calls()).toBe(1);
  });

  it.each([0, BUILD_MS / 2, 2 * BUILD_MS])(
    "leaves the helper alone if the peer stops %i ms after a run",
    async (ms) => {
      const { calls, clock, keeper, stopping } = setUp();
      keeper.noteRun("plain", plain);
      await clock.advance(ms);
      stopping.abort();
      keeper.noteEnd("plain");
      const before = calls();
      await clock.advance(HOUR_MS);
      expect(calls()).toBe(before);
    },
  );
});
