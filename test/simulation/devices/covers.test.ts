import {
  type DeviceSettings,
  deleteDevice,
  describeCover,
  getDevice,
  updateDevice,
} from "@pi-controller/devices/contract";
import type { BackupPart } from "@pi-controller/feature/backup";
import { expanderLine } from "@pi-controller/hardware/schemas";
import { clearStop, stopPins } from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { deleteRule, type RuleInput } from "@pi-controller/rules/contract";
import { seededRandom } from "@pi-controller/runtime";
import { describe, expect, it } from "vitest";
import {
  closedShutter,
  garage,
  garageThatIs,
  pulsesIn,
  relays,
  setContact,
  shutter,
  text,
} from "./covers.ts";
import { Home } from "./home.ts";

const node = { id: nodeIdOf(0) };

describe("a shutter", () => {
  it("finds an unknown position at the nearer end before it goes to its target", async () => {
    const home = await Home.start();
    await home.add("shutter", shutter);
    expect(text(home)).toBe("position unknown");
    await home.set("shutter", 70);
    expect(relays(home)).toEqual([5]);
    await home.run(12_000);
    expect(relays(home)).toEqual([6]);
    await home.run(3_000);
    expect([text(home), relays(home)]).toEqual(["70 % open", []]);
  });

  it("runs its whole travel to an end even if it seems to be there, and repeating that does not extend it", async () => {
    const home = await closedShutter();
    await home.set("shutter", "close");
    await home.run(10_500);
    await home.set("shutter", "close");
    expect(relays(home)).toEqual([6]);
    await home.run(600);
    expect([text(home), relays(home)]).toEqual(["closed", []]);
  });

  it("estimates its position from the travel time of each direction, without the dead time", async () => {
    const home = await closedShutter({ closeTravelSeconds: 5, deadTimeMs: 1_000 });
    await home.set("shutter", "open");
    await home.run(8_000);
    await home.set("shutter", "close");
    await home.run(1_000);
    const { values } = await home.set("shutter", "stop");
    expect(values["position"]).toBeCloseTo(60, -0.5);
  });

  it("stays off if it is stopped during the dead time", async () => {
    const home = await closedShutter();
    await home.set("shutter", "open");
    await home.run(4_000);
    const reversed = home.directory().operate("shutter", { value: "close" }, { type: "user" });
    await home.run(200);
    expect(relays(home)).toEqual([]);
    await home.set("shutter", "stop");
    await home.finish(reversed);
    await home.run(1_000);
    expect([text(home), relays(home)]).toEqual(["40 % open", []]);
  });

  it("goes up, stops and goes down with three toggles", async () => {
    const home = await closedShutter();
    const texts: string[] = [];
    for (let count = 0; count < 3; count++) {
      texts.push(describeCover(await home.set("shutter", "toggle")));
      await home.run(3_000);
    }
    expect(texts).toEqual(["opening", "30 % open", "closing"]);
  });

  it("emits events for the start and end of a movement, and none in between", async () => {
    const home = await closedShutter();
    await home.set("shutter", 40);
    await home.run(5_000);
    expect(home.eventsOf("operated")).toMatchObject(
      ["closing", "closed", "opening to 40 %", "40 % open"].map((to) => ({ to })),
    );
  });

  it("never has both relays on, and pauses between them, whatever it is told", async () => {
    const home = await closedShutter({ travelSeconds: 2 });
    const random = seededRandom(7);
    const values = ["open", "close", "stop", "toggle", 30, 70] as const;
    const lastOnMs = new Map<number, number>();
    for (let step = 0; step < 1_500; step++) {
      const value = values[Math.floor(random.next() * values.length * 6)];
      if (value !== undefined) void home.directory().operate("shutter", { value }, { type: "user" });
      await home.run(50);
      for (const gpio of relays(home)) {
        expect(home.clock.monotonic() - (lastOnMs.get(11 - gpio) ?? -Infinity)).toBeGreaterThanOrEqual(500);
        lastOnMs.set(gpio, home.clock.monotonic());
      }
    }
    expect(lastOnMs.size).toBe(2);
    await home.run(6_000);
    expect(relays(home)).toEqual([]);
  });

  it.each([
    ["a crash at rest", 5_000, "crash", "40 % open"],
    ["a crash while moving", 2_000, "crash", "position unknown"],
    ["a restart at rest", 5_000, "restart", "40 % open"],
  ])(
    "does not move after %s, and knows what it can of its position",
    async (_title, afterMs, how, expected) => {
      const home = await closedShutter();
      await home.set("shutter", 40);
      await home.run(afterMs);
      await (how === "crash" ? home.crash() : home.end().then(() => home.begin()));
      await home.run(1_000);
      expect([text(home), relays(home)]).toEqual([expected, []]);
    },
  );

  it("stops on an emergency stop, and does not resume when the stop is cleared", async () => {
    const home = await closedShutter();
    await home.set("shutter", "open");
    await home.run(3_000);
    await home.call(stopPins, node);
    await home.run(100);
    await expect(home.set("shutter", "close")).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    expect(await home.set("shutter", "stop")).toMatchObject({ status: "stopped" });
    await home.call(clearStop, node);
    await home.run(2_000);
    expect([text(home), relays(home)]).toEqual(["30 % open", []]);
  });

  it("halts for an edit, and forgets its position only if its relays change", async () => {
    const home = await closedShutter();
    await home.set("shutter", "open");
    await home.run(3_000);
    await home.call(updateDevice, { name: "shutter", travelSeconds: 20 });
    expect([text(home), relays(home)]).toEqual(["30 % open", []]);
    await home.set("shutter", "open");
    await home.call(updateDevice, { name: "shutter", openGpio: 6, closeGpio: 5 });
    expect([text(home), relays(home)]).toEqual(["position unknown", []]);
  });

  it("drops a rule's command that waits for its start if it is stopped meanwhile", async () => {
    const home = await closedShutter();
    const operate = (value: "open" | "stop") =>
      home.directory().operate("shutter", { value }, { type: "rule", name: "vent" });
    const commands: Promise<unknown>[] = [];
    home.machine().definitionsFile.beforeWrite = async () => {
      commands.push(operate("open"), operate("stop"));
    };
    await home.call(updateDevice, { name: "shutter", closeGpio: 17 });
    await home.finish(Promise.all(commands));
    await home.run(1_000);
    expect([commands.length, relays(home)]).toEqual([2, []]);
  });

  it("refuses to move or be rewired while an unplugged relay may be on", async () => {
    const home = await Home.start();
    const address = { chip: "mcp23017", bus: 1, address: 0x20 } as const;
    const { hardware, simulation } = home.mesh.peer(0);
    // Loads the expanders' code, which takes real time.
    await hardware.gpio.release(expanderLine({ ...address, pin: 0 }), "as-is");
    const board = simulation.expander(address);
    await home.add("shutter", { ...shutter, expander: "mcp23017" });
    await home.set("shutter", "open");
    board.plug(false);
    await home.run(2_000);
    await expect(home.set("shutter", "close")).rejects.toMatchObject({ code: "UNAVAILABLE" });
    const toHeader = { name: "shutter", ...shutter, replace: true };
    await expect(home.call(updateDevice, toHeader)).rejects.toThrow("did not switch off");
    board.plug(true);
    await home.run(60_000);
    expect(await home.state("shutter")).toMatchObject({ status: "ok", cover: { motion: "stopped" } });
    expect([text(home), board.level(5), board.level(6)]).toEqual(["position unknown", "low", "low"]);
  });
});

