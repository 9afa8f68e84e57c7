import type { DeviceSettings } from "@pi-controller/devices/contract";
import { clearStop, stopPins } from "@pi-controller/pins/contract";
import { contextOf, nodeIdOf } from "@pi-controller/pins/testing";
import type { RuleInput } from "@pi-controller/rules/contract";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

type Rule = Omit<RuleInput, "name">;
type Step = (home: Home) => Promise<unknown> | void;

const LAMP = 18;
const FLOAT = 24;
const air: DeviceSettings = {
  kind: "sensor",
  chip: "ds18b20",
  serial: "28-000000000001",
  intervalSeconds: 2,
};
const on = { type: "set", device: "lamp", value: "on" } as const;
const off = { ...on, value: "off" } as const;
const keep: Rule["keep"] = [{ device: "lamp", value: "on" }];
const closed = { device: "float", is: "on" } as const;
const closes = { type: "change", device: "float", to: "on" } as const;
const cold = { device: "air", below: 18, hysteresis: 2 };
const thermostat = {
  sensor: "air",
  output: "lamp",
  target: 20,
  hysteresis: 2,
  minOnSeconds: 0,
  minOffSeconds: 0,
};

const add =
  (name: string, settings: DeviceSettings): Step =>
  (home) =>
    home.add(name, settings);
const set =
  (...command: Parameters<Home["set"]>): Step =>
  (home) =>
    home.set(...command);
const rule =
  (spec: Rule, name = "rule"): Step =>
  (home) =>
    home.addRule(name, spec);
const float =
  (state: "open" | "closed"): Step =>
  (home) =>
    home.setContact(FLOAT, state);
const pass =
  (seconds: number): Step =>
  (home) =>
    home.run(seconds * 1_000);
const wait = (forSeconds: number) => ({ type: "wait", forSeconds }) as const;
const reads =
  (temperature: number): Step =>
  (home) => {
    home.readers.set(air.serial ?? "", async () => ({ temperature }));
    return home.run(2_000);
  };
const unplug: Step = (home) =>
  void home.readers.set(air.serial ?? "", () => Promise.reject(new Error("No answer")));

async function homeAfter(steps: readonly Step[], lamp: Partial<DeviceSettings> = {}): Promise<Home> {
  const home = await Home.start(1, { isGuarded: true });
  await home.add("lamp", { kind: "switch", gpio: LAMP, unattendedSeconds: 90, ...lamp });
  await home.add("float", { kind: "contact", gpio: FLOAT });
  await home.add("air", air);
  for (const step of steps) await step(home);
  home.pinsDelayMs = 2_000;
  return home;
}

interface Situation {
  readonly lamp?: Partial<DeviceSettings>;
  readonly steps: readonly Step[];
  readonly isOn: boolean;
  /** The edges of the next 100 s. */
  readonly edges?: readonly string[];
}

const offAt = (seconds: number) => ({ isOn: true, edges: [`${LAMP} off at ${seconds} s`] });
const onAt = (seconds: number) => ({ isOn: false, edges: [`${LAMP} on at ${seconds} s`] });
const fan: DeviceSettings = { kind: "switch", gpio: 22, interlock: "fan", unattendedSeconds: 90 };
const fallback: Rule = { when: { type: "reading", ...cold }, actions: [on], onStale: "on" };

