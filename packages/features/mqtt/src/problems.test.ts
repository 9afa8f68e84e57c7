import type { Protection, RuleAlarm } from "@pi-controller/device-model";
import { expect, it } from "vitest";
import { BridgeFixture, device } from "./bridge.fixture.ts";

const since = new Date(0).toISOString();
const block = { rule: "dry", text: "blocked by rule dry" };
const leak: RuleAlarm = {
  rule: "leak",
  displayName: undefined,
  node: "a",
  title: "Leak",
  severity: "critical",
  devices: ["cellar"],
  isRunning: true,
  raised: { since, text: "Cellar: wet" },
  problem: undefined,
};
const ALARM = "_alarm_leak/state/alarm";

async function start(alarm: Partial<RuleAlarm> = {}) {
  const home = new BridgeFixture(device("pump"));
  home.alarms = [{ ...leak, ...alarm }];
  const bridge = await home.start();
  const read = (topic: string): unknown =>
    JSON.parse(home.broker.retained.get(`pis/devices/${topic}`) ?? "null");
  const protect = async (protection: Protection | undefined) => {
    home.report("pump", { status: "ok", values: { on: 0 }, protection });
    await home.clock.advance(200);
  };
  return { bridge, home, protect, read };
}

it("publishes a block and a trip with their reasons", async () => {
  const { protect, read } = await start();
  await protect({ rules: ["dry"], blocks: [block], trip: { cause: "block", text: "tripped", since } });
  expect(read("pump/state/blocked")).toMatchObject({ state: "ON", reason: block.text });
  expect(read("pump/state/tripped")).toEqual({ state: "ON", reason: "tripped", cause: "block", since });
});

it("shows a lifted block as off", async () => {
  const { protect, read } = await start();
  await protect({ rules: ["dry"], blocks: [{ ...block, lifted: { by: "ada", until: since } }] });
  expect(read("pump/state/blocked")).toMatchObject({ state: "OFF", lifted_until: since });
});

it("keeps the entity of a block while a replaced output waits for its rule", async () => {
  const { protect, read } = await start();
  await protect({ rules: ["dry"], blocks: [] });
  await protect({
    rules: [],
    blocks: [],
    trip: { cause: "lost-rule", text: "tripped", since, awaits: ["dry"] },
  });
  expect(read("pump/state/blocked")).toMatchObject({ state: "OFF" });
});

it("removes the topics of a block when its rule goes", async () => {
  const { home, protect } = await start();
  await protect({ rules: ["dry"], blocks: [block] });
  await protect(undefined);
  expect(home.topicsWith("pump/state")).toEqual(["pis/devices/pump/state/on"]);
});

it.each<[string, Partial<RuleAlarm>, object]>([
  ["is raised as on", {}, { state: "ON", reason: "Cellar: wet", severity: "critical", since }],
  ["is not raised as off", { raised: undefined }, { state: "OFF" }],
  ["cannot be checked as unknown", { raised: undefined, problem: "Lost" }, { state: "None", reason: "Lost" }],
])("shows an alarm that %s", async (_what, alarm, expected) => {
  expect((await start(alarm)).read(ALARM)).toMatchObject(expected);
});

it("makes the alarm of a rule that does not run unavailable", async () => {
  const { home } = await start({ isRunning: false });
  expect(home.broker.retained.get("pis/devices/_alarm_leak/availability")).toBe("offline");
});

it.each([
  [
    "an alarm's readings from a role that cannot see its devices",
    "rules",
    expect.objectContaining({ reason: "Leak" }),
  ],
  ["an alarm from a role that cannot see its rule", "devices", null],
])("hides %s", async (_what, resource, expected) => {
  const { home, read } = await start();
  home.rules = [{ verbs: ["get"], resources: [resource] }];
  await home.changed();
  expect(read(ALARM)).toEqual(expected);
});

it("keeps the alarm of a node that is down until its rule is deleted", async () => {
  const { bridge, home } = await start();
  await bridge.stop({ withdraw: false });
  await home.start("b");
  expect(home.topicsWith("leak")).toHaveLength(3);
  home.alarms = [];
  await home.changed();
  expect(home.topicsWith("leak")).toEqual([]);
});

it("repeats a device's state once after a burst of refused commands", async () => {
  const { home } = await start();
  home.broker.log.length = 0;
  for (const payload of ["RESET", "LIFT", "RESET"]) await home.command("pump", payload);
  await home.clock.advance(1_000);
  expect(home.broker.log.filter(([topic]) => topic.includes("/state/"))).toEqual([
    ["pis/devices/pump/state/on", "OFF"],
  ]);
});

it("keeps a device's problem sensors while it starts", async () => {
  const { bridge, home, protect, read } = await start();
  await protect({ rules: ["dry"], blocks: [block] });
  await bridge.stop({ withdraw: false });
  home.report("pump", { status: "unknown", values: {} });
  await home.start();
  expect(read("pump/state/blocked")).toMatchObject({ state: "ON" });
});
