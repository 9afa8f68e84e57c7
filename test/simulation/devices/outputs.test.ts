import type { DeviceCommand } from "@pi-controller/device-model";
import { type DeviceSettings, deleteDevice, setDevice, updateDevice } from "@pi-controller/devices/contract";
import {
  clearStop,
  listReservations,
  releasePin,
  reservePin,
  setPinQuota,
  stopPins,
} from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

const node = nodeIdOf(0);
const relay: DeviceSettings = { kind: "switch", gpio: 17 };

async function homeWith(settings: Partial<DeviceSettings>): Promise<Home> {
  const home = await Home.start();
  await home.add("pump", { ...relay, ...settings });
  return home;
}

const level = (home: Home) => home.pins().level(17);

describe("a switch", () => {
  it("starts off, drives an active-low relay, and records who switched it", async () => {
    const home = await homeWith({ activeLow: true, afterRestart: "on" });
    expect(level(home)).toBe("high");
    expect(await home.set("pump", "toggle")).toMatchObject({
      status: "ok",
      values: { on: 1 },
      changedBy: { type: "user", name: "ada" },
    });
    expect(level(home)).toBe("low");
    const again = await home.directory().operate("pump", { value: 1 }, { type: "rule", name: "night" });
    expect(again.changedBy).toEqual({ type: "user", name: "ada" });
    await home.run(10);
    expect(home.eventsOf("operated")).toEqual([{ name: "pump", to: "on", by: "ada" }]);
    await home.call(deleteDevice, { name: "pump" });
    expect(level(home)).toBe("high");
    expect((await home.call(listReservations, {})).items).toEqual([]);
  });

  it("ends a timed command, unless another command replaces it", async () => {
    const home = await homeWith({});
    expect((await home.set("pump", "on", 10)).until).toBeDefined();
    await home.run(10_100);
    expect(await home.state("pump")).toMatchObject({ values: { on: 0 }, changedBy: { type: "timer" } });
    await home.set("pump", "on", 10);
    await home.set("pump", "on");
    await home.run(20_000);
    expect(level(home)).toBe("high");
  });

  it.each([{ maxOnSeconds: 10 }, { pulseMs: 10_000 }])("cannot be kept on beyond %o", async (limit) => {
    const home = await homeWith(limit);
    await home.set("pump", "on");
    await home.run(9_000);
    await home.set("pump", "on", 3_600);
    expect(level(home)).toBe("high");
    await home.run(1_100);
    expect(level(home)).toBe("low");
  });

  it("keeps trying to turn off when the hardware fails at its deadline", async () => {
    const home = await homeWith({ maxOnSeconds: 5 });
    await home.set("pump", "on");
    home.pins().failWrites(17, 1);
    await home.run(5_200);
    expect(await home.state("pump")).toMatchObject({ status: "failed", values: {} });
    await home.run(1_000);
    expect(level(home)).toBe("low");
    expect([home.eventsOf("failed").length, home.eventsOf("recovered").length]).toEqual([1, 1]);
  });

  it("changes its pin before saving, and responds after saving", async () => {
    const home = await homeWith({ afterRestart: "last" });
    const disk = Promise.withResolvers<void>();
    home.machine().statesFile.beforeWrite = () => disk.promise;
    const answers: unknown[] = [];
    const answered = home.directory().operate("pump", { value: 1 }, { type: "rule" });
    void answered.then((state) => answers.push(state));
    await home.run(0);
    expect([level(home), answers.length]).toEqual(["high", 0]);
    disk.resolve();
    await answered;
  });

  it("limits the saves and events of a rule that constantly toggles two switches", async () => {
    const home = await homeWith({ afterRestart: "last" });
    await home.add("fan", { ...relay, gpio: 22, afterRestart: "last" });
    for (let count = 1; count <= 251; count++) {
      await home.directory().operate("pump", { value: count % 2 }, { type: "rule" });
      await home.directory().operate("fan", { value: 1 - (count % 2) }, { type: "rule" });
    }
    await home.run(6_000);
    expect(home.machine().statesFile.writes).toBeLessThan(110);
    expect(home.eventsOf("operated")).toHaveLength(40);
    await home.crash();
    expect([level(home), home.pins().level(22)]).toEqual(["high", "low"]);
  });

  it.each([{ value: "off" }, { value: "on", forSeconds: 1 }] as const)(
    "saves %o at once, however busy it has been",
    async (last) => {
      const home = await homeWith({ afterRestart: "last" });
      const operate = (command: DeviceCommand) => home.directory().operate("pump", command, { type: "rule" });
      for (let count = 1; count <= 201; count++) await operate({ value: count % 2 });
      await home.run(5_100);
      await operate({ value: "on" });
      await operate(last);
      const acknowledged = home.machine().statesFile.text;
      home.kill();
      await home.run(10_000);
      home.machine().statesFile.text = acknowledged;
      await home.begin();
      expect(level(home)).toBe("low");
    },
  );

  it.each([2, 0.5])("rejects %s", async (value) => {
    const home = await homeWith({});
    await expect(home.set("pump", value)).rejects.toMatchObject({
      details: { fields: [{ field: "value" }] },
    });
  });
});

