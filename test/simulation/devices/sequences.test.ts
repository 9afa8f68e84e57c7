import { type DeviceSettings, familyRules, reportValues, setDevice } from "@pi-controller/devices/contract";
import { clearStop, stopPins } from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { deleteRule, disableRule, type RuleInput, updateRule } from "@pi-controller/rules/contract";
import { describe, expect, it } from "vitest";
import { Home, userWith } from "./home.ts";

type Actions = NonNullable<RuleInput["actions"]>;

const PINS = { pump: 17, lawn: 22, beds: 23 };
const set = (device: string, value: string) => ({ type: "set", device, value }) as const;
const wait = (forSeconds: number) => ({ type: "wait", forSeconds }) as const;
const zone = (device: string) => ({ ...set(device, "on"), forSeconds: 60, wait: true });
const watering: Actions = [set("pump", "on"), zone("lawn"), zone("beds"), set("pump", "off")];

/** With two nodes, the valves are on the second. */
async function garden(
  actions = watering,
  {
    nodes = 1,
    isGuarded = false,
    settings = {},
  }: { nodes?: number; isGuarded?: boolean; settings?: Partial<DeviceSettings> } = {},
) {
  const home = await Home.start(nodes, { isGuarded });
  const nodeOf = (name: string): number => (name === "lawn" || name === "beds" ? nodes - 1 : 0);
  for (const [name, gpio] of Object.entries(PINS))
    await home.add(name, { kind: "switch", gpio, ...settings }, nodeOf(name));
  await home.run(1_000);
  await home.addRule("run", { kind: "sequence", actions });
  await home.run(1_000);
  /** The devices that are on after some time. */
  const onAfter = async (seconds: number): Promise<string> => {
    await home.run(seconds * 1_000);
    return ["run", ...Object.keys(PINS)]
      .filter((name) => home.directory(nodeOf(name)).stateOf(name).values["on"] === 1)
      .join(" ");
  };
  return { home, onAfter };
}

async function started(...options: Parameters<typeof garden>): ReturnType<typeof garden> {
  const result = await garden(...options);
  await result.home.set("run", "on");
  return result;
}

describe.each([1, 2])("a sequence on %i nodes", (nodes) => {
  it("is on while its steps run one after another", async () => {
    const { onAfter } = await started(watering, { nodes });
    expect([await onAfter(59), await onAfter(2), await onAfter(60)]).toEqual([
      "run pump lawn",
      "run pump beds",
      "",
    ]);
  });

  it("switches its outputs off for good when it is stopped", async () => {
    const { home, onAfter } = await started(watering, { nodes });
    await home.run(10_000);
    await home.set("run", "off");
    expect([await onAfter(1), await onAfter(60)]).toEqual(["", ""]);
  });

  it("can be stopped during a last action that it does not wait for", async () => {
    const { home, onAfter } = await started([set("pump", "off"), { ...zone("lawn"), wait: false }], {
      nodes,
    });
    expect(await onAfter(30)).toBe("run lawn");
    await home.set("run", "off");
    expect(await onAfter(1)).toBe("");
  });

  it("leaves a scene's outputs as it has set them", async () => {
    const { home, onAfter } = await started([set("pump", "on"), set("beds", "on")], { nodes });
    await home.set("run", "off");
    expect(await onAfter(20)).toBe("pump beds");
  });

  it("ends everywhere at an emergency stop of one node", async () => {
    const { home, onAfter } = await started(watering, { nodes });
    const id = nodeIdOf(nodes - 1);
    await home.call(stopPins, { id });
    expect(await onAfter(2)).toBe("");
    await expect(home.set("run", "on")).rejects.toThrow("emergency stop");
    await home.call(clearStop, { id });
    expect(await onAfter(70)).toBe("");
  });

  it("ends at an emergency stop of the outputs of a sequence that it has yet to start", async () => {
    const { home, onAfter } = await garden(watering, { nodes });
    const id = nodeIdOf(nodes - 1);
    await home.addRule("later", { kind: "sequence", actions: [wait(30), set("run", "on")] });
    await home.set("later", "on");
    await home.call(stopPins, { id });
    await home.run(2_000);
    await home.call(clearStop, { id });
    expect(await onAfter(40)).toBe("");
  });

  it.each([deleteRule, disableRule])("switches its outputs off at $name", async (procedure) => {
    const { home, onAfter } = await started(watering, { nodes });
    await home.call(procedure as typeof deleteRule, { name: "run" });
    expect(await onAfter(1)).toBe("");
    await expect(home.set("run", "on")).rejects.toThrow(/not found|It is disabled/);
  });
});

