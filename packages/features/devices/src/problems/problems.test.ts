import type { DeviceState, RuleAlarm, RuleBlock } from "@pi-controller/device-model";
import {
  type Finding,
  isProblem,
  isUndecided,
  nodeProblemKey,
  type Problem,
} from "@pi-controller/feature/problems";
import { MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { type DeviceSettings, liftBlocks, resetDevice } from "../contract/index.ts";
import { DeviceMesh } from "../testing/device-mesh.ts";
import { healthFindings } from "./health.ts";

const air: DeviceSettings = {
  kind: "sensor",
  chip: "ds18b20",
  serial: "28-0316a279b1ff",
  intervalSeconds: 2,
};
const heater: DeviceSettings = { kind: "switch", virtual: true };
const room: DeviceSettings = { kind: "thermostat", sensor: "air", output: "heater", target: 20 };

function findingsOf(home: DeviceMesh): readonly Finding[] {
  return home.feature().problems?.current?.() ?? [];
}

function problemsOf(home: DeviceMesh): Problem[] {
  return findingsOf(home).filter(isProblem);
}

async function seenFromB(home: DeviceMesh): Promise<readonly Problem[] | undefined> {
  await home.run(1_000);
  return home.mesh.run(Promise.resolve(home.feature("b").problems?.onRequest?.()));
}

async function plug(home: DeviceMesh, isPlugged: boolean, forMs = 30_000): Promise<void> {
  home.read = async () => (isPlugged ? { temperature: 15 } : Promise.reject(new Error("Bad CRC")));
  await home.run(forMs);
}

async function block(home: DeviceMesh, state: RuleBlock["state"], latches = false): Promise<void> {
  home.directory().blocks.set("dry", { targets: [{ device: "heater" }], state, latches, text: "rule dry" });
  await home.run();
}

describe("a sensor", () => {
  it("is listed from its failure until it works again", async () => {
    const home = await DeviceMesh.start({ air });
    await plug(home, false);
    expect(problemsOf(home)).toMatchObject([
      {
        key: "device air",
        title: "air on a has failed",
        text: "Bad CRC.",
        family: { title: "Air is not working" },
      },
    ]);
    await plug(home, true);
    expect(problemsOf(home)).toEqual([]);
    expect(findingsOf(home)).toContainEqual({ key: "device air", recovery: "air is working again" });
  });

  it("is undecided until its first reading after a restart", async () => {
    const home = await DeviceMesh.start({ air });
    home.read = () => new Promise(() => {});
    await home.crash();
    expect(isUndecided("device air", findingsOf(home))).toBe(true);
    home.mesh.crash("a");
  });

  it("does not become reliable through a restart", async () => {
    const home = await DeviceMesh.start({ air });
    for (let round = 0; round < 12; round++) await plug(home, round % 2 === 1, 20_000);
    expect(problemsOf(home)).toMatchObject([{ title: "air on a is unreliable" }]);
    await home.crash();
    await home.run(MINUTE_MS);
    expect(isUndecided("unreliable air", findingsOf(home))).toBe(true);
    await home.run(15 * MINUTE_MS);
    expect(findingsOf(home)).toContainEqual({ key: "unreliable air", recovery: "air is reliable again" });
  });

  it("is the cause of its thermostat's problem", async () => {
    const home = await DeviceMesh.start({ air, heater, room });
    await plug(home, false);
    expect(problemsOf(home)[1]).toMatchObject({
      title: "room on a has lost its sensor",
      causes: expect.arrayContaining(["device air"]),
      alert: { topic: "rules" },
    });
    await plug(home, true);
    expect(problemsOf(home)).toEqual([]);
  });
});

it.each<[string, Partial<DeviceState>, object]>([
  ["stuck while it has a warning", { warning: "It did not close" }, { title: "garage on a is stuck" }],
  ["undecided after a restart", {}, { undecided: "stuck garage" }],
  [
    "working once it has moved",
    { changedAt: new Date(0).toISOString() },
    { recovery: "garage is moving normally again" },
  ],
])("a door is %s", (_claim, state, expected) => {
  const findings = healthFindings(
    {
      info: { name: "garage", displayName: "garage", kind: "cover", node: "a", channels: [] },
      state: { status: "ok", values: {}, cover: { motion: "stopped" }, ...state },
      neighbours: [],
      nodeName: "a",
    },
    true,
  );
  expect(findings).toContainEqual(expect.objectContaining(expected));
});

describe("a trip", () => {
  it("is one critical problem for an output and its thermostat", async () => {
    const home = await DeviceMesh.start({ air, heater, room });
    await block(home, "holds", true);
    expect(problemsOf(home)).toMatchObject([
      {
        title: "heater on a has tripped",
        severity: "critical",
        alert: { topic: "stops", isImmediate: true },
        family: { devices: ["heater", "room"], title: "Heater needs a reset" },
      },
    ]);
  });

  it("is the same problem after a restart", async () => {
    const home = await DeviceMesh.start({ heater });
    await block(home, "holds", true);
    const [before] = problemsOf(home);
    await home.crash(MINUTE_MS);
    expect(problemsOf(home)).toEqual([before]);
  });

  it("is announced even if it follows a reset at once", async () => {
    const home = await DeviceMesh.start({ heater });
    await block(home, "holds", true);
    await block(home, "clear", true);
    const counts: number[] = [];
    home.feature().problems?.observe?.(() => counts.push(problemsOf(home).length));
    await home.mesh.call(resetDevice, { name: "heater" });
    await block(home, "holds", true);
    expect(counts).toEqual([0, 1]);
  });
});

describe("a block", () => {
  it.each(["holds", "starting"] as const)("is no problem in the state %s", async (state) => {
    const home = await DeviceMesh.start({ heater });
    await block(home, state);
    expect(problemsOf(home)).toEqual([]);
  });

  it("that cannot be checked has an alert, unless its rule has sent one", async () => {
    const byRule = new Map<string, RuleAlarm>();
    const alarms = () => ({ byRule: () => byRule, byDevice: () => new Map(), observe: () => () => {} });
    const home = await DeviceMesh.start({ heater }, { alarms });
    await block(home, "unknown");
    expect(problemsOf(home)).toMatchObject([
      { title: "heater on a is kept off by a rule that cannot be checked", alert: { graceMs: 315_000 } },
    ]);
    byRule.set("dry", { node: home.id(), problem: "Cannot check" } as RuleAlarm);
    expect(problemsOf(home).map(({ alert }) => alert)).toEqual([undefined]);
  });

  it("is listed while it is lifted", async () => {
    const home = await DeviceMesh.start({ heater });
    await block(home, "holds");
    await home.mesh.call(liftBlocks, { name: "heater", forSeconds: 60 });
    expect(problemsOf(home)).toMatchObject([{ key: "lifted block heater" }]);
    await home.run(MINUTE_MS + 1);
    expect(problemsOf(home)).toEqual([]);
  });
});

describe("another node's device", () => {
  it("is not responding while that node is down", async () => {
    const home = await DeviceMesh.start({ heater }, { nodes: 2 });
    expect(await seenFromB(home)).toEqual([]);
    home.mesh.crash("a");
    await home.run(MINUTE_MS);
    expect(await seenFromB(home)).toMatchObject([
      {
        family: { title: "Heater is not responding" },
        causes: [nodeProblemKey(home.id())],
        isMeshWide: true,
      },
    ]);
  });

  it("is not judged here while that node is up", async () => {
    const home = await DeviceMesh.start({ heater }, { nodes: 2 });
    await block(home, "holds", true);
    expect(await seenFromB(home)).toEqual([]);
  });
});

it("lists a name that both sides of a split mesh have used", async () => {
  const home = await DeviceMesh.start({}, { nodes: 2 });
  home.mesh.partition(["b"]);
  for (const node of ["a", "b"]) await home.add("heater", heater, node);
  home.mesh.heal();
  expect(await seenFromB(home)).toMatchObject([{ key: "duplicate heater", text: "They are a and b." }]);
});

it("lists a silent device from five minutes after the start until it reports", async () => {
  const home = await DeviceMesh.start({ tank: { kind: "sensor", source: "api", staleAfterSeconds: 3_600 } });
  expect(problemsOf(home)).toEqual([]);
  await home.run(5 * MINUTE_MS);
  expect(problemsOf(home)).toMatchObject([{ key: "silent tank", severity: "info" }]);
  await home.report("tank", 40);
  expect(problemsOf(home)).toEqual([]);
});