describe("a garage door", () => {
  it("is pulsed only if it is neither at its target nor moving towards it", async () => {
    const home = await garageThatIs("closed");
    await home.set("garage", "close");
    expect(await pulsesIn(home, 500)).toBe(0);
    await home.set("garage", "open");
    expect(await pulsesIn(home, 1_000)).toBe(1);
    await setContact(home, "open");
    await home.set("garage", "open");
    await expect(home.set("garage", "close")).rejects.toThrow("is still opening");
    expect(await pulsesIn(home, 11_000)).toBe(0);
    expect(describeCover(await home.set("garage", "open"))).toBe("open");
    expect(await pulsesIn(home, 500)).toBe(0);
  });

  it("tracks a movement by its remote control without attributing it to a user", async () => {
    const home = await garageThatIs("closed");
    await setContact(home, "open");
    expect(text(home, "garage")).toBe("opening");
    await home.run(10_000);
    expect([text(home, "garage"), (await home.state("garage")).changedBy]).toEqual(["open", undefined]);
  });

  it.each([
    ["open", "close"],
    ["closed", "open"],
  ] as const)("warns if it stays %s, and is not pulsed again", async (state, command) => {
    const home = await garageThatIs(state);
    await home.set("garage", command);
    expect(await pulsesIn(home, 30_000)).toBe(1);
    expect((await home.state("garage")).warning).toContain(`did not ${command}`);
  });

  it("is not pulsed by a restart, a cleared stop or an edit", async () => {
    const home = await garageThatIs("closed");
    await home.set("garage", "open");
    await home.crash();
    expect(await pulsesIn(home, 10_000)).toBe(0);
    await home.call(stopPins, node);
    await expect(home.set("garage", "toggle")).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    await home.call(clearStop, node);
    await home.call(updateDevice, { name: "garage", contactActiveLow: false });
    expect(await pulsesIn(home, 2_000)).toBe(0);
    expect(await home.state("garage")).toMatchObject({ cover: { motion: "stopped" } });
  });
});

