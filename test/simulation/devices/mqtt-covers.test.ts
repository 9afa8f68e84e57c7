// Covers on MQTT whose messages are echoed, late or lost.
import { type DeviceSettings, updateDevice } from "@pi-controller/devices/contract";
import { stopPins } from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { describe, expect, it } from "vitest";
import { plannedReboot } from "./covers.ts";
import { Home } from "./home.ts";

const SAFE = /^The outputs of .* are in their safe state/;
const UNCONFIRMED = /may still be on: blind/;
const TASMOTA = { mqtt: { tasmota: "blind" } };

/** An open Zigbee blind, unless the settings say otherwise. */
async function homeWith(settings: Partial<DeviceSettings> = {}) {
  const home = await Home.start();
  await home.add("blind", { kind: "cover", travelSeconds: 30, mqtt: { zigbee2mqtt: "Blind" }, ...settings });
  const publish = (topic: string, payload: object, thenMs = 100) => {
    home.broker.publish(topic, payload);
    return home.run(thenMs);
  };
  const report = async (...positions: number[]) => {
    for (const position of positions) await publish("zigbee2mqtt/Blind", { state: "OPEN", position }, 500);
  };
  await report(100);
  return {
    home,
    publish,
    report,
    tasmotaReports: (position: number, direction: number) =>
      publish("stat/blind/RESULT", { Shutter1: { Position: position, Direction: direction } }),
    count: (text: string) => home.broker.sent.filter((message) => message.includes(text)).length,
    /** @param answers what the cover publishes meanwhile, by the delay in ms */
    emergencyStop: async (answers: Record<number, object> = {}, topic = "zigbee2mqtt/Blind") => {
      for (const [delayMs, payload] of Object.entries(answers))
        home.clock.setTimer(() => home.broker.publish(topic, payload), Number(delayMs));
      return (await home.call(stopPins, { id: nodeIdOf(0) })).summary;
    },
  };
}

async function block(home: Home): Promise<void> {
  await home.add("calm", { kind: "switch", virtual: true });
  await home.addRule("storm", {
    while: { device: "calm", is: "off" },
    block: [{ device: "blind", value: "close" }],
  });
}

describe("an order to a cover on MQTT", () => {
  it("is not fulfilled by its echo, even a repeated one", async () => {
    const { home, report } = await homeWith();
    await home.set("blind", 10);
    await report(10, 10);
    expect(await home.state("blind")).toMatchObject({
      values: { position: 100 },
      cover: { motion: "closing" },
    });
  });

  it("counts as fulfilled after the travel time if only the echo comes", async () => {
    const { home, report } = await homeWith();
    await home.set("blind", 10);
    await report(10);
    await home.run(36_000);
    const { values, warning } = await home.state("blind");
    expect([values, warning]).toEqual([{ position: 10 }, undefined]);
  });

  it.each([
    ["blind", 3],
    ["garage", 1],
  ] as const)("is sent to a silent %s %i times", async (deviceClass, times) => {
    const { count, home } = await homeWith({ class: deviceClass });
    await home.set("blind", "close");
    await home.run(200_000);
    expect(count("CLOSE")).toBe(times);
  });

  it("is not repeated after somebody has halted the cover on its way", async () => {
    const { count, home, report } = await homeWith();
    await home.set("blind", "close");
    await report(90, 80);
    await home.run(60_000);
    expect(count("CLOSE")).toBe(1);
  });

  it.each<[string, (home: Home) => Promise<void>]>([
    ["restart", (home) => home.restart()],
    ["reboot", plannedReboot],
  ])("is given again after a %s has halted the cover", async (_outage, interrupt) => {
    const { home } = await homeWith();
    await home.set("blind", "close");
    await interrupt(home);
    await home.run(1_000);
    expect(home.broker.sent.join().match(/CLOSE|STOP/g)).toEqual(["CLOSE", "STOP", "CLOSE"]);
  });
});

describe("a block of a cover on MQTT", () => {
  it("keeps giving its order, and keeps warning", async () => {
    const { count, home } = await homeWith();
    await block(home);
    await home.run(200_000);
    const before = count("CLOSE");
    await home.run(60_000);
    expect(count("CLOSE")).toBe(before + 1);
    expect((await home.state("blind")).warning).toContain("did not report reaching 0 %");
  });

  it.each(["the cover has arrived", "it has ended"])("sends nothing more once %s", async (end) => {
    const { count, home, report } = await homeWith();
    await block(home);
    await home.run(60_000);
    await (end === "it has ended" ? home.set("calm", "on") : report(0));
    const before = count("CLOSE");
    await home.run(200_000);
    expect(count("CLOSE")).toBe(before);
  });

  it("repeats its order although the bridge is stuck at the last direction", async () => {
    const { count, home, publish } = await homeWith();
    await block(home);
    for (let report = 0; report < 25; report++)
      await publish("zigbee2mqtt/Blind", { position: 50, moving: "DOWN" }, 4_000);
    expect(count("CLOSE")).toBeGreaterThan(1);
  });

  it("does not trust a position from the bridge's cache", async () => {
    const { count, home, publish, report } = await homeWith();
    await publish("zigbee2mqtt/bridge/state", { state: "online" });
    await report(0);
    await block(home);
    await home.run(6_000);
    expect(count("CLOSE")).toBe(2);
  });
});