describe("PWM", () => {
  const dutyCycle = (home: Home) => home.mesh.peer(0).simulation.pwm.signalAt(18)?.dutyCycle;

  it("returns a dimmer to its last level, and stops an active-low one at the high level", async () => {
    const home = await homeWith({ kind: "dimmer", gpio: 18, activeLow: true });
    await home.set("pump", 40);
    await home.set("pump", "toggle");
    expect(dutyCycle(home)).toBe(1);
    expect((await home.set("pump", "on")).values).toEqual({ level: 40 });
    expect(dutyCycle(home)).toBeCloseTo(0.6);
    await expect(home.set("pump", 101)).rejects.toThrow("from 0 to 100");
    await home.call(stopPins, { id: node });
    expect(home.pins().level(18)).toBe("high");
  });

  it("keeps a dimmer's last level when its settings change while it is off", async () => {
    const home = await homeWith({ kind: "dimmer", gpio: 18 });
    await home.set("pump", 40);
    await home.set("pump", "off");
    await home.call(updateDevice, { name: "pump", maxOnSeconds: 60 });
    expect((await home.set("pump", "on")).values).toEqual({ level: 40 });
  });

  it("leaves a servo alone until it is set, and maps angles to pulse widths", async () => {
    const home = await homeWith({
      kind: "servo",
      gpio: 18,
      minPulseMicroseconds: 500,
      maxPulseMicroseconds: 2_500,
    });
    expect(await home.state("pump")).toHaveProperty("values", {});
    expect(dutyCycle(home)).toBe(0);
    await home.set("pump", 90, 1);
    expect(dutyCycle(home)).toBeCloseTo(0.075, 4);
    await home.run(1_100);
    expect(dutyCycle(home)).toBeCloseTo(0.025, 4);
  });

  it("does not fade a servo with releaseWhenOff through its low angles when it goes off", async () => {
    const home = await homeWith({ kind: "servo", gpio: 18, releaseWhenOff: true });
    await home.set("pump", 90);
    await home.call(setDevice, { name: "pump", value: "off", overSeconds: 10 });
    expect(dutyCycle(home)).toBe(0);
  });

  it("ends the signal of a servo with releaseWhenOff when its time runs out", async () => {
    const home = await homeWith({ kind: "servo", gpio: 18, releaseWhenOff: true });
    await home.set("pump", 90, 1);
    expect(dutyCycle(home)).toBeCloseTo(0.075, 4);
    await home.run(1_100);
    expect(dutyCycle(home)).toBe(0);
  });
});