describe("a rule for a cover", () => {
  type Body = Omit<RuleInput, "name">;
  const hot = { device: "air", above: 28 };
  const openWhenHot = (device: string): Record<string, Body> => ({
    standing: { while: hot, keep: [{ device, value: "open" }] },
    "standing with a duration": { while: { ...hot, forSeconds: 3 }, keep: [{ device, value: "open" }] },
    triggered: { when: { type: "reading", ...hot }, actions: [{ type: "set", device, value: "open" }] },
  });

  async function withSensor(home: Home): Promise<Home> {
    await home.add("air", { kind: "sensor", chip: "bme280", intervalSeconds: 2 });
    await home.run(3_000);
    return home;
  }

  async function textAt(home: Home, temperature: number | "unplugged"): Promise<string> {
    home.setTemperature(temperature);
    await home.run(25_000);
    return text(home);
  }

  it("does not move a shutter when a gap interrupts a duration that began with a restart", async () => {
    const home = await withSensor(await closedShutter());
    await home.addRule("vent", {
      when: { type: "reading", ...hot, forSeconds: 45 },
      actions: [{ type: "set", device: "shutter", value: "open" }],
    });
    home.setTemperature(30);
    await home.run(60_000);
    await home.set("shutter", 50);
    await home.run(10_000);
    await home.crash();
    await textAt(home, 30);
    await textAt(home, "unplugged");
    home.setTemperature(30);
    await home.run(60_000);
    expect(text(home)).toBe("50 % open");
  });

  it.each(Object.entries(openWhenHot("shutter")))(
    "moves a shutter when its condition begins, but not after a gap or a restart: %s",
    async (_form, rule) => {
      const home = await withSensor(await closedShutter());
      await home.addRule("vent", rule);
      expect(await textAt(home, 30)).toBe("open");
      await home.set("shutter", 50);
      expect([await textAt(home, "unplugged"), await textAt(home, 30)]).toEqual(["50 % open", "50 % open"]);
      await home.crash();
      expect([await textAt(home, 30), await textAt(home, 20)]).toEqual(["50 % open", "50 % open"]);
      expect([await textAt(home, "unplugged"), await textAt(home, 30)]).toEqual(["50 % open", "open"]);
    },
  );

  it.each(Object.entries(openWhenHot("garage")))(
    "pulses a door only for a change that it has seen: %s",
    async (_form, rule) => {
      const home = await withSensor(await garageThatIs("closed"));
      await home.addRule("vent", rule);
      const pulses: number[] = [];
      for (const temperature of ["unplugged", 30, 20, 30] as const) {
        home.setTemperature(temperature);
        pulses.push(await pulsesIn(home, 20_000));
      }
      expect(pulses).toEqual([0, 0, 0, 1]);
    },
  );

  it("moves a shutter when it is saved, and hands it to the next rule when its condition ends", async () => {
    const home = await withSensor(await closedShutter());
    await home.addRule("mild", { while: { ...hot, above: 10 }, keep: [{ device: "shutter", value: 60 }] });
    await home.addRule("hot", { while: hot, keep: [{ device: "shutter", value: "close" }] });
    const texts = [await textAt(home, 20), await textAt(home, 30), await textAt(home, 20)];
    expect(texts).toEqual(["60 % open", "closed", "60 % open"]);
    await textAt(home, 30);
    await home.call(deleteRule, { name: "hot" });
    expect(await textAt(home, 30)).toBe("closed");
  });

  it.each([
    ["stop", /^\d0 % open$/],
    [0, /^open$/],
  ] as const)("that is aborted before the step %s starts no movement", async (value, expected) => {
    const home = await withSensor(await closedShutter());
    const set = { type: "set", device: "shutter" } as const;
    await home.addRule("vent", {
      when: { type: "reading", ...hot },
      actions: [
        { ...set, value: "open" },
        { type: "wait", forSeconds: 60 },
        { ...set, value },
      ],
    });
    home.setTemperature(30);
    await home.until(() => relays(home).length > 0);
    await home.run(2_000);
    await home.call(deleteRule, { name: "vent" });
    expect(await textAt(home, 30)).toMatch(expected);
  });

  it("moves a shutter, but not a door, for a time trigger missed during a restart", async () => {
    const home = await closedShutter();
    await home.add("garage", garage);
    const at = new Date(home.clock.now() + 90_000).toISOString().slice(11, 16);
    await home.addRule("morning", {
      when: { type: "time", at, timeZone: "UTC" },
      actions: ["shutter", "garage"].map((device) => ({ type: "set", device, value: "toggle" })),
    });
    await home.end();
    await home.run(120_000);
    await home.begin();
    expect(await pulsesIn(home, 13_000)).toBe(0);
    expect(text(home)).toBe("open");
  });

  it("pulses no door for a time that passed before the clock was set", async () => {
    const home = await garageThatIs("closed");
    const at = new Date(home.clock.now() + 90_000).toISOString().slice(11, 16);
    await home.addRule("morning", {
      when: { type: "time", at, timeZone: "UTC" },
      actions: [{ type: "set", device: "garage", value: "toggle" }],
    });
    await home.end();
    await home.run(120_000);
    // Without a battery, the clock resumes where it stopped.
    home.machine().clockErrorMs = -120_000;
    await home.begin();
    home.machine().clockErrorMs = 0;
    expect(await pulsesIn(home, 90_000)).toBe(0);
    expect((await home.rule("morning")).lastFiredAt).not.toBeNull();
  });

  it("closes a door that was left open, once", async () => {
    const home = await garageThatIs("closed");
    await home.addRule("auto-close", {
      when: { type: "change", device: "garage", to: "open", forSeconds: 15 },
      actions: [{ type: "set", device: "garage", value: "close" }],
    });
    await setContact(home, "open");
    expect(await pulsesIn(home, 60_000)).toBe(1);
  });

  it.each([50, "stop", "off"])("cannot set a door to %s", async (value) => {
    const home = await withSensor(await garageThatIs("closed"));
    const actions = [{ type: "set" as const, device: "garage", value }];
    await expect(home.addRule("vent", { when: { type: "reading", ...hot }, actions })).rejects.toThrow(
      "must be open, close or toggle",
    );
  });
});