it("shows the step that is running", async () => {
  const { home } = await started();
  await home.run(70_000);
  expect((await home.state("run")).reason?.text).toBe("step 3 of 4 (beds)");
  expect((await home.state("beds")).reason?.text).toBe("set by sequence run");
});

it("ends when an emergency stop ends a sequence that it has started", async () => {
  const { home } = await garden();
  await home.addRule("twice", { kind: "sequence", actions: [set("run", "on"), wait(600), set("run", "on")] });
  await home.set("twice", "on");
  await home.call(stopPins, { id: nodeIdOf(0) });
  expect((await home.state("twice")).sequence?.phase).toBe("interrupted");
});

it("starts over for a rule that stops and starts it", async () => {
  const { home, onAfter } = await started();
  await home.add("again", { kind: "switch", virtual: true });
  const actions = [set("run", "off"), set("run", "on")];
  expect(
    (await home.addRule("over", { when: { type: "change", device: "again" }, actions })).warnings,
  ).toBeUndefined();
  await home.run(70_000);
  await home.set("again", "on");
  expect(await onAfter(59)).toBe("run pump lawn");
});

it("is not extended by a second start", async () => {
  const { home, onAfter } = await started([wait(30), set("pump", "on")]);
  await home.run(20_000);
  await home.set("run", "on");
  expect(await onAfter(11)).toBe("pump");
});

it("keeps an output on between two steps of the same output", async () => {
  const { home } = await started(Array.from({ length: 64 }, () => ({ ...zone("lawn"), forSeconds: 1 })));
  const changes = home.recordSwitching();
  await home.run(65_000);
  expect(changes.toSorted()).toEqual(["lawn 0", "run 0"]);
});

it("works as a timer on a node without other devices", async () => {
  const home = await Home.start();
  await home.addRule("eggs", { kind: "sequence", actions: [wait(5), { type: "alert", title: "Ready" }] });
  await home.reboot();
  await home.set("eggs", "on");
  await home.run(6_000);
  expect(home.events.filter(({ type }) => type === "alert")).toHaveLength(1);
});

it("names a blocked step on its device, and goes on", async () => {
  const { home, onAfter } = await garden();
  await home.addRule("dry", { while: { device: "beds", is: "off" }, block: ["lawn"] });
  await home.set("run", "on");
  expect(await onAfter(61)).toBe("run pump beds");
  expect((await home.state("run")).warning).toContain("lawn is blocked");
});

describe.each([1, 2])("a duration from a formula, on %i nodes", (nodes) => {
  async function timedBy(minutes: number | undefined): ReturnType<typeof garden> {
    const { home, onAfter } = await garden(watering, { nodes });
    await home.add("minutes", { kind: "sensor", source: "api", unit: "min" });
    await home.run(1_000);
    const actions = watering.with(1, { ...zone("lawn"), forSeconds: "minutes" });
    await home.call(updateRule, { name: "run", kind: "sequence", actions });
    if (minutes !== undefined) await home.call(reportValues, { name: "minutes", values: { value: minutes } });
    await home.run(1_000);
    await home.set("run", "on");
    return { home, onAfter };
  }

  it("times the step", async () => {
    const { onAfter } = await timedBy(2);
    expect([await onAfter(119), await onAfter(2)]).toEqual(["run pump lawn", "run pump beds"]);
  });

  it("skips the step at zero", async () => {
    expect(await (await timedBy(0)).onAfter(1)).toBe("run pump beds");
  });

  it("ends the run if it is unknown", async () => {
    const { home, onAfter } = await timedBy(undefined);
    expect(await onAfter(1)).toBe("");
    expect((await home.state("run")).warning).toContain("the duration minutes is unknown");
  });
});