describe("after a restart", () => {
  it.each([
    ["off", "on", "low"],
    ["on", "off", "high"],
    ["last", "on", "high"],
    ["last", "off", "low"],
  ] as const)("a switch with %s that was %s is %s", async (afterRestart, before, after) => {
    const home = await homeWith({ afterRestart });
    await home.set("pump", "on");
    await home.set("pump", before);
    await home.crash();
    expect(level(home)).toBe(after);
    expect((await home.state("pump")).changedBy?.type).toBe(afterRestart === "last" ? "user" : "restart");
  });

  it.each(["on", "last"] as const)("the maximum on time keeps counting, with %s", async (afterRestart) => {
    const home = await homeWith({ afterRestart, maxOnSeconds: 60 });
    await home.set("pump", "on");
    await home.run(20_000);
    await home.crash(10_000);
    await home.crash(10_000);
    await home.run(15_000);
    expect(level(home)).toBe("high");
    await home.run(5_000);
    expect(level(home)).toBe("low");
  });

  it.each([
    ["first", "high"],
    ["second", "low"],
  ])("a timed command with a clock in 1970, in the %s boot, leaves the pin %s", async (bootId, after) => {
    const home = await homeWith({ afterRestart: "last" });
    await home.set("pump", "on", 600);
    Object.assign(home.machine(), { bootId, clockErrorMs: -home.clock.now() });
    await home.crash(1_000);
    expect(level(home)).toBe(after);
  });

  /** The power fails, and the node boots with the time that it had then. @returns a function that corrects the time */
  async function bootWithStaleClock(home: Home, outageMs: number): Promise<() => Promise<void>> {
    Object.assign(home.machine(), { bootId: "second", clockErrorMs: -outageMs });
    home.isClockSet = false;
    await home.crash(outageMs);
    return async () => {
      home.machine().clockErrorMs = 0;
      home.confirmTime();
      await home.run(1);
    };
  }

  it.each([
    ["a timed command", {}, 600],
    ["a command with a longest time on", { maxOnSeconds: 600 }, undefined],
  ])(
    "%s waits for the time after a boot, and then ends when it was due to",
    async (_, settings, forSeconds) => {
      const home = await homeWith({ afterRestart: "last", ...settings });
      await home.set("pump", "on", forSeconds);
      const confirmTime = await bootWithStaleClock(home, 300_000);
      expect(level(home)).toBe("low");
      await confirmTime();
      await home.run(280_000);
      expect(level(home)).toBe("high");
      await home.run(20_000);
      expect(level(home)).toBe("low");
    },
  );

  it("a command is restored even if the rule that first switched the output on is suspended", async () => {
    const home = await homeWith({ afterRestart: "last" });
    await home.add("away", { kind: "switch", virtual: true });
    await home.addRule(
      "keep",
      { while: { device: "away", is: "off" }, keep: [{ device: "pump", value: "on" }] },
      "bea",
    );
    await home.set("pump", "on");
    home.removeAsStolen("bea");
    await home.reboot();
    expect(level(home)).toBe("high");
  });

  it("a timed command that ran out during a power cut does not resume", async () => {
    const home = await homeWith({ afterRestart: "last" });
    await home.set("pump", "on", 60);
    const confirmTime = await bootWithStaleClock(home, 300_000);
    await confirmTime();
    expect(level(home)).toBe("low");
  });

  it("a timed command does not resume if someone has switched the output off during the wait", async () => {
    const home = await homeWith({ afterRestart: "last" });
    await home.set("pump", "on", 600);
    const confirmTime = await bootWithStaleClock(home, 1_000);
    await home.set("pump", "off");
    await confirmTime();
    expect(level(home)).toBe("low");
  });

  it("a person's command without a time limit does not wait for the time", async () => {
    const home = await homeWith({ afterRestart: "last" });
    await home.set("pump", "on");
    await bootWithStaleClock(home, 1_000);
    expect(level(home)).toBe("high");
  });

  it("a node whose list of devices was lost releases their pins", async () => {
    const home = await homeWith({});
    home.machine().definitionsFile.text = undefined;
    await home.crash();
    expect(await home.names()).toEqual([]);
    expect((await home.call(listReservations, {})).items).toEqual([]);
  });
});

describe("the emergency stop", () => {
  it("holds an output, which stays off when the stop is cleared", async () => {
    const home = await homeWith({ afterRestart: "last" });
    await home.set("pump", "on");
    await home.call(stopPins, { id: node });
    expect(await home.state("pump")).toMatchObject({
      status: "stopped",
      values: { on: 0 },
      changedBy: { type: "stop" },
    });
    await expect(home.set("pump", "on")).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    await home.call(clearStop, { id: node });
    await home.run(1_100);
    expect(await home.state("pump")).toMatchObject({ status: "ok", values: { on: 0 } });
    await home.crash();
    expect(level(home)).toBe("low");
    await home.set("pump", "on");
    await home.crash();
    expect(level(home)).toBe("high");
  });

  it("keeps an output off if the peer dies before it could save that", async () => {
    const home = await homeWith({ afterRestart: "last" });
    await home.set("pump", "on");
    const savedAsOn = home.machine().statesFile.text;
    await home.call(stopPins, { id: node });
    await home.call(clearStop, { id: node });
    home.machine().statesFile.text = savedAsOn;
    await home.crash();
    expect([level(home), (await home.state("pump")).changedBy]).toEqual(["low", { type: "stop" }]);
  });

  it("is not confused with the pause before a planned restart", async () => {
    const home = await homeWith({ afterRestart: "last" });
    await home.set("pump", "on");
    await home.finish(home.mesh.peer(0).parts.pins.pause("The node restarts"));
    await home.run(3_000);
    expect((await home.state("pump")).status).toBe("stopped");
    await expect(home.set("pump", "off")).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    await home.end();
    await home.begin();
    expect(level(home)).toBe("high");
  });
});

