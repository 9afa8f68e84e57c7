// What pins, devices and rules together put on the list of problems.
import { resetDevice } from "@pi-controller/devices/contract";
import { nodeProblemKey, type Problem } from "@pi-controller/feature/problems";
import { contextOf, nodeIdOf } from "@pi-controller/pins/testing";
import type { RuleInput } from "@pi-controller/rules/contract";
import { MeshError, type MeshEvent, MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import { Home } from "./home.ts";

type Body = Omit<RuleInput, "name">;
const cold = { device: "air", below: 5 };
const keepWarm: Body = { while: cold, keep: [{ device: "heater", value: "on" }] };
const alarm: Body = { while: cold, alert: { title: "It is freezing", severity: "critical" } };

async function homeWith(rule: Body, nodes = 1): Promise<Home> {
  const home = await Home.start(nodes);
  await home.add("air", { kind: "sensor", chip: "bme280", intervalSeconds: 5 });
  await home.add("heater", { kind: "switch", class: "heater", gpio: 17, maxOnSeconds: 600 });
  await home.addRule("frost", rule);
  await home.run(MINUTE_MS);
  return home;
}

async function measure(home: Home, reading: number | "unplugged", minutes = 1): Promise<Problem[]> {
  home.setTemperature(reading);
  await home.run(minutes * MINUTE_MS);
  return home.problems();
}

const causedBy = (key: string): object => ({ causes: expect.arrayContaining([key]) });

describe("a lost input", () => {
  it.each<[string, Body]>([
    ["standing rule", keepWarm],
    ["thermostat rule", { thermostat: { sensor: "air", output: "heater", target: 5 } }],
    [
      "triggered rule",
      { when: { type: "reading", ...cold }, actions: [{ type: "set", device: "heater", value: "on" }] },
    ],
  ])("of a %s is listed with an alert until it is back", async (_kind, rule) => {
    const home = await homeWith(rule);
    expect(await measure(home, "unplugged")).toMatchObject([
      { key: "device air" },
      { title: "The rule frost has lost an input", alert: { topic: "rules" }, ...causedBy("device air") },
    ]);
    expect(await measure(home, 20)).toEqual([]);
  });

  it.each<[string, Body]>([
    ["alarm", alarm],
    ["block", { while: cold, block: ["heater"] }],
  ])("has no alert if the rule's %s reports it", async (_kind, rule) => {
    const problems = await measure(await homeWith(rule), "unplugged", 6);
    expect(problems.at(-1)).toMatchObject({ key: "rule input frost", alert: undefined });
  });
});

it("lists an alarm on every node while it is raised", async () => {
  const home = await homeWith(alarm, 2);
  const raised = { key: "alarm frost", title: "It is freezing", severity: "critical", page: "devices/air" };
  expect([await measure(home, 0), await home.problems(1)]).toMatchObject([[raised], [raised]]);
  expect([await measure(home, 20), await home.problems(1)]).toEqual([[], []]);
});

it("lists a rule while it is suspended", async () => {
  const home = await homeWith(keepWarm);
  home.removeAsStolen("ada");
  expect(await home.problems()).toMatchObject([
    { title: "The rule frost is suspended", family: { devices: ["heater"] } },
  ]);
  home.restoreUser("ada");
  expect(await home.problems()).toEqual([]);
});

it("blames a failing rule on its tripped output", async () => {
  const home = await homeWith(keepWarm);
  expect(await measure(home, 0, 11)).toMatchObject([{ key: "trip heater" }, causedBy("trip heater")]);
  await home.call(resetDevice, { name: "heater" });
  expect(await home.problems()).toEqual([]);
});

it("blames a node that is down for its devices and rules", async () => {
  const home = await homeWith(keepWarm, 2);
  home.kill(0);
  await home.run(MINUTE_MS);
  expect(await home.problems(1)).toMatchObject(
    ["device air", "device heater", "rule frost"].map((key) => ({
      key,
      ...causedBy(nodeProblemKey(nodeIdOf(0))),
    })),
  );
});

it.each([
  ["the mesh", null],
  ["a node", nodeIdOf(0)],
])("lists an emergency stop of %s with its effects until it is cleared", async (_scope, node) => {
  const home = await homeWith(keepWarm);
  const { gpio } = home.mesh.peer(0);
  const key = `stop ${node ?? "mesh"}`;
  await home.finish(gpio.stop(node, { reason: "smoke" }, contextOf()));
  expect(await measure(home, 0)).toMatchObject([
    { key, text: "Outputs were stopped by ada: smoke." },
    { family: { devices: ["heater"] }, ...causedBy(key) },
    { key: "rule frost", ...causedBy(key) },
  ]);
  await home.finish(gpio.clear(node, contextOf()));
  expect(await measure(home, 0)).toEqual([]);
});

it("lists a pin that cannot be switched off until it works again", async () => {
  const home = await homeWith(keepWarm);
  await measure(home, 0);
  home.pins().failWrites(17, Infinity);
  // After a failed write the owner sets the line up again, which would switch it off too.
  const configure = vi
    .spyOn(home.mesh.peer(0).hardware.gpio, "configure")
    .mockRejectedValue(new MeshError("UNAVAILABLE", "The chip is silent"));
  expect(await measure(home, 20)).toContainEqual(
    expect.objectContaining({ key: "pin GPIO17", severity: "critical", ...causedBy("device heater") }),
  );
  home.pins().failWrites(17, 0);
  configure.mockRestore();
  expect(await measure(home, 20)).toEqual([]);
  expect(home.pins().level(17)).toBe("low");
});

describe("the output guard", () => {
  it("is listed for as long as it does not work", async () => {
    const home = await Home.start(1, { isGuarded: true });
    const guard: object = home.mesh.peer(0).hardware.guard ?? {};
    Object.assign(guard, { problem: "It does not start" });
    expect(await home.problems()).toMatchObject([{ key: "guard", severity: "critical" }]);
    Object.assign(guard, { problem: null });
    expect(await home.problems()).toEqual([]);
  });

  it("causes an incident when it switches a heater off", async () => {
    const home = await Home.start(1, { isGuarded: true });
    await home.add("heater", { kind: "switch", class: "heater", gpio: 18, displayName: "Shed heater" });
    await home.set("heater", "on");
    await home.crash(10_000);
    const events = home.mesh
      .peer(0)
      .events.map(({ data, type }) => ({ data, type, node: nodeIdOf(0) }) as MeshEvent);
    expect(events.flatMap((event) => home.feature().problems?.incidentOf?.(event) ?? [])).toMatchObject([
      { key: "guard trip heater", family: { title: "Shed heater was switched off as a precaution" } },
    ]);
  });
});
