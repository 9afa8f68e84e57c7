import { DEVICE_HOLDER, type EmergencyStop } from "@pi-controller/hardware/schemas";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { GpioPolicy } from "../../contract/schemas/safety.ts";
import { author, codeOf, OwnerFixture, originOf, user } from "../../testing/owner.fixture.ts";

describe("emergency stops", () => {
  let machine: OwnerFixture;
  beforeEach(async () => {
    machine = new OwnerFixture();
    await machine.begin();
  });
  afterEach(() => machine.cleanUp());

  const stop = (by = originOf()) => machine.finish(machine.owner.stop({ reason: "smoke" }, by));
  const clear = (ids?: readonly string[]) => machine.finish(machine.owner.clear(ids, originOf()));
  const setPolicy = (policy: Partial<GpioPolicy>) => {
    const defaults = { onUnderVoltage: "nothing", onOverTemperature: "nothing", clear: "by-hand" } as const;
    const record = { ...defaults, boardMilliwatts: null, ...policy };
    return machine.finish(machine.limits.policyStore.save(record, author()));
  };

  it.each(["low", "high", "input"] as const)(
    "accept off, and leave the safe state %s as it is",
    async (onExpire) => {
      const [on, off] = onExpire === "high" ? (["low", "high"] as const) : (["high", "low"] as const);
      const held = await machine.reserve({ resource: "GPIO17", onExpire });
      await machine.write(held, on);
      await stop();
      const safe = machine.drives(17);
      expect(await machine.write(held, off)).toBe("ok");
      expect([await machine.write(held, on), machine.drives(17)]).toEqual(["FAILED_PRECONDITION", safe]);
    },
  );

  it("do not confirm off for a pin that has failed to stop", async () => {
    const held = await machine.reserve({ resource: "GPIO17", onExpire: "low" });
    await machine.write(held, "high");
    const repair = machine.breakGpio([17]);
    await stop();
    expect(await machine.write(held, "low")).toBe("FAILED_PRECONDITION");
    repair();
  });

  it("make every output safe immediately, before anything is saved", async () => {
    const low = await machine.reserve({ resource: "GPIO17", onExpire: "low" });
    const held = await machine.reserve({ resource: "GPIO18", onExpire: "hold" });
    await machine.write(low, "high");
    await machine.write(held, "high");
    machine.disk.isFull = true;
    const stopping = machine.owner.stop({ reason: "smoke" }, originOf());
    // Synchronously, before any promise resolves.
    expect([machine.level(17), machine.level(18)]).toEqual(["low", "low"]);
    expect(await machine.finish(stopping)).toMatchObject({ problems: { isPublished: false } });
    // The stop is still active.
    expect(await machine.write(low, "high")).toBe("FAILED_PRECONDITION");
    machine.disk.isFull = false;
  });

  it("name the programs that hold an output, or have asked for one since the stop began", async () => {
    const device = { ...originOf(), requester: { ...user(DEVICE_HOLDER), userId: null } };
    await machine.reserve({ resource: "GPIO17" });
    await machine.reserve({ resource: "GPIO22", mode: { kind: "input" } });
    await machine.reserve({ resource: "GPIO23" }, device);
    await stop();
    await codeOf(machine.reserve({ resource: "GPIO24" }));
    await clear();
    await stop();
    await codeOf(machine.reserve({ resource: "GPIO18", purpose: "job blink" }));
    expect((await machine.owner.describe()).stoppedPrograms).toMatchObject([
      { resource: "GPIO17", who: "ada" },
      { resource: "GPIO18", who: "job blink (ada)" },
    ]);
  });

  it("block writing and reserving outputs, but not inputs or renewals", async () => {
    const held = await machine.reserve({ resource: "GPIO17", ttlMs: 1_000 });
    const input = await machine.reserve({ resource: "GPIO22", mode: { kind: "input" } });
    const [stood] = (await stop()).stops;
    expect(stood).toMatchObject({ cause: "user", by: "ada", reason: "smoke" });
    expect(await machine.write(held, "high")).toBe("FAILED_PRECONDITION");
    expect(await codeOf(machine.reserve({ resource: "GPIO18" }))).toBe("FAILED_PRECONDITION");
    expect(await codeOf(machine.reserve({ resource: "GPIO23", mode: { kind: "input" } }))).toBe("ok");
    const renewal = { token: held.record.token ?? "" };
    expect(await codeOf(machine.finish(machine.owner.renew(held.record.id, renewal, originOf())))).toBe("ok");
    machine.simulation.pins.set(22, "high");
    const seen = (await machine.list()).find(({ record }) => record.id === input.record.id);
    expect(seen?.observed).toMatchObject({ level: "high", stopped: false });
    await machine.release(held);
    expect(machine.told("gpio.stop.set")).toMatchObject([{ scope: "node", by: "ada" }]);
  });

  it("are logged once each when set, when a pin fails to stop, and when cleared", async () => {
    await machine.reserve({ resource: "GPIO17", mode: { initial: "high" }, onExpire: "low" });
    const repair = machine.breakGpio([17]);
    await stop();
    await stop();
    await machine.run(60_000);
    expect(machine.log.filter((text) => text.startsWith("Emergency stop by ada"))).toHaveLength(2);
    expect(
      machine.log.filter((text) => text.includes("Could not put a pin into its safe state")),
    ).toHaveLength(1);
    repair();
    await machine.run(60_000);
    expect(machine.log.filter((text) => text.includes("has reached its safe state"))).toHaveLength(1);
    await clear();
    await machine.run(1_000);
    expect(machine.log.filter((text) => text.includes("Emergency stop cleared"))).toHaveLength(2);
  });

  it("reject a write, which succeeds with the same key after they are cleared", async () => {
    const held = await machine.reserve({ resource: "GPIO17" });
    await stop();
    const by = originOf("ada", "key-00001");
    expect(await machine.write(held, "high", by)).toBe("FAILED_PRECONDITION");
    await clear();
    expect(await machine.write(held, "high", by)).toBe("ok");
    await machine.write(held, "low");
    // This time the write is applied.
    expect(await machine.write(held, "high", by)).toBe("ok");
    expect(machine.level(17)).toBe("low");
  });

  it("take effect when they reuse the idempotency key of a cleared stop", async () => {
    const held = await machine.reserve({ resource: "GPIO17", onExpire: "low" });
    const by = originOf("ada", "key-00001");
    for (let time = 0; time < 2; time++) {
      expect(await machine.write(held, "high")).toBe("ok");
      await machine.finish(machine.owner.stop({ reason: "smoke" }, by));
      expect(machine.level(17)).toBe("low");
      expect(await machine.write(held, "high")).toBe("FAILED_PRECONDITION");
      await clear();
    }
  });

  it("persist across a restart until cleared, and outputs stay safe afterwards", async () => {
    const held = await machine.reserve({ resource: "GPIO17", ttlMs: null, onExpire: "low" });
    await machine.write(held, "high");
    await stop();
    await machine.restart();
    expect(machine.level(17)).toBe("low");
    expect(await machine.write(held, "high")).toBe("FAILED_PRECONDITION");
    expect(await machine.list()).toMatchObject([{ observed: { stopped: true } }]);
    expect(await clear([])).toHaveLength(1);
    expect(await clear()).toEqual([]);
    expect(machine.level(17)).toBe("low");
    expect(await machine.list()).toMatchObject([{ record: { desired: null }, observed: { stopped: true } }]);
    expect(await machine.write(held, "high")).toBe("ok");
    expect(machine.level(17)).toBe("high");
    expect(await machine.list()).toMatchObject([{ observed: { stopped: false, level: "high" } }]);
    expect(machine.told("gpio.stop.cleared")).toMatchObject([{ scope: "node", by: "ada" }]);
  });

  it("leave an output safe after clearing and a restart, until it is written", async () => {
    const held = await machine.reserve({
      resource: "GPIO17",
      ttlMs: null,
      keep: false,
      onExpire: "low",
      mode: { initial: "high" },
    });
    await stop();
    await clear();
    await machine.restart();
    expect(machine.level(17)).toBe("low");
    expect(await machine.write(held, "high")).toBe("ok");
    expect(machine.level(17)).toBe("high");
  });

  it("discard a value that was still being saved", async () => {
    const held = await machine.reserve({ resource: "GPIO17", ttlMs: null, onExpire: "low" });
    const { id, token } = held.record;
    const write = { id, token: token ?? "", value: { level: "high" } } as const;
    for (let turns = 0; turns < 15; turns++) {
      const writing = machine.owner.write([write], originOf());
      // Let the write advance by this many turns.
      for (let turn = 0; turn < turns; turn++) await Promise.resolve();
      await stop();
      await machine.finish(writing);
      await clear();
      await machine.restart();
      expect(machine.level(17), `after ${turns} turns`).toBe("low");
    }
  });

  it("of the whole mesh apply through the document until they are cleared there", async () => {
    const held = await machine.reserve({ resource: "GPIO17", ttlMs: null, onExpire: "high" });
    const record: EmergencyStop = {
      id: "stop-of-all",
      cause: "user",
      by: "eve",
      reason: "",
      since: new Date(machine.clock.now()).toISOString(),
    };
    await machine.finish(machine.settings.putStop(record, author("eve")));
    await machine.settle();
    expect(machine.level(17)).toBe("high");
    expect(await machine.write(held, "low")).toBe("FAILED_PRECONDITION");
    await machine.restart();
    expect(await machine.write(held, "low")).toBe("FAILED_PRECONDITION");
    await machine.finish(machine.settings.clearStops(author()));
    await machine.settle();
    expect(await machine.write(held, "low")).toBe("ok");
  });

  it("of the whole mesh are published by a node that obeys them, if nobody else does so", async () => {
    const since = new Date(machine.clock.now()).toISOString();
    const record: EmergencyStop = { id: "stop-of-all", cause: "user", by: "eve", reason: "", since };
    expect(await machine.finish(machine.service.obeyStop(record))).toEqual({ unsafe: [], isSaved: true });
    expect(await codeOf(machine.reserve({ resource: "GPIO18" }))).toBe("FAILED_PRECONDITION");
    expect(machine.settings.stops()).toEqual([]);
    await machine.run(5_000);
    expect(machine.settings.stops()).toEqual([record]);
  });

  it("require separate rights to set and to clear", async () => {
    const watcher = {
      ...originOf("eve"),
      requester: user("eve", ({ resource }) => resource === "gpio-stops"),
    };
    expect(await codeOf(machine.owner.stop({ reason: "" }, watcher))).toBe("PERMISSION_DENIED");
    expect(await codeOf(machine.owner.clear(undefined, watcher))).toBe("PERMISSION_DENIED");
  });

  it("delay grants to queued requests until they are cleared", async () => {
    const held = await machine.reserve({ resource: "GPIO18" });
    await machine.reserve({ resource: "GPIO18", waitMs: 60_000 }, originOf("bob"));
    await stop();
    await machine.release(held);
    expect(await machine.list()).toMatchObject([{ record: { state: "waiting" } }]);
    await clear();
    await machine.settle();
    expect(await machine.list()).toMatchObject([{ record: { state: "granted" } }]);
  });

  it("are set and cleared by alarms according to the policy", async () => {
    const held = await machine.reserve({ resource: "GPIO17", ttlMs: null });
    machine.service.onAlarm("under-voltage", true);
    expect(await machine.write(held, "high")).toBe("ok");
    await setPolicy({ onUnderVoltage: "stop", onOverTemperature: "stop" });
    await machine.settle();
    // The alarm is already on, and now takes effect.
    expect(await machine.write(held, "high")).toBe("FAILED_PRECONDITION");
    machine.service.onAlarm("under-voltage", false);
    await machine.settle();
    expect(await machine.write(held, "high")).toBe("FAILED_PRECONDITION");
    await clear(["policy-under-voltage"]);
    await setPolicy({ onOverTemperature: "stop", clear: "with-the-alarm" });
    machine.service.onAlarm("over-temperature", true);
    machine.service.onAlarm("over-temperature", true);
    await machine.settle();
    expect(await machine.finish(machine.owner.describe())).toMatchObject({
      stops: [{ cause: "over-temperature", by: "policy" }],
    });
    machine.service.onAlarm("over-temperature", false);
    await machine.settle();
    expect(await machine.write(held, "high")).toBe("ok");
    expect(machine.told("gpio.stop.set").map(({ cause }) => cause)).toEqual([
      "under-voltage",
      "over-temperature",
    ]);
  });

  it("are saved as soon as the disk recovers, unless they were already cleared", async () => {
    const held = await machine.reserve({ resource: "GPIO17", ttlMs: null, onExpire: "low" });
    const stopOnFullDisk = async () => {
      machine.disk.isFull = true;
      expect(await stop()).toMatchObject({ problems: { isPublished: false, isSaved: true } });
      machine.disk.isFull = false;
    };
    await stopOnFullDisk();
    await machine.run(15_000);
    await machine.restart();
    expect(await machine.write(held, "high")).toBe("FAILED_PRECONDITION");
    await clear();
    await stopOnFullDisk();
    await clear();
    await machine.run(15_000);
    await machine.restart();
    expect(await machine.write(held, "high")).toBe("ok");
  });

  it("do not trip the watchdog of a holder who keeps trying to write", async () => {
    const held = await machine.reserve({ resource: "GPIO17", watchdogMs: 500 });
    await stop();
    for (let times = 0; times < 5; times++) {
      await machine.run(400);
      expect(await machine.write(held, "high")).toBe("FAILED_PRECONDITION");
    }
    await clear();
    expect(await machine.write(held, "high")).toBe("ok");
    await stop();
    await machine.run(500);
    expect(await machine.write(held, "high")).toBe("ABORTED");
  });

  it("stop PWM and leave its pin low", async () => {
    const pwm = await machine.reserve({ resource: "GPIO12", mode: { kind: "pwm", frequencyHz: 50 } });
    const { id, token } = pwm.record;
    const write = { id, token: token ?? "", value: { dutyCycle: 0.5 } };
    expect(await machine.finish(machine.owner.write([write], originOf()))).toMatchObject([
      { observed: { dutyCycle: 0.5, frequencyHz: 50, level: null } },
    ]);
    expect(machine.simulation.pwm.signalAt(12)).toMatchObject({ dutyCycle: 0.5 });
    await stop();
    expect(machine.simulation.pwm.signalAt(12)).toBeNull();
    await clear();
    await machine.finish(machine.owner.write([write], originOf()));
    expect(machine.simulation.pwm.signalAt(12)).toMatchObject({ dutyCycle: 0.5 });
  });
});
