import {
  createDevice,
  type DeviceSettings,
  deleteDevice,
  setDevice,
  updateDevice,
} from "@pi-controller/devices/contract";
import { clearStop, stopPins } from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { describe, expect, it } from "vitest";
import { Home, userWith } from "./home.ts";

const node = nodeIdOf(0);
const PLUG = { kind: "switch", mqtt: { tasmota: "plug" } } as const;
const ALWAYS = { device: "away", is: "off" } as const;

async function homeWith(settings: Partial<DeviceSettings> = {}, value?: "on") {
  const home = await Home.start();
  const plug = home.broker.addPlug("plug", home.clock);
  await home.add("away", { kind: "switch", virtual: true });
  await home.add("load", { ...PLUG, ...settings });
  if (value !== undefined) await home.set("load", value);
  await home.run(100);
  return { home, plug };
}

async function restartBroker(home: Home, downMs: number): Promise<void> {
  home.broker.setRunning(false);
  await home.run(downMs);
  home.broker.setRunning(true);
  await home.run(2_000);
}

describe("a switch on MQTT", () => {
  it("stays on while its node renews the device's timer, and goes off when the node dies", async () => {
    const { home, plug } = await homeWith({ class: "heater" }, "on");
    await home.run(200_000);
    expect(plug.switchings).toHaveLength(1);
    home.kill();
    await home.run(60_000);
    expect(plug.isOn).toBe(false);
  });

  it("ends a timed command without its node", async () => {
    const { home, plug } = await homeWith();
    await home.set("load", "on", 10);
    home.kill();
    await home.run(13_000);
    expect(plug.isOn).toBe(false);
  });

  it("cancels the device's timer when a lasting command replaces a timed one", async () => {
    const { home, plug } = await homeWith({ unattendedSeconds: "forever" });
    await home.set("load", "on", 10);
    await home.set("load", "on");
    await home.run(20_000);
    expect(plug.switchings).toHaveLength(1);
  });

  it("warns of a heater whose firmware has no timer", async () => {
    const { home, plug } = await homeWith({ class: "heater" });
    plug.hasTimedPower = false;
    await home.set("load", "on");
    expect((await home.state("load")).warning).toContain("no timer");
  });

  it("says that it did not switch on", async () => {
    const { home, plug } = await homeWith({ class: "heater" });
    plug.isLocked = true;
    await expect(home.set("load", "on")).rejects.toThrow("did not switch on: it last reported off");
    await home.run(12_000);
    expect(await home.state("load")).toMatchObject({
      values: { on: 0 },
      warning: expect.stringContaining("did not"),
    });
  });

  it("keeps trying to switch off, and holds its interlock meanwhile", async () => {
    const { home, plug } = await homeWith({ interlock: "pair" }, "on");
    await home.add("other", { kind: "switch", gpio: 17, interlock: "pair" });
    plug.isLocked = true;
    await expect(home.set("other", "on")).rejects.toThrow("did not switch off");
    plug.isLocked = false;
    await home.run(12_000);
    expect(await home.state("load")).toMatchObject({ status: "ok", values: { on: 0 } });
  });

  it("takes its own button as a command, to which its time limit applies", async () => {
    const { home, plug } = await homeWith({ maxOnSeconds: 100 });
    plug.switch(true);
    await home.run(99_000);
    expect(await home.state("load")).toMatchObject({ values: { on: 1 }, changedBy: { type: "mqtt" } });
    await home.run(1_500);
    expect(plug.isOn).toBe(false);
  });

  it("undoes its own button during a block", async () => {
    const { home, plug } = await homeWith();
    await home.addRule("guard", { while: ALWAYS, block: [{ device: "load" }] });
    plug.switch(true);
    await home.run(100);
    expect(plug.isOn).toBe(false);
  });

  it("is held off by the emergency stop, and stays off afterwards", async () => {
    const { home, plug } = await homeWith({}, "on");
    await home.call(stopPins, { id: node });
    expect(plug.isOn).toBe(false);
    await expect(home.set("load", "on")).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    plug.switch(true);
    await home.run(100);
    expect(plug.isOn).toBe(false);
    await home.call(clearStop, { id: node });
    await home.run(1_100);
    expect(await home.state("load")).toMatchObject({ status: "ok", values: { on: 0 } });
  });

  it("counts as safe in the answer to an emergency stop once it has reported off", async () => {
    const { home } = await homeWith({}, "on");
    expect((await home.call(stopPins, { id: node })).unsafe).toBeUndefined();
  });

  it("is named in the answer to an emergency stop that it has not obeyed", async () => {
    const { home, plug } = await homeWith({}, "on");
    plug.isLocked = true;
    expect((await home.call(stopPins, { id: node })).summary).toContain("may still be on: load on");
  });

  it("is named in the answer to an emergency stop while the broker is down", async () => {
    const { home } = await homeWith();
    home.broker.setRunning(false);
    expect((await home.call(stopPins, { id: node })).summary).toContain("may still be on: load on");
  });

  it("is not named in the answer to an emergency stop if it was unplugged while off", async () => {
    const { home, plug } = await homeWith();
    plug.setOnline(false);
    await home.run(100);
    expect((await home.call(stopPins, { id: node })).unsafe).toBeUndefined();
  });

  it("stays as its own button has set it when a sequence is stopped", async () => {
    const { home, plug } = await homeWith();
    const actions = [{ type: "set", device: "load", value: "on", forSeconds: 60 } as const];
    await home.addRule("run", { kind: "sequence", actions });
    await home.set("run", "on");
    for (const isOn of [false, true]) {
      await home.run(1_000);
      plug.switch(isOn);
    }
    await home.run(1_000);
    await home.set("run", "off");
    await home.run(1_000);
    expect(plug.isOn).toBe(true);
  });

  it("obeys an emergency stop that came and went while the broker was down", async () => {
    const { home, plug } = await homeWith({ unattendedSeconds: "forever" }, "on");
    home.broker.setRunning(false);
    await home.call(stopPins, { id: node });
    await home.call(clearStop, { id: node });
    await restartBroker(home, 5_500);
    expect(plug.isOn).toBe(false);
  });

  it.each([
    ["its node stops", (home: Home) => home.end()],
    ["it is deleted", (home: Home) => home.call(deleteDevice, { name: "load" })],
    [
      "it gets a pin instead",
      (home: Home) => home.call(updateDevice, { name: "load", unset: ["mqtt"], gpio: 17 }),
    ],
  ])("as a heater, goes off when %s", async (_what, act) => {
    const { home, plug } = await homeWith({ class: "heater" }, "on");
    await act(home);
    expect(plug.isOn).toBe(false);
  });

  it("stays on through an edit and a restart of the broker", async () => {
    const { home, plug } = await homeWith({}, "on");
    await home.call(updateDevice, { name: "load", maxOnSeconds: 600 });
    await restartBroker(home, 25_000);
    await home.run(100_000);
    expect(plug.switchings).toHaveLength(1);
    expect(home.eventsOf("failed")).toEqual([]);
  });

  it("returns to its rule after an outage in which its timer ran out", async () => {
    const { home, plug } = await homeWith();
    await home.addRule("run", { while: ALWAYS, keep: [{ device: "load", value: "on" }] });
    await home.run(100);
    await restartBroker(home, 120_000);
    expect(plug.switchings.map(({ isOn }) => isOn)).toEqual([true, false, true]);
  });

  it.each([
    ["heater", false],
    ["light", true],
  ] as const)("as a %s that comes back on after a power cut, stays on: %s", async (deviceClass, isOn) => {
    const { home, plug } = await homeWith({ class: deviceClass });
    plug.setOnline(false);
    await home.run(100);
    plug.switch(true);
    plug.setOnline(true);
    await home.run(1_000);
    expect(plug.isOn).toBe(isOn);
  });

  it("is left alone at a restart if it may be unattended forever", async () => {
    const { home, plug } = await homeWith({ unattendedSeconds: "forever" }, "on");
    await home.restart();
    await home.until(() => home.directory().stateOf("load").values["on"] === 1);
    await home.run(1_000);
    expect(plug.switchings).toHaveLength(1);
  });

  it.each([
    ["forever", true],
    [90, false],
  ] as const)(
    "with unattended: %s, stays on through a planned reboot: %s",
    async (unattendedSeconds, isOn) => {
      const { home, plug } = await homeWith({ unattendedSeconds }, "on");
      await home.finish(home.mesh.peer(0).parts.pins.pause("It is about to reboot"));
      expect(plug.isOn).toBe(isOn);
      await home.reboot(undefined, "shutdown");
      await home.until(() => home.directory().stateOf("load").values["on"] === Number(isOn));
      await home.run(1_000);
      expect(plug.isOn).toBe(isOn);
    },
  );

  it("shows as off when a first-generation Shelly has cut an overload", async () => {
    const { home } = await homeWith({ mqtt: { topic: "relay/0", commandTopic: "relay/0/command" } });
    home.clock.setTimer(() => home.broker.publish("relay/0", "on"), 500);
    await home.set("load", "on");
    home.broker.publish("relay/0", "overpower");
    await home.run(100);
    expect((await home.state("load")).values).toEqual({ on: 0 });
  });

  it("gives one pulse", async () => {
    const { home, plug } = await homeWith({ pulseMs: 500 }, "on");
    await home.run(5_000);
    expect(plug.switchings.map(({ isOn }) => isOn)).toEqual([true, false]);
  });

  it("does not take a retained state for an answer", async () => {
    const home = await Home.start();
    home.broker.publish("stat/plug/POWER", "OFF", true);
    expect((await home.add("load", PLUG)).state.problem).toContain("does not answer on stat/plug/RESULT");
  });

  it("cannot be added twice, which would get around its blocks", async () => {
    const { home } = await homeWith();
    await expect(
      home.add("twin", { kind: "switch", mqtt: { topic: "x", commandTopic: "cmnd/plug/POWER" } }),
    ).rejects.toThrow("used by the device load");
  });

  it("gets its topics only from a user who may set up the broker", async () => {
    const { home } = await homeWith();
    const as = {
      context: userWith([{ verbs: ["get", "create", "update"], resources: ["devices", "device-controls"] }]),
    };
    const mqtt = { tasmota: "other" };
    await expect(home.call(createDevice, { name: "mine", node, kind: "switch", mqtt }, as)).rejects.toThrow(
      "the MQTT broker",
    );
    await expect(home.call(updateDevice, { name: "load", mqtt }, as)).rejects.toThrow("the MQTT broker");
    await home.call(updateDevice, { name: "load", maxOnSeconds: 60 }, as);
  });
});

