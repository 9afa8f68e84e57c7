// What the owner tells the output guard. test/simulation/devices/guard.test.ts shows the effect on pins.
import type { OutputGuard } from "@pi-controller/hardware";
import { DEVICE_HOLDER, type ReservationRecord } from "@pi-controller/hardware/schemas";
import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it, vi } from "vitest";
import { idOf, modeOf, recordOf } from "../../testing/ledger.fixture.ts";
import { Registry } from "../registry.ts";
import { Reservation } from "../reservation.ts";
import { MAX_NOTE_BYTES, noteOf, RESTART_MS, termsIn } from "./deadlines.ts";
import { Supervision } from "./supervision.ts";

const id = idOf(1);
const ofDevice = { holder: { userName: DEVICE_HOLDER, userId: null }, name: "pump" };
const on = { isOn: true, untilMs: Infinity, unattendedMs: 0, memo: "state" };

function start(
  record: Partial<ReservationRecord>,
  inherited: Record<string, { dueMs: number; note: string }> = {},
  problem: string | null = null,
) {
  const [clock, registry, stall] = [new VirtualClock(), new Registry(), { ms: 0 }];
  const watches = new Map<string, { dueMs: number; note: string }>(Object.entries(inherited));
  const guard = {
    problem,
    inherited: new Map(watches),
    watch: watches.set.bind(watches),
    forget: watches.delete.bind(watches),
    acknowledge: vi.fn(),
    discard: vi.fn(),
    observe: vi.fn<OutputGuard["observe"]>(),
  };
  const [emit, followGuard, onTrip] = [vi.fn(), vi.fn(), vi.fn()];
  const machineTime = { uptimeMs: () => clock.monotonic() + stall.ms };
  const supervision = new Supervision({
    stops: { current: undefined, onHalt: undefined, refusal: () => undefined },
    clock,
    registry,
    machineTime,
    followGuard,
    events: { emit },
    hardware: { guard },
    logger: silentLogger,
  } as never);
  const pin = new Reservation(
    recordOf(1, { resource: "GPIO18", mode: modeOf({ kind: "output" }), onExpire: "low", ...record }),
    [],
    "held",
  );
  registry.add(pin);
  supervision.start();
  supervision.observeTrips(onTrip);
  const trip = (name = id) => guard.observe.mock.lastCall?.[0]({ type: "tripped", name });
  return { clock, emit, followGuard, guard, onTrip, pin, registry, stall, supervision, trip, watches };
}

