import type { PinHardware } from "@pi-controller/hardware";
import { silentLogger } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import { type OpenedPins, OwnPins } from "./own-pins.ts";
import type { OwnerService } from "./owner-service.ts";
import { ChangeRing } from "./reporting/change-ring.ts";

/** Pins that only record the calls made to them. */
function opened(startOwner: (signal: AbortSignal) => Promise<void>) {
  const done: string[] = [];
  const note = (what: string) => async () => void done.push(what);
  const hardware = { start: note("hardware starts"), stop: note("hardware stops"), gpio: {} };
  const service = {
    start: async (signal: AbortSignal) => {
      done.push("owner starts");
      await startOwner(signal);
    },
    onAlarm: note("owner hears an alarm"),
    makeSafe: note("owner makes outputs safe"),
    beforeStop: () => {},
    stop: note("owner stops"),
  };
  const pins = {
    hardware: hardware as unknown as PinHardware,
    service: service as unknown as OwnerService,
  } satisfies OpenedPins;
  return { done, pins };
}

describe("a peer's pins", () => {
  it("say why they could not be opened", async () => {
    const own = new OwnPins({
      open: () => Promise.reject(new Error("The chip is busy")),
      logger: silentLogger,
    });
    await own.start();
    await expect(own.owner()).rejects.toThrow("busy");
    expect(own.faults()).toEqual({ drivers: "The chip is busy" });
  });

  it("are left safe when the peer shuts down during startup", async () => {
    const begun = Promise.withResolvers<void>();
    const goOn = Promise.withResolvers<void>();
    const { done, pins } = opened(async (signal) => {
      begun.resolve();
      await goOn.promise;
      signal.throwIfAborted();
    });
    const own = new OwnPins({ open: async () => pins, logger: silentLogger });
    await own.start();
    await begun.promise;
    const stopping = own.stop();
    goOn.resolve();
    await stopping;
    expect(done).toEqual(["hardware starts", "owner starts", "owner stops", "hardware stops"]);
  });

  it("are left safe when their owner fails to start, and callers get the reason", async () => {
    const { done, pins } = opened(async () => {
      throw new MeshError("UNAVAILABLE", "The disk is broken");
    });
    const own = new OwnPins({ open: async () => pins, logger: silentLogger });
    await own.start();
    await expect(own.owner()).rejects.toThrow("The disk is broken");
    expect(done).toEqual(["hardware starts", "owner starts", "owner stops", "hardware stops"]);
    await own.stop();
  });

  it("accept an emergency stop and an alarm before outputs are restored", async () => {
    const restored = Promise.withResolvers<void>();
    const { done, pins } = opened(() => restored.promise);
    const own = new OwnPins({ open: async () => pins, logger: silentLogger });
    await own.start();
    await own.ownerToStop();
    own.onAlarm("under-voltage", true);
    await expect.poll(() => done).toEqual(["hardware starts", "owner starts", "owner hears an alarm"]);
    restored.resolve();
    await own.stop();
  });

  it("are made safe when suspended, and reject all requests even after a start", async () => {
    const { done, pins } = opened(async () => {});
    const own = new OwnPins({ open: async () => pins, logger: silentLogger });
    await own.start();
    await expect.poll(() => done).toEqual(["hardware starts", "owner starts"]);
    const suspended = own.suspend(new MeshError("FAILED_PRECONDITION", "There are two of us"));
    await expect(own.owner()).rejects.toThrow("two of us");
    await suspended;
    expect(done.slice(2)).toEqual(["owner stops", "hardware stops"]);
    await own.start();
    await expect(own.owner()).rejects.toThrow("two of us");
    await own.stop();
    expect(done).toHaveLength(4);
  });

  it("are made safe at startup if the peer is already suspended", async () => {
    const { done, pins } = opened(async () => {});
    const own = new OwnPins({ open: async () => pins, logger: silentLogger });
    await own.suspend(new MeshError("FAILED_PRECONDITION", "There are two of us"));
    await own.start();
    await expect(own.owner()).rejects.toThrow("two of us");
    await own.stop();
    expect(done).toEqual(["hardware starts", "owner makes outputs safe", "hardware stops"]);
  });
});

it.each([
  ["a restart", true, false, true],
  ["a shutdown", false, false, false],
  ["a restart during which it is suspended", true, true, false],
])("tells the owner at %s whether outputs may stay on", async (_what, comesBack, isSuspended, mayStay) => {
  const { pins } = opened(async () => {});
  const calls = [vi.spyOn(pins.service, "beforeStop"), vi.spyOn(pins.service, "stop")];
  const own = new OwnPins({ open: async () => pins, logger: silentLogger });
  await own.start();
  await own.owner();
  own.beforeStop({ comesBack });
  await (isSuspended ? own.suspend(new MeshError("ABORTED", "There are two of us")) : own.stop());
  for (const call of calls) expect(call).toHaveBeenLastCalledWith({ comesBack: mayStay });
});

it.each([
  [true, 0],
  [false, 1],
])("logs a failed start unless the peer is stopping: %s", async (isStopping, errors) => {
  const { pins } = opened(() => Promise.reject(new Error("Broken")));
  const error = vi.fn();
  const own = new OwnPins({ open: async () => pins, logger: { ...silentLogger, error } });
  if (isStopping) own.beforeStop({ comesBack: true });
  await own.start();
  await expect(own.owner()).rejects.toThrow(isStopping ? "shutting down" : "Broken");
  await own.pause("Rebooting");
  own.resume();
  expect(error).toHaveBeenCalledTimes(errors);
  expect(own.changes.read(own.changes.cursor(), 1)).toEqual({ cursor: "", changes: [], coalesced: 0 });
});

it("passes on the requests that were made while the owner was starting", async () => {
  const { pins } = opened(async () => {});
  const calls = { pause: vi.fn(), resume: vi.fn(), settleOldCard: vi.fn(), stoppedFor: vi.fn() };
  const [changes, staying, leaving] = [new ChangeRing("1"), vi.fn(), vi.fn()];
  Object.assign(pins.service, calls, { changes });
  const own = new OwnPins({ open: async () => pins, logger: silentLogger });
  const early = [own.settleOldCard(), own.start(), own.pause("Rebooting"), own.stoppedFor()];
  own.changes.observe(staying);
  own.changes.observe(leaving)();
  await Promise.all(early);
  own.resume();
  own.changes.observe(leaving)();
  changes.add({ gpio: 18 } as never);
  for (const call of [...Object.values(calls), staying]) expect(call).toHaveBeenCalledOnce();
  expect(leaving).not.toHaveBeenCalled();
});