describe("stopping", () => {
  it.each<[string, Actions, string]>([
    ["leaves an output alone that it has not set yet", [wait(60), set("pump", "off")], "pump"],
    ["ends a pause", [{ ...set("pump", "off"), forSeconds: 60 }], "pump"],
    ["switches off what it has switched on without a time", [set("lawn", "on"), wait(60)], "pump"],
    [
      "leaves on what it has power-cycled",
      [set("pump", "off"), wait(1), set("pump", "on"), wait(60)],
      "pump",
    ],
  ])("%s", async (_title, actions, expected) => {
    const { home, onAfter } = await garden(actions);
    await home.set("pump", "on");
    await home.set("run", "on");
    await home.run(5_000);
    await home.set("run", "off");
    expect([await onAfter(1), await onAfter(60)]).toEqual([expected, expected]);
  });

  it("leaves an output alone that a person has set since", async () => {
    const { home, onAfter } = await started();
    await home.run(70_000);
    await home.set("lawn", "on");
    await home.set("run", "off");
    expect(await onAfter(1)).toBe("lawn");
  });

  it("stops a sequence that it has started", async () => {
    const { home, onAfter } = await garden();
    await home.addRule("outer", { kind: "sequence", actions: [set("run", "on"), wait(600)] });
    await home.set("outer", "on");
    expect(await onAfter(1)).toBe("run pump lawn");
    await home.set("outer", "off");
    expect(await onAfter(1)).toBe("");
  });
});

describe("restarts", () => {
  it("carries on in time through a restart of the peer", async () => {
    const { home, onAfter } = await started(watering, {
      isGuarded: true,
      settings: { unattendedSeconds: 90 },
    });
    await home.restart();
    expect([await onAfter(45), await onAfter(10), await onAfter(60)]).toEqual([
      "run pump lawn",
      "run pump beds",
      "",
    ]);
  });

  it("leaves no valve open after a long power cut, and says why it ended", async () => {
    const { home, onAfter } = await started(watering, { settings: { afterRestart: "last" } });
    await home.run(10_000);
    await home.reboot(() => home.run(3_700_000));
    expect([await onAfter(1), await onAfter(60)]).toEqual(["", ""]);
    expect((await home.state("run")).warning).toContain("restarted");
  });

  it("ends on another node once nobody could stop it there", async () => {
    const { home } = await started(watering, { nodes: 2 });
    await home.run(1_000);
    home.kill();
    await home.run(65_000);
    expect([PINS.lawn, PINS.beds].map((gpio) => home.pins(1).level(gpio))).toEqual(["low", "low"]);
  });

  it("is not joined by a node that comes back during a run", async () => {
    const { home, onAfter } = await started(watering, { nodes: 2 });
    home.kill(1);
    await home.begin(1);
    await home.mesh.connectAll();
    expect(await onAfter(20)).toBe("run pump");
  });

  it("is not run again by a rule whose trigger still holds after a reboot", async () => {
    const { home, onAfter } = await garden();
    await home.add("air", { kind: "sensor", chip: "bme280", intervalSeconds: 2 });
    await home.addRule("hot", {
      when: { type: "reading", device: "air", above: 10 },
      actions: [set("run", "on")],
    });
    expect(await onAfter(5)).toBe("run pump lawn");
    await home.run(130_000);
    await home.reboot();
    expect(await onAfter(10)).toBe("");
  });
});