describe("a dimmer on MQTT", () => {
  it("is sent a step of one percent", async () => {
    const home = await Home.start();
    await home.add("lamp", { kind: "dimmer", mqtt: { topic: "level", commandTopic: "set" } });
    for (const level of [50, 51]) {
      home.clock.setTimer(() => home.broker.publish("level", String(level)), 500);
      await home.set("lamp", level);
    }
    expect(home.broker.sent.slice(-2)).toEqual(["set 50", "set 51"]);
  });

  it("fades with one command a second", async () => {
    const home = await Home.start();
    await home.add("lamp", { kind: "dimmer", mqtt: { topic: "level", commandTopic: "set" } });
    const levels: string[] = [];
    function answer(): void {
      for (const message of home.broker.sent.splice(0)) {
        const level = message.replace("set ", "");
        levels.push(level);
        home.broker.publish("level", level);
      }
      home.clock.setTimer(answer, 200);
    }
    answer();
    await home.run(1_000);
    await home.call(setDevice, { name: "lamp", value: 100, overSeconds: 5 });
    await home.run(20_000);
    expect(levels.join(" ")).toBe("20 40 60 80 100");
  });

  it("shows the level that it has reported", async () => {
    const home = await Home.start();
    await home.add("lamp", { kind: "dimmer", mqtt: { esphome: "shed/light/lamp" } });
    home.clock.setTimer(
      () => home.broker.publish("shed/light/lamp/state", { state: "ON", brightness: 51 }),
      500,
    );
    expect(await home.set("lamp", 5)).toMatchObject({ values: { level: 20 }, warning: "It was set to 5 %" });
  });
});