const situations: Record<string, Situation> = {
  "a command": { steps: [set("lamp", "on")], isOn: true },
  "a timed command": { steps: [set("lamp", "on", 60)], ...offAt(60) },
  "a pulse": { lamp: { pulseMs: 3_000 }, steps: [set("lamp", "on")], ...offAt(3) },
  "a maximum on-time": { lamp: { maxOnSeconds: 70 }, steps: [set("lamp", "on"), pass(10)], ...offAt(60) },
  "an output that is off despite afterRestart": { lamp: { afterRestart: "on" }, steps: [], isOn: false },
  "a dimmer": { lamp: { kind: "dimmer" }, steps: [set("lamp", 40)], isOn: true },
  "a servo": { lamp: { kind: "servo" }, steps: [set("lamp", 0)], isOn: true },
  "an interlock": {
    lamp: { interlock: "fan" },
    steps: [add("fan", { ...fan, afterRestart: "on" }), set("lamp", "on")],
    isOn: true,
  },
  "a dead time": {
    lamp: { interlock: "fan", deadTimeMs: 50_000 },
    steps: [add("fan", fan), set("lamp", "on")],
    ...onAt(50),
  },
  "an interlock taken from a standing rule": {
    lamp: { interlock: "fan" },
    steps: [
      add("fan", fan),
      rule({ while: closed, keep: [{ device: "fan", value: "on" }] }),
      float("closed"),
      pass(1),
      set("lamp", "on"),
    ],
    isOn: true,
  },
  "a standing rule within its hysteresis": {
    steps: [rule({ while: cold, keep }), reads(17), reads(19)],
    isOn: true,
  },
  "a duration that is over": {
    steps: [rule({ while: { ...closed, forSeconds: 50 }, keep }), float("closed"), pass(60)],
    isOn: true,
  },
  "a duration that is running": {
    steps: [rule({ while: { ...closed, forSeconds: 50 }, keep }), float("closed")],
    ...onAt(50),
  },
  "a negated duration": {
    steps: [rule({ while: { not: { ...closed, forSeconds: 20 } }, keep }), float("closed"), pass(30)],
    isOn: false,
  },
  "an off delay": {
    steps: [rule({ while: closed, keep, offDelaySeconds: 50 }), float("closed"), float("open")],
    ...offAt(50),
  },
  "a standing rule past the maximum on-time": {
    lamp: { maxOnSeconds: 5 },
    steps: [rule({ while: closed, keep }), float("closed"), pass(6)],
    isOn: false,
  },
  "a standing rule that reaches the maximum on-time": {
    lamp: { maxOnSeconds: 5 },
    steps: [rule({ while: closed, keep }), float("closed")],
    ...offAt(5),
  },
  "an override of a standing on": {
    steps: [rule({ while: closed, keep }), float("closed"), set("lamp", "off")],
    isOn: false,
  },
  "an override of a standing off": {
    steps: [
      rule({ while: closed, keep: [{ device: "lamp", value: "off" }] }),
      float("closed"),
      set("lamp", "on"),
    ],
    isOn: true,
  },
  "a standing rule without its input": {
    steps: [rule({ while: cold, keep, onStale: "on" }), unplug, pass(20)],
    isOn: true,
  },
  "a virtual switch that a rule reads": {
    steps: [
      add("party", { kind: "switch", virtual: true, afterRestart: "off" }),
      rule({ while: { device: "party", is: "on" }, keep }),
      set("party", "on", 50),
    ],
    ...offAt(50),
  },
  "an override of a threshold": { steps: [rule(fallback), reads(17), set("lamp", "off")], isOn: false },
  "a trigger's duration": {
    steps: [rule({ when: { ...closes, forSeconds: 50 }, actions: [on] }), float("closed")],
    ...onAt(50),
  },
  "a fallback": { steps: [rule(fallback), unplug, pass(20)], isOn: true },
  "an override of a fallback": { steps: [rule(fallback), unplug, pass(20), set("lamp", "off")], isOn: false },
  "a sequence": {
    steps: [rule({ when: closes, actions: [on, wait(50), off, wait(10), on] }), float("closed")],
    isOn: true,
    edges: ["18 off at 50 s", "18 on at 60 s"],
  },
  "a command after a sequence": {
    steps: [rule({ when: closes, actions: [on, wait(1), off] }), float("closed"), pass(2), set("lamp", "on")],
    isOn: true,
  },
  "a thermostat rule in its band": { steps: [rule({ thermostat }), reads(17), reads(20)], isOn: true },
  "a thermostat's minimum on-time": {
    steps: [reads(17), rule({ thermostat: { ...thermostat, minOnSeconds: 52 } }), reads(25)],
    ...offAt(50),
  },
  "a thermostat's minimum off-time": {
    steps: [
      reads(25),
      set("lamp", "on"),
      rule({ thermostat: { ...thermostat, minOffSeconds: 52 } }),
      reads(17),
    ],
    ...onAt(50),
  },
  "an override of a thermostat": {
    steps: [
      reads(25),
      add("heat", { kind: "thermostat", ...thermostat, overrideSeconds: 60 }),
      set("lamp", "on"),
    ],
    ...offAt(60),
  },
  "heating by hand without a sensor": {
    steps: [rule({ thermostat }), unplug, pass(20), set("lamp", "on")],
    isOn: true,
  },
  "a target that a rule keeps": {
    steps: [
      add("heat", { kind: "thermostat", ...thermostat }),
      rule({ while: closed, keep: [{ device: "heat", value: 24 }] }),
      float("closed"),
      reads(24),
    ],
    isOn: true,
  },
};