describe("a cover that moves to another node", () => {
  it("halts on the old one, and stands still on the new one", async () => {
    const home = await Home.start(2);
    await home.add("shutter", shutter);
    await home.set("shutter", "close");
    await home.run(12_000);
    await home.set("shutter", "open");
    const moved = await home.call(updateDevice, { name: "shutter", node: nodeIdOf(1) }, { at: 1 });
    await home.run(1_000);
    expect([moved.settings, describeCover(moved.state)]).toEqual([shutter, "position unknown"]);
    expect([relays(home), home.pins(1).level(5), home.pins(1).level(6)]).toEqual([[], "low", "low"]);
  });

  it("keeps both pins of a door, and does not pulse it", async () => {
    const home = await Home.start(2);
    await home.add("garage", garage, 1);
    await home.run(1_000);
    const moved = await home.call(updateDevice, { name: "garage", node: node.id });
    expect([moved.settings, await pulsesIn(home, 2_000)]).toEqual([garage, 0]);
  });
});

it("restores covers from a backup at rest, and without a shutter's position", async () => {
  const home = await closedShutter();
  await home.add("garage", garage);
  const part = home.feature().backupParts?.[0] as Required<BackupPart>;
  const saved = part.schema.parse(await part.save());
  for (const name of ["shutter", "garage"]) await home.call(deleteDevice, { name });
  for (const task of await part.takeOver(saved)) await home.finish(task.run());
  expect([await pulsesIn(home, 2_000), relays(home), text(home)]).toEqual([0, [], "position unknown"]);
  for (const [name, settings] of Object.entries({ shutter, garage }))
    expect((await home.call(getDevice, { name })).settings).toEqual(settings);
});

describe("the pins of a cover", () => {
  it("are all taken, and all released with it", async () => {
    const home = await garageThatIs("closed");
    const button: DeviceSettings = { kind: "button", gpio: 13 };
    await expect(home.add("bell", button)).rejects.toThrow("GPIO13 is used by the device garage");
    await home.call(deleteDevice, { name: "garage" });
    await home.add("bell", button);
  });

  it.each<[Partial<DeviceSettings>, string]>([
    [{ closeGpio: 13 }, "closeGpio"],
    [{ closeGpio: 5 }, "closeGpio"],
    [{ closeGpio: undefined }, "closeGpio"],
    [{ closeGpio: 16, expander: "mcp23017" }, "closeGpio"],
    [{ travelSeconds: undefined }, "travelSeconds"],
    [{ contactGpio: 7 }, "contactGpio"],
    [{ deadTimeMs: 0 }, "deadTimeMs"],
    [{ class: "heater" }, "class"],
  ])("refuse %j, naming %s", async (settings, field) => {
    const home = await garageThatIs("closed");
    await expect(home.add("shutter", { ...shutter, ...settings })).rejects.toMatchObject({
      details: { fields: [{ field }] },
    });
  });
});