describe("the emergency stop of a cover on MQTT", () => {
  it("reaches one that its own remote has set off", async () => {
    const { count, emergencyStop, report } = await homeWith();
    await report(97);
    expect([await emergencyStop(), count("STOP")]).toEqual([expect.stringMatching(UNCONFIRMED), 1]);
  });

  it("needs no confirmation from one that was seen to arrive", async () => {
    const { count, emergencyStop, home, report } = await homeWith();
    await home.set("blind", 10);
    await report(10, 60, 20, 10);
    expect([await emergencyStop(), count("STOP")]).toEqual([expect.stringMatching(SAFE), 1]);
  });

  it("reaches a silent motor once the broker is back", async () => {
    const { count, emergencyStop, home } = await homeWith();
    home.broker.setRunning(false);
    await emergencyStop();
    home.broker.setRunning(true);
    await home.run(60_000);
    expect(count("STOP")).toBe(1);
  });

  it.each([{ esphome: "hall/cover/blind" }, { topic: "rts", commandTopic: "rts/set" }])(
    "does not send the resting motor %j to its favourite position",
    async (mqtt) => {
      const { count, emergencyStop } = await homeWith({ mqtt });
      await emergencyStop();
      expect(count("STOP")).toBe(0);
    },
  );

  it.each([
    ["succeeds if the position stays the same for a second", [10, 90], 90, SAFE],
    ["names one whose position still changes", [10, 90], 87, UNCONFIRMED],
    ["names one that only repeats where it started", [10], 100, UNCONFIRMED],
  ])("%s", async (_claim, reports, position, summary) => {
    const { emergencyStop, home, report } = await homeWith();
    await home.set("blind", 10);
    await report(...reports);
    expect(await emergencyStop({ 1050: { position } })).toMatch(summary);
  });

  it("succeeds if the cover says that it has stopped", async () => {
    const { emergencyStop, tasmotaReports } = await homeWith(TASMOTA);
    await tasmotaReports(90, -1);
    const answer = { Shutter1: { Position: 88, Direction: 0 } };
    expect(await emergencyStop({ 50: answer }, "stat/blind/RESULT")).toMatch(SAFE);
  });

  it("is repeated while the cover does not answer", async () => {
    const { count, emergencyStop, home } = await homeWith();
    await home.set("blind", "close");
    await emergencyStop();
    await home.run(3_000);
    expect([count("STOP"), count("CLOSE")]).toEqual([3, 1]);
  });

  it("is sent once to a motor that cannot be asked", async () => {
    const { count, emergencyStop, home } = await homeWith({
      mqtt: { topic: "rts", commandTopic: "rts/set" },
    });
    await home.set("blind", "close");
    await emergencyStop();
    await home.run(60_000);
    expect(count("STOP")).toBe(1);
  });

  it("names a moving door, which takes no stop", async () => {
    const { count, emergencyStop, home } = await homeWith({ class: "garage" });
    await home.set("blind", "close");
    expect([await emergencyStop(), count("STOP")]).toEqual([expect.stringMatching(UNCONFIRMED), 0]);
  });
});

describe("a cover with invertPosition", () => {
  it("forgets the position that it read before the setting was changed", async () => {
    const { home } = await homeWith();
    await home.call(updateDevice, { name: "blind", invertPosition: true });
    expect((await home.state("blind")).values).toEqual({});
  });

  it("is closed at its own 100", async () => {
    const { count, home, tasmotaReports } = await homeWith({ ...TASMOTA, invertPosition: true });
    await home.set("blind", "close");
    await tasmotaReports(62, -1);
    await tasmotaReports(100, 0);
    const { values, warning } = await home.state("blind");
    expect([count("ShutterClose1"), values, warning]).toEqual([1, { position: 0 }, undefined]);
  });

  it.each([false, true])("is sent to 80 for 20 after a restart (blockable: %s)", async (isBlockable) => {
    const { home } = await homeWith({ ...TASMOTA, invertPosition: true });
    if (isBlockable) await block(home).then(() => home.set("calm", "on"));
    await home.restart();
    await home.run(1_000);
    await home.set("blind", 20);
    expect(home.broker.sent.at(-1)).toBe("cmnd/blind/ShutterPosition1 80");
  });
});