const interruptions: Record<string, Step> = {
  "a planned restart": (home) => home.restart(),
  async "a crash, and two restarts of which the second interrupts a start"(home) {
    await home.crash(6_000);
    await home.run(3_000);
    await home.restart(3_000);
    await home.restart(3_000);
  },
};

describe.each(Object.entries(interruptions))("%s", (_name, interrupt) => {
  it.each(Object.entries(situations))(
    "makes no difference to %s",
    async (_title, { edges = [], isOn, lamp, steps }) => {
      const home = await homeAfter(steps, lamp);
      expect(home.board.valueAt(LAMP) > 0).toBe(isOn);
      const recorded = home.board.record();
      await interrupt(home);
      await home.run(100_000);
      expect(recorded()).toEqual(edges);
    },
  );
});

describe("an output that is kept across a restart", () => {
  async function edgesWith(home: Home, whileAway: Step): Promise<string[]> {
    const edges = home.board.record();
    await home.end(0, { comesBack: true });
    await whileAway(home);
    await home.begin();
    await home.run(100_000);
    return edges();
  }

  it("still shows who set it, and is not reported as operated again", async () => {
    const home = await homeAfter([set("lamp", "on"), pass(60)]);
    const { at: _at, ...before } = await home.state("lamp");
    await edgesWith(home, pass(10));
    expect(await home.state("lamp")).toMatchObject(before);
    expect(home.eventsOf("operated")).toHaveLength(1);
  });

  it("goes off if its float switch has tripped meanwhile", async () => {
    const home = await homeAfter([rule({ when: closes, actions: [off] }), set("lamp", "on")]);
    expect(await edgesWith(home, float("closed"))).toEqual(["18 off at 2 s"]);
  });

  it("goes off if its rule's condition has ended meanwhile", async () => {
    const home = await homeAfter([rule({ while: closed, keep }), float("closed")]);
    expect(await edgesWith(home, float("open"))).toEqual(["18 off at 2 s"]);
  });

  it("goes off if its thermostat's target was reached meanwhile", async () => {
    const home = await homeAfter([rule({ thermostat }), reads(17)]);
    expect(await edgesWith(home, reads(25))).toEqual(["18 off at 4 s"]);
  });

  it("goes off if its rule's sensor does not report within 30 s", async () => {
    const home = await homeAfter([rule({ while: cold, keep }), reads(17)]);
    expect(await edgesWith(home, unplug)).toEqual(["18 off at 32 s"]);
  });

  it("goes off if its peer keeps crashing before its rule's sensor reports", async () => {
    const home = await homeAfter([rule({ while: cold, keep }), reads(17), unplug]);
    const edges = home.board.record();
    for (let crashes = 0; crashes < 4; crashes++) {
      await home.crash(5_000);
      await home.run(15_000);
    }
    expect(edges()).toEqual(["18 off at 47 s"]);
  });

  it("goes off if its rule is gone", async () => {
    const home = await homeAfter([rule({ while: cold, keep }), reads(17)]);
    expect(await edgesWith(home, () => home.machine().rulesFile.remove())).toEqual(["18 off at 2 s"]);
  });

  it.each<[string, (text: string) => string | undefined]>([
    ["missing", () => undefined],
    ["cut short", (text) => text.slice(0, -10)],
  ])(
    "goes off if a rule has switched it on for a time, and the file of rules is %s",
    async (_fault, damage) => {
      const home = await homeAfter([rule({ when: closes, actions: [on, wait(600), off] }), float("closed")]);
      const file = home.machine().rulesFile;
      expect(await edgesWith(home, () => file.write(damage(file.text ?? "")))).toEqual(["18 off at 2 s"]);
    },
  );

  it("goes off on time if its sequence ends while no peer runs", async () => {
    const home = await homeAfter([rule({ when: closes, actions: [on, wait(5), off] }), float("closed")]);
    expect(await edgesWith(home, pass(30))).toEqual(["18 off at 5 s"]);
  });

  it("does not flicker on for a command that its overdue sequence ends", async () => {
    const steps = [add("fan", fan), rule({ when: closes, actions: [on, wait(5), off] }), float("closed")];
    const home = await homeAfter(steps, { interlock: "fan", deadTimeMs: 8_000 });
    expect(await edgesWith(home, pass(30))).toEqual([]);
  });

  it("goes off if a crash has ended another output of its sequence", async () => {
    const actions = [on, { ...on, device: "valve" }, wait(50), off];
    const home = await homeAfter([
      add("valve", { kind: "switch", gpio: 22, class: "valve" }),
      rule({ when: closes, actions }),
      float("closed"),
    ]);
    const edges = home.board.record();
    await home.crash(10_000);
    await home.run(60_000);
    expect(edges()).toEqual(["22 off at 0 s", "18 off at 12 s"]);
  });

  it("waits for a sensor on another node", async () => {
    const home = await Home.start(2, { isGuarded: true });
    await home.add("lamp", { kind: "switch", gpio: LAMP });
    await home.add("air", air, 1);
    for (const step of [reads(17), rule({ while: cold, keep }), pass(3), reads(19)]) await step(home);
    const edges = home.board.record();
    await home.restart();
    await home.run(15_000);
    await home.mesh.connectAll();
    await home.run(60_000);
    expect([home.board.valueAt(LAMP), edges()]).toEqual([1, []]);
  });

  it("stays off after an emergency stop during the start, which also ends its sequence", async () => {
    const home = await homeAfter([
      rule({ when: closes, actions: [on, wait(30), off, wait(5), on] }),
      float("closed"),
    ]);
    const edges = home.board.record();
    await home.restart();
    await home.call(stopPins, { id: nodeIdOf(0) });
    await home.call(clearStop, { id: nodeIdOf(0) });
    await home.run(60_000);
    expect(edges()).toEqual(["18 off at 10 s"]);
  });

  it("goes off when its node learns of an emergency stop that was set meanwhile", async () => {
    const home = await Home.start(2, { isGuarded: true });
    await home.add("lamp", { kind: "switch", gpio: LAMP });
    await home.set("lamp", "on");
    await edgesWith(home, () =>
      home.finish(home.mesh.peer(1).gpio.stop(null, { reason: "Smoke" }, contextOf())),
    );
    await home.mesh.connectAll();
    expect(home.board.valueAt(LAMP)).toBe(0);
  });

  it("rests for its thermostat's whole minOff if it goes off while the peer is starting", async () => {
    const resting = rule({ thermostat: { ...thermostat, minOffSeconds: 20 } });
    const home = await homeAfter([reads(15), resting, pass(30)]);
    home.pinsDelayMs = 10_000;
    // The guard gives up after 90 s.
    expect(await edgesWith(home, pass(85))).toEqual(["18 off at 90 s", "18 on at 115 s"]);
  });

  it.each([0, 10])("gives a door one pulse of its full length if no peer runs for %i s", async (seconds) => {
    const door: DeviceSettings = {
      kind: "cover",
      gpio: 12,
      contactGpio: 13,
      travelSeconds: 10,
      pulseMs: 4_000,
    };
    const home = await homeAfter([add("door", door), set("door", "close")]);
    expect(await edgesWith(home, pass(seconds))).toEqual(["12 off at 4 s"]);
  });
});
