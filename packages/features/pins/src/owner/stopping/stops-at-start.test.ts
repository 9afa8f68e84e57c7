import { idleInput } from "@pi-controller/hardware";
import type { EmergencyStop } from "@pi-controller/hardware/schemas";
import { sleep } from "@pi-controller/runtime";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { GpioPolicy } from "../../contract/schemas/safety.ts";
import { type Setting, settingDigest, settingsCollection } from "../../settings/setting.ts";
import { author, codeOf, OwnerFixture, originOf } from "../../testing/owner.fixture.ts";
import type { AlarmKind } from "../components.ts";
import type { OwnedReservation } from "../pin-owner.ts";

const policy: GpioPolicy = {
  onUnderVoltage: "stop",
  onOverTemperature: "stop",
  clear: "with-the-alarm",
  boardMilliwatts: null,
};

/** Stops must be known before any output is driven, and before any request is answered. */
describe("at startup, the owner", () => {
  let machine: OwnerFixture;
  let motor: OwnedReservation;
  beforeEach(async () => {
    machine = new OwnerFixture();
    await machine.begin();
    motor = await machine.reserve({ resource: "GPIO17", ttlMs: null, onExpire: "low" });
    expect(await machine.write(motor, "high")).toBe("ok");
  });
  afterEach(() => machine.cleanUp());

  const stopOfAll = (): EmergencyStop => {
    const since = new Date(machine.clock.now()).toISOString();
    return { id: "stop-of-all", cause: "user", by: "ada", reason: "", since };
  };
  const stopped = async () => [machine.level(17), await machine.write(motor, "high")];
  const alarm = (kind: AlarmKind) => async () => {
    await machine.finish(machine.limits.policyStore.save(policy, author()));
    return () => machine.service.onAlarm(kind, true);
  };
  const ask = (ofMesh?: EmergencyStop) => () => {
    const stopping = ofMesh
      ? machine.service.obeyStop(ofMesh)
      : machine.owner.stop({ reason: "" }, originOf());
    stopping.catch(() => undefined);
  };

  let version = Date.parse("2030-01-01");
  const putSigned = async (id: string, value: object) => {
    const setting = { id, version: ++version, value: value as Setting["value"] };
    const signature = `ada/${settingDigest(setting)}`;
    const { mesh } = machine.documents;
    await mesh.collection(settingsCollection).put(id, { ...setting, signature, witness: null });
  };
  const cutPower = async () => {
    machine.disk.cutPower();
    await machine.kill();
    await machine.hardware.gpio.configure(new Map([[17, idleInput]]));
    await machine.hardware.gpio.release(17, "input");
    machine.reboot();
  };
  /** @returns the level of GPIO17 after each line setup from now on */
  const watchMotor = () => {
    const levels: string[] = [];
    const { gpio } = machine.hardware;
    const configure = gpio.configure.bind(gpio);
    gpio.configure = async (lines) => {
      await configure(lines);
      levels.push(machine.drives(17));
    };
    return levels;
  };

  const causes: [string, () => Promise<() => void>][] = [
    ["an under-voltage alarm", alarm("under-voltage")],
    ["an over-temperature alarm", alarm("over-temperature")],
    ["a user", async () => ask()],
    ["a user for all nodes", async () => ask(stopOfAll())],
  ];

  it.each(causes)(
    "keeps a stop by %s that was not yet in a document when the power failed",
    async (_, prepare) => {
      const stop = await prepare();
      // The simulated card delays the document store only.
      machine.disk.stall(60_000);
      stop();
      await machine.settle();
      expect(await stopped()).toEqual(["low", "FAILED_PRECONDITION"]);
      machine.disk.isFull = true;
      await cutPower();
      machine.disk.isFull = false;
      await machine.run(60_000);
      await machine.begin();
      expect(await stopped()).toEqual(["low", "FAILED_PRECONDITION"]);
    },
  );

  it("does not publish a stop from the lease file again, if a later one with its id has been cleared", async () => {
    const stop = stopOfAll();
    await machine.finish(machine.service.obeyStop(stop));
    const since = new Date(Date.parse(stop.since) + 1).toISOString();
    await machine.finish(machine.service.stop({ comesBack: false }));
    await machine.finish(putSigned("stop/stop-of-all", { ...stop, since, clearedBy: "ada" }));
    await cutPower();
    await machine.begin();
    await machine.run(10_000);
    expect([machine.settings.stops(), machine.level(17)]).toEqual([[], "low"]);
  });

  it("keeps a stop that was set on a full disk during an interrupted wait for the mesh", async () => {
    // The lease file has to reach the card first, because a full disk cannot create it again.
    await machine.run(60_000);
    await cutPower();
    machine.catchUp = async () => {
      machine.disk.isFull = true;
      await machine.owner.stop({ reason: "" }, originOf());
      throw new Error("interrupted");
    };
    await expect(machine.begin()).rejects.toThrow("interrupted");
    await cutPower();
    machine.disk.isFull = false;
    machine.catchUp = async () => true;
    await machine.begin();
    expect(await stopped()).toEqual(["low", "FAILED_PRECONDITION"]);
  });

  it("keeps a stop cleared if the power failed right after it was cleared", async () => {
    await machine.finish(machine.owner.stop({ reason: "" }, originOf()));
    await machine.run(60_000);
    await machine.finish(machine.owner.clear(undefined, originOf()));
    await cutPower();
    await machine.begin();
    expect(await machine.write(motor, "high")).toBe("ok");
  });

  it.each<[string, () => Promise<unknown>]>([
    ["other nodes report a stop", () => putSigned("stop/stop-of-all", stopOfAll())],
    ["somebody stops this node", () => machine.owner.stop({ reason: "" }, originOf())],
  ])("never drives an output if %s while it waits for the mesh", async (_, stop) => {
    await cutPower();
    const levels = watchMotor();
    machine.settingCheckMs = 100;
    machine.catchUp = async () => {
      await stop();
      return true;
    };
    await machine.begin();
    expect(new Set(levels)).toEqual(new Set(["low"]));
    expect(await stopped()).toEqual(["low", "FAILED_PRECONDITION"]);
  });

  it("keeps outputs safe until written, after a stop was set and cleared while it was off", async () => {
    await cutPower();
    const levels = watchMotor();
    machine.catchUp = async () => {
      await putSigned("stop/stop-of-all", { ...stopOfAll(), clearedBy: "ada" });
      return true;
    };
    await machine.begin();
    machine.catchUp = async () => true;
    await machine.settle();
    await machine.restart();
    expect(new Set(levels)).toEqual(new Set(["low"]));

    expect(await machine.write(motor, "high")).toBe("ok");
    await cutPower();
    await machine.begin();
    expect(machine.drives(17)).toBe("high");
  });

  const missStop = () => putSigned("stop/stop-of-all", { ...stopOfAll(), clearedBy: "ada" });

  it("notices a missed stop that reuses the id of an earlier one", async () => {
    await machine.finish(missStop());
    await machine.run(60_000);
    await cutPower();
    machine.catchUp = () => missStop().then(() => true);
    await machine.begin();
    expect(machine.drives(17)).toBe("low");
  });

  it("keeps outputs safe if a stop is reported and then cleared while it waits for the mesh", async () => {
    await cutPower();
    machine.catchUp = async () => {
      const stop = stopOfAll();
      await putSigned("stop/stop-of-all", stop);
      await sleep(machine.clock, 1_000);
      await putSigned("stop/stop-of-all", { ...stop, clearedBy: "ada" });
      return true;
    };
    await machine.begin();
    expect(machine.drives(17)).toBe("low");
  });

  it("remembers a missed stop after an interrupted start", async () => {
    await cutPower();
    machine.catchUp = async () => {
      await missStop();
      await sleep(machine.clock, 1_000);
      throw new Error("interrupted");
    };
    await expect(machine.begin()).rejects.toThrow("interrupted");
    await cutPower();
    machine.catchUp = async () => true;
    await machine.begin();
    expect(machine.drives(17)).toBe("low");
  });

  it("restores outputs if no other node responds, and waits longer after a boot", async () => {
    const waits: unknown[] = [];
    machine.catchUp = async (limits) => {
      waits.push(limits);
      return false;
    };
    await machine.run(60_000);
    await machine.restart();
    await cutPower();
    await machine.begin();
    expect(waits).toEqual([
      { networkMs: 0, answerMs: 8_000 },
      { networkMs: 180_000, answerMs: 15_000 },
    ]);
    expect(machine.drives(17)).toBe("high");
    expect(machine.log).toContainEqual(expect.stringContaining("No other node answered"));
  });

  it("does not wait for the mesh if it has no outputs", async () => {
    await machine.release(motor);
    await machine.reserve({ resource: "GPIO18", mode: { kind: "input" }, ttlMs: null });
    machine.catchUp = () => Promise.reject(new Error("The mesh was asked"));
    await machine.restart();
    expect(await machine.list()).toHaveLength(1);
  });

  it("counts the wait for the mesh against leases, but not against watchdogs", async () => {
    await machine.release(motor);
    const mode = { initial: "high" };
    await machine.reserve({ resource: "GPIO17", mode, ttlMs: 2_000, onExpire: "low" });
    const watched = await machine.reserve({ resource: "GPIO18", ttlMs: null, watchdogMs: 2_000 });
    await machine.kill();
    const levels = watchMotor();
    machine.catchUp = () => sleep(machine.clock, 3_000).then(() => true);
    await machine.begin();
    expect(new Set(levels)).toEqual(new Set(["low"]));
    expect(await machine.write(watched, "high")).toBe("ok");
  });

  it.each(causes)(
    "keeps a stop by %s that was not yet in a document when the process was killed",
    async (_, prepare) => {
      const stop = await prepare();
      machine.disk.stall(60_000);
      stop();
      await machine.settle();
      expect(await stopped()).toEqual(["low", "FAILED_PRECONDITION"]);
      await machine.kill();
      await machine.run(60_000);
      await machine.begin();
      expect(await stopped()).toEqual(["low", "FAILED_PRECONDITION"]);
      // The motor also stays off once the stop is cleared.
      await machine.finish(
        machine.owner.clear(
          (await machine.finish(machine.owner.describe())).stops.map(({ id }) => id),
          originOf(),
        ),
      );
      await machine.finish(machine.settings.clearStops(author()));
      await machine.restart();
      expect(await stopped()).toEqual(["low", "ok"]);
    },
  );

  it("keeps a stop cleared if the process was killed right after it was cleared", async () => {
    await machine.finish(machine.owner.stop({ reason: "" }, originOf()));
    await machine.finish(machine.owner.clear(undefined, originOf()));
    await machine.restart();
    expect(await machine.write(motor, "high")).toBe("ok");
  });

  it.each<AlarmKind>(["under-voltage", "over-temperature"])(
    "checks for %s before restoring outputs if the policy stops them for it",
    async (kind) => {
      await machine.finish(machine.limits.policyStore.save(policy, author()));
      await machine.kill();
      let levelWhenMeasured: string | undefined;
      machine.simulation.pins.set(17, "low");
      machine.alarms = async () => {
        levelWhenMeasured = machine.drives(17);
        return [kind];
      };
      await machine.begin();
      // Still as the previous process left it: nothing has driven it since.
      expect(levelWhenMeasured).toBe("high");
      expect(await stopped()).toEqual(["low", "FAILED_PRECONDITION"]);
      expect(machine.service.stoppedFor()).toEqual([kind]);
      machine.service.onAlarm(kind, false);
      await machine.settle();
      expect(await stopped()).toEqual(["low", "ok"]);
    },
  );

  it("continues if the hardware measurement hangs", async () => {
    await machine.finish(machine.limits.policyStore.save(policy, author()));
    await machine.kill();
    machine.alarms = () => new Promise(() => {});
    await machine.begin();
    expect(await stopped()).toEqual(["high", "ok"]);
  });

  it("applies mesh-wide settings that arrive while it is starting", async () => {
    machine.settingCheckMs = 100;
    machine.whileStarting = () => putSigned("quota/default", { namespace: "default", pins: 1 });
    await machine.restart();
    expect(await codeOf(machine.reserve({ resource: "GPIO18" }))).toBe("RESOURCE_EXHAUSTED");
    machine.alarms = async () => ["under-voltage"];
    machine.whileStarting = () => putSigned("policy", policy);
    await machine.restart();
    expect(await stopped()).toEqual(["low", "FAILED_PRECONDITION"]);
    machine.alarms = async () => [];
    await machine.finish(machine.owner.clear(["policy-under-voltage"], originOf()));
    expect(await machine.write(motor, "high")).toBe("ok");
    machine.whileStarting = () => putSigned("stop/stop-of-all", stopOfAll());
    await machine.restart();
    expect(await stopped()).toEqual(["low", "FAILED_PRECONDITION"]);
  });
});
