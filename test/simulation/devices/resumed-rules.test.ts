// The work that rules and sequences take up again after an outage, and the work that they must not.
import type { DeviceSettings } from "@pi-controller/devices/contract";
import { MemoryDisk, memoryState } from "@pi-controller/feature/testing";
import { clearStop, stopPins } from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import type { Action, ActionOf, RuleInput } from "@pi-controller/rules/contract";
import { manifest } from "@pi-controller/rules/manifest";
import { migrateRules } from "@pi-controller/rules/migrations";
import { silentLogger } from "@pi-controller/runtime";
import { MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

const DOOR = 4;
const PINS = { pump: 17, lawn: 22, beds: 23 };
const node = { id: nodeIdOf(0) };
const closing = { type: "change", device: "door", to: "on" } as const;
const closed = { device: "door", is: "on" } as const;
const set = (device: string, value: string): ActionOf<"set"> => ({ type: "set", device, value });
const wait = (forSeconds: number): Action => ({ type: "wait", forSeconds });
const zone = (device: string): Action => ({ ...set(device, "on"), forSeconds: 1_200, wait: true });
const timed = (device: string, forSeconds: number): Action => ({ ...set(device, "on"), forSeconds });
const pumping = (valve: string, seconds: number): Action[] => [
  timed(valve, seconds),
  timed("pump", seconds),
  wait(seconds),
  set("pump", "off"),
];
const watering = [set("pump", "on"), zone("lawn"), zone("beds"), set("pump", "off")];
const runOn = { while: closed, keep: [{ device: "pump", value: "on" }], offDelaySeconds: 1_200 };

type Outage = "power cut" | "shutdown" | "planned reboot";

async function garden(
  settings: Partial<DeviceSettings> = { class: "valve" },
  isGuarded = false,
): Promise<Home> {
  const home = await Home.start(1, { isGuarded });
  await home.add("door", { kind: "contact", gpio: DOOR });
  for (const [name, gpio] of Object.entries(PINS))
    await home.add(name, { kind: "switch", gpio, ...settings });
  return home;
}

/** Adds a rule, and closes the door. */
async function triggered(rule: Omit<RuleInput, "name">, given?: Home): Promise<Home> {
  const home = given ?? (await garden());
  await home.addRule("rule", rule);
  await home.setContact(DOOR, "closed");
  return home;
}

async function started(afterRestart?: "off"): Promise<Home> {
  const home = await garden();
  await home.addRule("watering", { kind: "sequence", actions: watering, afterRestart });
  await home.run(1_000);
  await home.set("watering", "on");
  return home;
}

/** The outputs that are on after some minutes. */
async function onAfter(home: Home, minutes: number): Promise<string> {
  await home.run(minutes * MINUTE_MS + 100);
  return Object.keys(PINS)
    .filter((name) => home.directory().stateOf(name).values["on"] === 1)
    .join(" ");
}

function reportsOf(home: Home): unknown[] {
  return home.events.filter(({ type }) => type === "rules.rule.interrupted");
}

async function interrupt(home: Home, how: Outage, minutes = 1): Promise<void> {
  if (how === "planned reboot")
    await home.finish(home.mesh.peer(0).parts.pins.pause("It is about to reboot"));
  await home.run(1_000);
  await home.reboot(() => home.run(minutes * MINUTE_MS), how === "power cut" ? how : "shutdown");
}

describe.each<Outage>(["power cut", "shutdown", "planned reboot"])("after a %s", (how) => {
  it("a watering goes on, and ends at its original time", async () => {
    const home = await started();
    await home.run(17 * MINUTE_MS);
    await interrupt(home, how);
    expect([await onAfter(home, 0), await onAfter(home, 2)]).toEqual(["pump lawn", "pump beds"]);
    expect(await onAfter(home, 20)).toBe("");
    expect((await home.state("watering")).sequence?.phase).toBe("finished");
  });

  it("two waterings that share a pump both go on", async () => {
    const home = await garden();
    await home.addRule("other", { when: closing, actions: pumping("beds", 1_200) });
    await triggered({ when: closing, actions: pumping("lawn", 300) }, home);
    await interrupt(home, how);
    expect([await onAfter(home, 0), await onAfter(home, 5)]).toEqual(["pump lawn beds", "pump beds"]);
    expect([await onAfter(home, 15), reportsOf(home)]).toEqual(["", []]);
  });

  it("a pump stays off if the rule that started its sequence had opened its valve", async () => {
    const home = await garden();
    await home.addRule("pumping", { kind: "sequence", actions: [zone("pump")] });
    await home.run(1_000);
    await triggered({ when: closing, actions: [timed("lawn", 1_260), set("pumping", "on")] }, home);
    expect(await onAfter(home, 0)).toBe("pump lawn");
    await interrupt(home, how);
    expect(await onAfter(home, 0)).toBe("");
  });

  it.each([
    ["with waits", watering],
    ["of one timed action", [timed("lawn", 300)]],
  ])("a rule reports once that it has dropped a watering %s", async (_kind, actions) => {
    const home = await triggered({ when: closing, actions });
    await interrupt(home, how, 11);
    await interrupt(home, how, 11);
    expect(reportsOf(home)).toHaveLength(1);
  });

  it("a watering that was over is not reported", async () => {
    const home = await triggered({ when: closing, actions: [timed("lawn", 120)] });
    await home.run(3 * MINUTE_MS);
    await interrupt(home, how, 11);
    expect(reportsOf(home)).toEqual([]);
  });

  it("a watering stays off if the outage was long", async () => {
    const home = await started();
    await interrupt(home, how, 11);
    expect([await onAfter(home, 0), await onAfter(home, 10)]).toEqual(["", ""]);
    expect((await home.state("watering")).warning).toContain("restarted");
  });

  it("a watering that an emergency stop has ended stays off", async () => {
    const home = await started();
    await home.call(stopPins, node);
    await home.call(clearStop, node);
    await interrupt(home, how);
    expect(await onAfter(home, 0)).toBe("");
  });

  it("a rule's timed command runs to its end", async () => {
    const home = await triggered({ when: closing, actions: [{ ...set("lawn", "on"), forSeconds: 300 }] });
    await interrupt(home, how);
    expect([await onAfter(home, 3), await onAfter(home, 1)]).toEqual(["lawn", ""]);
  });

  it("a pump waits for its valve again", async () => {
    const actions = [set("lawn", "on"), wait(30), set("pump", "on"), wait(600), set("pump", "off")];
    const home = await triggered({ when: closing, actions });
    await home.run(MINUTE_MS);
    await interrupt(home, how);
    expect([await onAfter(home, 0), await onAfter(home, 0.5)]).toEqual(["lawn", "pump lawn"]);
  });

  it("an output that a person had switched off stays off", async () => {
    const home = await started();
    await home.set("pump", "off");
    await interrupt(home, how);
    expect(await onAfter(home, 0)).toBe("lawn");
  });

  it("a maximum on-time does not begin again", async () => {
    const actions = [set("pump", "on"), wait(900), set("pump", "off")];
    const home = await triggered({ when: closing, actions }, await garden({ maxOnSeconds: 300 }));
    await interrupt(home, how);
    expect([await onAfter(home, 3), await onAfter(home, 1)]).toEqual(["pump", ""]);
  });

  it("an alert after a wait is sent once", async () => {
    const home = await triggered({ when: closing, actions: [wait(30), { type: "alert", title: "Look" }] });
    await interrupt(home, how);
    await interrupt(home, how);
    expect(home.events.filter(({ type }) => type === "alert")).toHaveLength(1);
  });

  it.each([
    ["runs to its end", 1, "pump"],
    ["is dropped if the outage was long", 11, ""],
  ])("an off delay %s", async (_claim, minutes, on) => {
    const home = await triggered(runOn);
    await home.setContact(DOOR, "open");
    await interrupt(home, how, minutes);
    expect([await onAfter(home, 19 - minutes), await onAfter(home, 1)]).toEqual([on, ""]);
  });

  it("an off delay that a person had ended stays over", async () => {
    const home = await triggered(runOn);
    await home.setContact(DOOR, "open");
    await home.set("pump", "off");
    await interrupt(home, how);
    expect(await onAfter(home, 0)).toBe("");
  });

  it.each<[string, Omit<RuleInput, "name">]>([
    ["condition", { while: { ...closed, forSeconds: 600 }, keep: runOn.keep }],
    ["trigger", { when: { ...closing, forSeconds: 600 }, actions: [set("pump", "on")] }],
  ])("the duration of a %s counts on", async (_kind, rule) => {
    const home = await triggered(rule);
    await home.run(5 * MINUTE_MS);
    await interrupt(home, how);
    expect([await onAfter(home, 3), await onAfter(home, 1)]).toEqual(["", "pump"]);
  });
});

describe("after a boot without the time", () => {
  async function waiting(): Promise<Home> {
    const home = await started();
    home.isClockSet = false;
    await interrupt(home, "power cut");
    return home;
  }

  it("a watering goes on only once the time is confirmed", async () => {
    const home = await waiting();
    expect(await onAfter(home, 1)).toBe("");
    home.confirmTime();
    expect([await onAfter(home, 0), await onAfter(home, 18)]).toEqual(["pump lawn", "pump beds"]);
  });

  it.each(["watering", "lawn"])("switching %s off cancels the watering", async (device) => {
    const home = await waiting();
    await home.set(device, "off");
    home.confirmTime();
    expect(await onAfter(home, 0)).toBe("");
  });

  it("a restart does not make the outage look short", async () => {
    const home = await waiting();
    await home.restart();
    expect(await onAfter(home, 1)).toBe("");
  });

  it("a rain delay keeps its valve closed", async () => {
    const home = await triggered({ ...runOn, keep: [{ device: "lawn", value: "off" }] });
    await home.addRule("dry", { while: { not: closed }, keep: [{ device: "lawn", value: "on" }] });
    await home.setContact(DOOR, "open");
    home.isClockSet = false;
    await interrupt(home, "power cut", 15);
    expect(await onAfter(home, 0)).toBe("");
    home.confirmTime();
    expect([await onAfter(home, 4), await onAfter(home, 1)]).toEqual(["", "lawn"]);
  });

  it("a rain delay that was over does not begin again", async () => {
    const home = await triggered({ ...runOn, keep: [{ device: "lawn", value: "off" }] });
    await home.addRule("dry", { while: { not: closed }, keep: [{ device: "lawn", value: "on" }] });
    await home.setContact(DOOR, "open");
    expect(await onAfter(home, 21)).toBe("lawn");
    home.isClockSet = false;
    await interrupt(home, "power cut");
    expect(await onAfter(home, 0)).toBe("lawn");
  });
});

it.each([
  ["pump", undefined],
  ["lawn", undefined],
  ["lawn", 900],
])(
  "resumes with the %s after a person has timed it briefly, and then for longer (%s)",
  async (device, seconds) => {
    const home = await started();
    await home.set(device, "on", 60);
    await home.set(device, "on", seconds);
    await interrupt(home, "power cut");
    expect(await onAfter(home, 0)).toBe("pump lawn");
  },
);

it("does not resume an on that a time limit has ended before its own end, although a person has repeated it", async () => {
  const actions = [set("pump", "on"), wait(600), set("pump", "off")];
  const home = await triggered({ when: closing, actions }, await garden({ maxOnSeconds: 300 }));
  await home.run(6 * MINUTE_MS);
  await home.set("pump", "on");
  await interrupt(home, "power cut");
  expect(await onAfter(home, 0)).toBe("");
});

it.each<[string, (home: Home) => Promise<void>]>([
  ["restart", (home) => home.restart()],
  ["power cut", (home) => interrupt(home, "power cut")],
])("remembers a step's own end through a %s while a person has shortened it", async (_, outage) => {
  const home = await triggered({ when: closing, actions: watering }, await garden({ class: "valve" }, true));
  await home.run(1_000);
  await home.set("lawn", "on", 240);
  await outage(home);
  await home.run(1_000);
  await home.set("lawn", "on");
  await home.run(4 * MINUTE_MS);
  await interrupt(home, "power cut");
  expect(await onAfter(home, 0)).toBe("pump lawn");
});

it("does not resume a sequence with afterRestart: off", async () => {
  const home = await started("off");
  await interrupt(home, "shutdown");
  expect(await onAfter(home, 0)).toBe("");
});

it("does not resume a watering whose valve another rule closes at the start", async () => {
  const home = await garden();
  await home.addRule("rain", { when: { ...closing, to: "off" }, actions: [set("lawn", "off")] });
  await home.addRule("other", { when: closing, actions: pumping("lawn", 300) });
  await triggered({ when: closing, actions: watering }, home);
  await home.reboot(() => home.setContact(DOOR, "open"));
  expect(await onAfter(home, 1)).toBe("");
});

it("resumes a watering after a power cut in its fourth hour", async () => {
  const home = await triggered({ when: closing, actions: pumping("lawn", 4 * 3_600) });
  await home.run(200 * MINUTE_MS);
  await interrupt(home, "power cut");
  expect(await onAfter(home, 0)).toBe("pump lawn");
});

it.each<[string, Omit<RuleInput, "name">]>([
  ["condition", { while: { ...closed, forSeconds: 24 }, keep: runOn.keep }],
  ["trigger", { when: { ...closing, forSeconds: 24 }, actions: [set("pump", "on")] }],
])("counts the short duration of a %s through a planned restart without a guard", async (_kind, rule) => {
  const home = await triggered(rule);
  await home.run(10_000);
  await home.restart(5_000);
  expect([await onAfter(home, 0.1), await onAfter(home, 0.1)]).toEqual(["", "pump"]);
});

it("resumes a pump that is blocked while its valves are closed", async () => {
  const home = await garden();
  const all = ["lawn", "beds"].map((device) => ({ device, is: "off" }));
  await home.addRule("closed", { while: { all }, block: ["pump"] });
  await triggered({ when: closing, actions: watering }, home);
  await interrupt(home, "power cut");
  expect(await onAfter(home, 0.1)).toBe("pump lawn");
});

it("runs an off delay whose condition ended during a reboot", async () => {
  const home = await triggered(runOn);
  await home.reboot(() => home.setContact(DOOR, "open"), "shutdown");
  expect([await onAfter(home, 19), await onAfter(home, 1)]).toEqual(["pump", ""]);
});

it("keeps a rule's average through a reboot", async () => {
  const home = await garden();
  await home.add("air", { kind: "sensor", chip: "bme280", intervalSeconds: 10 });
  await home.addRule("rule", { while: { device: "air", above: "average(air, 1h) + 5" }, keep: runOn.keep });
  await home.run(10 * MINUTE_MS);
  await home.reboot(async () => home.setTemperature(30), "shutdown");
  expect(await onAfter(home, 0.5)).toBe("pump");
});

describe("under the output guard", () => {
  const actions = [
    set("lawn", "on"),
    wait(10),
    set("pump", "on"),
    wait(30),
    set("pump", "off"),
    set("lawn", "off"),
  ];

  it("a valve stays open for as long as a restart has delayed its pump", async () => {
    const home = await triggered({ when: closing, actions }, await garden({}, true));
    const edges = home.board.record();
    await home.setContact(DOOR, "open");
    await home.restart(30_000);
    await home.run(MINUTE_MS);
    expect(edges()).toEqual(["17 on at 30 s", "17 off at 60 s", "22 off at 60 s"]);
  });

  it("an output goes off on time after a crash", async () => {
    const home = await triggered({ when: closing, actions }, await garden({}, true));
    home.kill();
    const edges = home.board.record();
    await home.run(2 * MINUTE_MS);
    expect(edges()).toEqual(["22 off at 40 s"]);
  });

  it("a block that was clear waits 30 seconds for its sensor after a restart", async () => {
    const home = await garden({}, true);
    await home.add("air", { kind: "sensor", chip: "bme280", intervalSeconds: 10 });
    await triggered({ while: { device: "air", above: 40 }, block: ["pump"] }, home);
    await home.set("pump", "on");
    home.setTemperature("unplugged");
    await home.restart();
    expect([await onAfter(home, 0.4), await onAfter(home, 0.2)]).toEqual(["pump", ""]);
  });
});

describe("a migrated checkpoint", () => {
  it("finishes a pause on time", async () => {
    const home = await triggered({
      when: closing,
      actions: [set("pump", "off"), wait(180), set("pump", "on")],
    });
    await home.reboot(async () => {
      const { rulesFile } = home.machine();
      const [{ snapshot, ...rule }] = JSON.parse(rulesFile.text ?? "").rules;
      const pause = { next: 2, startedAtMs: snapshot.data.progress.startedAtMs, wasTimeKnown: true };
      const disk = new MemoryDisk();
      disk.texts.set("rules.json", JSON.stringify({ rules: [{ ...rule, checkpoint: { pause } }] }));
      await migrateRules({ logger: silentLogger, paths: {}, state: memoryState(manifest, disk) });
      await rulesFile.write(disk.texts.get("rules.json") ?? "");
      await home.run(MINUTE_MS);
    });
    expect([await onAfter(home, 1.9), await onAfter(home, 0.1)]).toEqual(["", "pump"]);
  });
});