describe("a cover on MQTT", () => {
  const lastOrder = ({ broker }: Home) => broker.sent.findLast((message) => message.includes("/set "));

  async function blind() {
    const home = await Home.start();
    await home.add("blind", { kind: "cover", travelSeconds: 10, mqtt: { zigbee2mqtt: "Blind" } });
    const report = (position: number) => {
      home.broker.publish("zigbee2mqtt/Blind", { state: "OPEN", position });
      return home.run(100);
    };
    await report(100);
    return { home, report };
  }

  it("moves until it reports its target", async () => {
    const { home, report } = await blind();
    await home.set("blind", 40);
    await report(70);
    expect(await home.state("blind")).toMatchObject({
      values: { position: 70 },
      cover: { motion: "closing" },
    });
    await report(40);
    expect((await home.state("blind")).cover).toEqual({ motion: "stopped" });
  });

  it("says that it did not arrive", async () => {
    const { home } = await blind();
    await home.set("blind", "close");
    await home.run(16_000);
    expect(await home.state("blind")).toMatchObject({
      values: { position: 100 },
      warning: "It did not report reaching 0 %",
    });
  });

  it("halts at the emergency stop", async () => {
    const { home } = await blind();
    await home.set("blind", "close");
    await home.call(stopPins, { id: node });
    await expect(home.set("blind", "close")).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    expect(lastOrder(home)).toBe('zigbee2mqtt/Blind/set {"state":"STOP"}');
  });

  it("halts after an emergency stop that came while the broker was down", async () => {
    const { home } = await blind();
    await home.set("blind", "close");
    home.broker.setRunning(false);
    await home.call(stopPins, { id: node });
    await restartBroker(home, 1_000);
    expect(lastOrder(home)).toBe('zigbee2mqtt/Blind/set {"state":"STOP"}');
  });

  it("is named in the answer to an emergency stop that cannot reach it while it moves", async () => {
    const { home } = await blind();
    await home.set("blind", "close");
    home.broker.setRunning(false);
    expect((await home.call(stopPins, { id: node })).summary).toContain("may still be on: blind on");
  });

  it("returns to the position of its block after its own remote has moved it", async () => {
    const { home, report } = await blind();
    await home.add("away", { kind: "switch", virtual: true });
    await home.addRule("storm", { while: ALWAYS, block: [{ device: "blind", value: "open" }] });
    home.broker.sent.length = 0;
    await report(60);
    expect(home.broker.sent).toEqual(['zigbee2mqtt/Blind/set {"state":"OPEN"}']);
  });
});