describe("a device's output", () => {
  it.each([
    [{}, undefined, 4_800, 0],
    [{ isOn: false }, undefined, Infinity, 0],
    [{ untilMs: 1_000 }, undefined, 1_040, 0],
    [{ unattendedMs: 9_000 }, undefined, 9_000, 9_000],
    [{ unattendedMs: 9_000 }, false, 9_000, 0],
    [{}, true, RESTART_MS, Infinity],
    [{ untilMs: 1_000 }, true, 1_040, Infinity],
  ])(
    "with %j (its peer comes back: %s) is due at %d ms, or %d ms after the peer's end",
    (terms, comesBack, dueMs, graceMs) => {
      const { supervision, watches } = start(ofDevice);
      supervision.setTerms(id, { ...on, ...terms });
      if (comesBack !== undefined) supervision.depart({ comesBack });
      expect(watches.get(id)).toMatchObject({ dueMs, graceMs });
    },
  );

  it("gets a later deadline every second, until the owner stops", async () => {
    const { clock, supervision, watches } = start(ofDevice);
    supervision.setTerms(id, on);
    await clock.advance(2_000);
    supervision.stop();
    await clock.advance(2_000);
    expect(watches.get(id)?.dueMs).toBe(6_800);
  });

  it("cannot be switched after a stall, until the drivers have made it safe", () => {
    const { emit, followGuard, guard, onTrip, pin, stall, supervision, trip, watches } = start(ofDevice);
    supervision.setTerms(id, on);
    stall.ms = 4_800;
    supervision.setTerms(id, on);
    supervision.update(pin);
    trip();
    expect([supervision.refusal(pin)?.code, watches.get(id)?.dueMs]).toEqual(["FAILED_PRECONDITION", 4_800]);
    expect([onTrip.mock.calls, followGuard.mock.calls]).toEqual([[[{ id, cause: "stall" }]], [[pin]]]);
    expect(emit.mock.calls).toEqual([
      ["gpio.guard.tripped", { resource: "GPIO18", name: "pump", cause: "the peer had stalled" }, undefined],
    ]);
    supervision.onSafe(pin, "stopped");
    expect([supervision.refusal(pin), watches.get(id)?.dueMs, guard.acknowledge.mock.calls]).toEqual([
      undefined,
      Infinity,
      [[id]],
    ]);
  });

  it.each([
    [{ untilMs: 1_000 }, ["time-limit"], 1],
    [{ untilMs: 6_000 }, ["stall"], 0],
    [{ isOn: false }, [], 1],
  ])("with %j reports a trip after ten seconds as %j", (terms, causes, acknowledged) => {
    const { guard, onTrip, stall, supervision, trip } = start(ofDevice);
    supervision.setTerms(id, { ...on, ...terms });
    stall.ms = 10_000;
    trip("unknown");
    trip();
    expect(onTrip.mock.calls.flat()).toEqual(causes.map((cause) => ({ id, cause })));
    expect(guard.acknowledge).toHaveBeenCalledTimes(acknowledged);
  });

  it("is no longer watched once its reservation has ended", () => {
    const { pin, supervision, watches } = start(ofDevice);
    supervision.setTerms(id, on);
    pin.phase = "ended";
    supervision.onSafe(pin, "ended");
    for (const each of [id, "unknown"]) supervision.setTerms(each, on);
    expect(watches.size).toBe(0);
  });

  it.each([
    [null, "state", true],
    [null, undefined, false],
    ["It has crashed", "state", false],
  ])("with the guard's problem %s and the memo %s is left to the guard: %s", (problem, memo, isLeft) => {
    const { emit, pin, supervision } = start(ofDevice, {}, problem);
    supervision.setTerms(id, { ...on, memo });
    expect(supervision.canHandOver(pin)).toBe(isLeft);
    expect(emit.mock.calls).toEqual(problem === null ? [] : [["gpio.guard.failed", { problem }, undefined]]);
  });

  it("keeps its terms if its memo is too long for the guard", () => {
    expect(termsIn(noteOf({ ...on, memo: "x".repeat(MAX_NOTE_BYTES) }))).toEqual({ ...on, memo: undefined });
  });
});

describe("the previous peer's output", () => {
  it.each([
    ["that is not due yet", 1, {}, true, 0],
    ["that has reached its time limit", 0, { untilMs: 0 }, true, 0],
    ["that was on for too long", 0, {}, false, 1],
    ["that was off for too long", 0, { isOn: false }, false, 0],
  ])("%s is taken over or reported", (_what, dueMs, terms, isKept, reports) => {
    const { emit, guard, pin, supervision, trip } = start(ofDevice, {
      [id]: { dueMs, note: noteOf({ ...on, ...terms }) },
    });
    expect([supervision.canHandOver(pin), [...supervision.memos()]]).toEqual([
      isKept,
      isKept ? [[id, "state"]] : [],
    ]);
    trip();
    expect(emit).toHaveBeenCalledTimes(reports);
    supervision.watch(pin);
    expect([emit.mock.calls.length, guard.acknowledge.mock.calls.length]).toEqual([reports, 1 - dueMs]);
  });

  it.each([
    [noteOf(on), true],
    ["", false],
  ])("with the note '%s' keeps the notes of rules alive: %s", (note, areKept) => {
    const { guard, supervision, watches } = start(
      {},
      { [id]: { dueMs: 1, note }, other: { dueMs: 1, note: "" }, "note:rule": { dueMs: 1, note: "1" } },
    );
    supervision.discardInherited((each) => each !== id);
    expect([guard.discard.mock.calls, watches.has("note:rule"), watches.has(id)]).toEqual([
      [["other"]],
      areKept,
      true,
    ]);
  });
});