describe.each([1, 2])("a sequence with afterRestart: rerun, on %i nodes", (nodes) => {
  async function cutAfter(seconds: number): ReturnType<typeof garden> {
    const { home, onAfter } = await garden(watering, { nodes });
    await home.call(updateRule, { name: "run", kind: "sequence", afterRestart: "rerun", actions: watering });
    await home.run(1_000);
    await home.set("run", "on");
    await home.run(seconds * 1_000);
    await home.reboot(() => home.run(60_000));
    await home.mesh.connectAll();
    return { home, onAfter };
  }

  it("starts from its first step after a power cut", async () => {
    const { onAfter } = await cutAfter(70);
    expect([await onAfter(10), await onAfter(30)]).toEqual(["", "run pump lawn"]);
  });

  it.each(["power cut", "shutdown"] as const)("still starts after a further %s", async (how) => {
    const { home, onAfter } = await cutAfter(70);
    await home.reboot(undefined, how);
    expect(await onAfter(40)).toContain("run pump");
  });

  it("does not repeat a run that had finished", async () => {
    expect(await (await cutAfter(125)).onAfter(40)).toBe("");
  });

  it("stays off if it is stopped before it starts again", async () => {
    const { home, onAfter } = await cutAfter(70);
    await home.set("run", "off");
    expect(await onAfter(40)).toBe("");
  });

  it("stays off after an emergency stop that was cleared", async () => {
    const { home, onAfter } = await cutAfter(70);
    const id = nodeIdOf(nodes - 1);
    await home.call(stopPins, { id });
    await home.run(10_000);
    await home.call(clearStop, { id });
    expect(await onAfter(40)).toBe("");
  });
});

describe("rights", () => {
  it("lets a user start it who may operate only the sequence", async () => {
    const { home, onAfter } = await garden();
    await home.call(setDevice, { name: "run", value: "on" }, { context: userWith(familyRules(["run"])) });
    expect(await onAfter(1)).toBe("run pump lawn");
  });

  it("refuses an edit by a user who could not change a rule that depends on it", async () => {
    const { home } = await garden([wait(5)]);
    await home.addRule("feed", {
      while: { device: "run", is: "on" },
      keep: [{ device: "pump", value: "on" }],
    });
    const context = userWith([...familyRules(["run"]), { verbs: ["update"], resources: ["rules"] }]);
    const edit = home.call(updateRule, { name: "run", kind: "sequence", actions: [wait(500)] }, { context });
    await expect(edit).rejects.toThrow("Refused");
  });

  it("ends when its author is removed", async () => {
    const { home, onAfter } = await started();
    home.removeAsStolen("ada");
    expect(await onAfter(1)).toBe("");
    await expect(home.set("run", "on")).rejects.toThrow("Its author");
  });
});

describe("checks", () => {
  const again = { when: { type: "change", device: "run", to: "off" } as const, actions: [set("run", "on")] };

  it("lets a rule repeat a sequence that takes time", async () => {
    const { home, onAfter } = await started();
    await home.addRule("again", again);
    expect(await onAfter(125)).toBe("run pump lawn");
  });

  it.each<[string, Omit<RuleInput, "name">, RegExp]>([
    ["loop", again, /endlessly: loop → run → loop/],
    ["pump", { kind: "sequence", actions: [wait(1)] }, /name: is already that of a switch/],
    ["triggered", { kind: "sequence", ...again }, /when: does not apply to a sequence/],
    ["endless", { kind: "sequence", actions: [{ ...set("pump", "on"), wait: true }] }, /wait: needs a time/],
    ["blocker", { while: { device: "pump", is: "on" }, block: ["run"] }, /block its outputs/],
  ])("refuses the rule %s", async (name, rule, message) => {
    const { home } = await garden([set("lawn", "on")]);
    await expect(home.addRule(name, rule)).rejects.toThrow(message);
  });
});