describe("reservations", () => {
  const usersPin = { node, resource: "GPIO22", mode: { kind: "output" }, ttlMs: null } as const;

  it("conflict both ways, and a rejected change leaves the device unchanged", async () => {
    const home = await homeWith({});
    await home.set("pump", "on");
    await expect(home.call(reservePin, { ...usersPin, resource: "GPIO17" })).rejects.toThrow("(pump)");
    await home.call(reservePin, usersPin);
    const taken = { code: "ALREADY_EXISTS", details: { fields: [{ field: "gpio" }] } };
    await expect(home.add("fan", { kind: "switch", gpio: 22 })).rejects.toMatchObject(taken);
    await expect(home.add("fan", relay)).rejects.toThrow("GPIO17 is used by the device pump");
    await expect(home.call(updateDevice, { name: "pump", gpio: 22 })).rejects.toMatchObject(taken);
    expect([await home.names(), level(home)]).toEqual([["pump"], "high"]);
  });

  it("count against the quota of the devices namespace", async () => {
    const home = await homeWith({});
    await home.call(setPinQuota, { namespace: "devices", pins: 1 });
    await home.run(1_000);
    await expect(home.add("fan", { ...relay, gpio: 22 })).rejects.toMatchObject({
      code: "RESOURCE_EXHAUSTED",
    });
  });

  it("are rolled back when the disk is full", async () => {
    const home = await homeWith({});
    const full = Object.assign(new Error("No space"), { code: "ENOSPC" });
    home.machine().definitionsFile.beforeWrite = () => Promise.reject(full);
    await expect(home.add("fan", { ...relay, gpio: 22 })).rejects.toMatchObject({
      code: "RESOURCE_EXHAUSTED",
    });
    await expect(home.call(updateDevice, { name: "pump", activeLow: true })).rejects.toThrow("ENOSPC");
    expect((await home.call(listReservations, {})).items).toMatchObject([{ mode: { activeLow: false } }]);
    await home.set("pump", "on");
    expect(level(home)).toBe("high");
  });

  it("can be released by force, which fails the device until its pin is free again", async () => {
    const home = await homeWith({});
    await home.set("pump", "on");
    const [held] = (await home.call(listReservations, {})).items;
    await home.call(releasePin, { id: held?.id ?? "", force: "true" });
    await home.run(100);
    expect(await home.state("pump")).toMatchObject({
      status: "failed",
      problem: expect.stringContaining("released by force"),
    });
    await home.run(30_000);
    expect(await home.state("pump")).toMatchObject({ status: "ok", values: { on: 0 } });
  });

  it("stay, with the output's state, unless a change affects the wiring", async () => {
    const home = await homeWith({ room: "Shed" });
    await home.set("pump", "on");
    await home.run(5_000);
    await home.call(updateDevice, { name: "pump", displayName: "Pump" });
    const changed = await home.call(updateDevice, { name: "pump", maxOnSeconds: 8, unset: ["room"] });
    expect(changed.settings).toEqual({ ...relay, displayName: "Pump", maxOnSeconds: 8 });
    expect(level(home)).toBe("high");
    await home.run(3_100);
    expect(level(home)).toBe("low");

    await home.set("pump", "on");
    const moved = await home.call(updateDevice, { name: "pump", gpio: 22, replace: true });
    expect(moved).toMatchObject({ displayName: "pump", state: { values: { on: 0 } } });
    expect(level(home)).toBe("low");
    expect((await home.call(listReservations, {})).items).toMatchObject([{ resource: "GPIO22" }]);
  });
});