describe("a program's pin", () => {
  it.each<[Partial<ReservationRecord>, object | undefined]>([
    [{}, { kind: "pin", line: 18, safe: { direction: "output", level: "low" } }],
    [{ onExpire: "input" }, { safe: { direction: "input" } }],
    [{ onExpire: "hold" }, { kind: "hold" }],
    [
      { mode: modeOf({ kind: "pwm", frequencyHz: 50, method: "hardware", inverted: true }) },
      {
        kind: "pin",
        safe: { activeLow: true },
        signal: { method: "hardware", frequencyHz: 50, inverted: true },
      },
    ],
    [
      { mode: modeOf({ kind: "pwm", frequencyHz: 50, method: "software" }) },
      { signal: { method: "software" } },
    ],
    [{ mode: modeOf({ kind: "input" }) }, undefined],
    [
      { resource: "i2c-1:0x20", mode: modeOf({ kind: "i2c" }), safeTransaction: { operations: [] } },
      { kind: "i2c", address: 32 },
    ],
  ])("with %j has the safe state %j", (record, target) => {
    const { pin, supervision, watches } = start(record);
    supervision.watch(pin);
    supervision.onSafe(pin, "stopped");
    expect([...watches.values()]).toMatchObject(target === undefined ? [] : [{ target, note: "" }]);
  });

  it.each<[Partial<ReservationRecord>, number, boolean, number, number]>([
    [{ keep: true }, 60_001, true, 60_041, Infinity],
    [{ keep: true }, 60_000, true, 60_040, 0],
    [{ keep: true }, 60_001, false, 60_041, 0],
    [{ keep: false }, 60_001, true, 60_041, 0],
    [{ keep: true, watchdogMs: 500 }, 60_001, true, 540, 0],
  ])(
    "with %j and a lease of %d ms (its peer comes back: %s) is due at %d ms",
    (record, endsAtMs, comesBack, dueMs, graceMs) => {
      const { pin, supervision, watches } = start(record);
      supervision.watch(pin);
      pin.endsAtMs = endsAtMs;
      supervision.updateLeases();
      expect(watches.get(id)).toMatchObject({ dueMs, graceMs: Infinity });
      supervision.depart({ comesBack });
      expect(watches.get(id)).toMatchObject({ graceMs });
    },
  );

  it("is no longer watched once it was given up", () => {
    const { pin, registry, supervision, watches } = start({});
    supervision.watch(pin);
    registry.forget(pin);
    supervision.updateLeases();
    expect(watches.size).toBe(0);
  });
});

describe("the notes of rules", () => {
  it("replace the previous peer's once a device controls an output", async () => {
    const { clock, supervision, watches } = start(ofDevice, {
      "note:old": { dueMs: 0, note: "1" },
      "note:recent": { dueMs: 1, note: "2" },
    });
    supervision.notes.set("new", 3);
    await clock.advance(0);
    expect(watches.has("note:new")).toBe(false);
    supervision.setTerms(id, on);
    expect([...watches.keys()]).toEqual([id, "note:new"]);
    expect(Object.fromEntries(supervision.notes.inherited)).toEqual({
      old: { data: 1, isRecent: false },
      recent: { data: 2, isRecent: true },
    });
  });

  it.each(["removed", "too long", "from a peer that stops for good"])(
    "leave the guard when they are %s",
    async (why) => {
      const { clock, supervision, watches } = start(ofDevice);
      supervision.setTerms(id, on);
      supervision.notes.set("rule", 3);
      supervision.setTerms(id, on);
      expect(watches.get("note:rule")).toEqual({ dueMs: Infinity, graceMs: RESTART_MS, note: "3" });
      if (why.startsWith("from")) supervision.depart({ comesBack: false });
      else supervision.notes.set("rule", why === "removed" ? undefined : "x".repeat(MAX_NOTE_BYTES));
      await clock.advance(0);
      expect(watches.has("note:rule")).toBe(false);
    },
  );
});
