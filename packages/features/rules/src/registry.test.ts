import { successorsAmong } from "@pi-controller/feature/backup";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { rulesBackupPart } from "./backup-part.ts";
import {
  deleteRule,
  disableRule,
  enableRule,
  listRules,
  type RuleInput,
  specOf,
  updateRule,
} from "./contract/index.ts";
import { damageBeyondRepair } from "./testing/damage.ts";
import { HOUSE, MINUTE, SHED, TestHome } from "./testing/test-home.ts";

type Body = Omit<RuleInput, "name">;
const name = "rule";
const when = { type: "change", device: "door" } as const;
const set = (device: string, value: "on" | "off" | number = "on") =>
  ({ type: "set", device, value }) as const;
const alert = { type: "alert", title: "Look" } as const;
const job = { type: "job", job: "photo" } as const;
const thermostat = { sensor: "air", output: "heater", target: 20 };
const denied = { code: "PERMISSION_DENIED" };

describe("saving a rule", () => {
  it.each<[string, Body]>([
    ["actions", { when }],
    ["thermostat", { when, thermostat }],
    ["when.device", { when: { type: "change", device: "nothing" }, actions: [alert] }],
    ["when.above", { when: { type: "reading", device: "air" }, actions: [alert] }],
    [
      "when.channel",
      { when: { type: "reading", device: "air", channel: "lux", above: 1 }, actions: [alert] },
    ],
    ["when.event", { when: { type: "event", event: "cluster.node.deed" }, actions: [alert] }],
    ["when.timeZone", { when: { type: "time", at: "07:00", timeZone: "BST" }, actions: [alert] }],
    ["actions[1].device", { when, actions: [alert, set("door")] }],
    ["actions[0].value", { when, actions: [set("lamp", 40)] }],
    ["node", { when, actions: [set("lamp")], node: SHED }],
    ["staleAfterSeconds", { thermostat, staleAfterSeconds: 10 }],
    ["thermostat.target", { thermostat: { ...thermostat, target: 1_800 } }],
    ["thermostat.target", { thermostat: { ...thermostat, mode: "cool", target: -180 } }],
    ["thermostat.hysteresis", { thermostat: { ...thermostat, target: 80, hysteresis: 20 } }],
    ["thermostat.sensor", { thermostat: { ...thermostat, sensor: "door" } }],
  ])("names the invalid field %s, and stores nothing", async (field, rule) => {
    const home = await TestHome.start();
    await expect(home.create(rule)).rejects.toMatchObject({
      code: "INVALID_ARGUMENT",
      details: { fields: [{ field }] },
    });
    expect(home.disks.size).toBe(0);
  });

  it("refuses a cycle across nodes, also when a rule is enabled", async () => {
    const home = await TestHome.start();
    await home.create({ name: "there", when: { type: "change", device: "lamp" }, actions: [set("pump")] });
    const back: Body = { when: { type: "change", device: "pump" }, actions: [set("lamp")] };
    await expect(home.create(back)).rejects.toThrow("rule → there → rule");
    await home.create({ ...back, enabled: false });
    await expect(home.callsAt(HOUSE).call(enableRule, { name }, home.as("ada"))).rejects.toThrow("endlessly");
  });

  it.each<Body>([
    { when: { type: "event", event: "jobs.run.failed" }, actions: [job] },
    { when: { type: "event", event: "devices.device.operated" }, actions: [set("lamp")] },
  ])("refuses a cycle through events (%#)", async (rule) => {
    await expect((await TestHome.start()).create(rule)).rejects.toThrow("rule → rule");
  });

  it("accepts an interlock, and a job after another job", async () => {
    const home = await TestHome.start();
    await home.create({
      name: "one",
      when: { type: "change", device: "lamp", to: "on" },
      actions: [set("pump", "off")],
    });
    await home.create({
      name: "two",
      when: { type: "change", device: "pump", to: "on" },
      actions: [set("lamp", "off")],
    });
    const rule = await home.create({
      when: { type: "event", event: "jobs.run.failed", job: "backup" },
      actions: [job],
    });
    expect(rule.status).toBe("active");
  });

  it("refuses a name in use, and a second thermostat for an output", async () => {
    const home = await TestHome.start();
    await home.create({ thermostat });
    await expect(home.create({ when, actions: [set("pump")] })).rejects.toMatchObject({
      code: "ALREADY_EXISTS",
    });
    await expect(home.create({ name: "other", thermostat })).rejects.toThrow("already controls heater");
  });

  it("keeps it as it is when the disk is full, and says that the change has failed", async () => {
    const home = await TestHome.start();
    const before = await home.create({ when, actions: [set("lamp")] });
    home.fullDisks.add(HOUSE);
    for (const definition of [disableRule, deleteRule])
      await expect(
        home.callsAt(HOUSE).call(definition as typeof deleteRule, { name }, home.as("ada")),
      ).rejects.toThrow("full");
    expect(await home.rule()).toMatchObject({
      ...specOf(before),
      status: "failing",
      pending: { change: "delete", nodes: [{ node: HOUSE, state: "failed" }] },
    });
  });

  it("moves it to the node of its new output, unless its old node is down", async () => {
    const home = await TestHome.start();
    await home.create({ when, actions: [set("pump")] });
    const move = () =>
      home.callsAt(HOUSE).call(updateRule, { name, when, actions: [set("lamp")] }, home.as("ada"));
    const list = async () => (await home.callsAt(HOUSE).call(listRules, {}, home.as("ada"))).items;
    await home.stop(SHED);
    await expect(move()).rejects.toMatchObject({ code: "UNAVAILABLE" });
    expect(await list()).toMatchObject([{ runsOn: SHED, status: "unknown" }]);
    await home.start(SHED);
    await move();
    await home.feed("door", 1);
    expect([await list(), home.isOn("lamp"), home.isOn("pump")]).toMatchObject([
      [{ runsOn: HOUSE }],
      true,
      false,
    ]);
  });
});

describe("a rule's rights", () => {
  it.each<[string, Body]>([
    ["devices", { when, actions: [alert] }],
    ["device-controls", { thermostat }],
    ["job-execution", { when, actions: [job] }],
    ["alert-messages", { when, actions: [alert] }],
    ["events", { when: { type: "event", event: "cluster.node.failed" }, actions: [alert] }],
  ])("require %s from its author", async (resource, rule) => {
    const home = await TestHome.start();
    home.deny("kim", (access) => access.resource === resource);
    await expect(home.create(rule, "kim")).rejects.toMatchObject(denied);
    await home.create({ ...rule, enabled: false });
    await expect(home.callsAt(HOUSE).call(enableRule, { name }, home.as("kim"))).rejects.toMatchObject(
      denied,
    );
  });

  it("lapse with its author's, until someone else enables it", async () => {
    const home = await TestHome.start();
    await home.create({ thermostat: { ...thermostat, minOffSeconds: 0 } }, "kim");
    await home.hold(10, 1);
    home.deny("kim", (access) => access.name === "heater");
    await home.hold(10, 1);
    expect([home.wanted("heater"), (await home.rule()).status]).toEqual(["off", "suspended"]);
    await home.callsAt(HOUSE).call(enableRule, { name }, home.as("ada"));
    await home.hold(10, 1);
    expect([home.wanted("heater"), (await home.rule()).author]).toEqual(["on", "ada"]);
  });

  it("prevent others from removing a rule whose output they may not operate", async () => {
    const home = await TestHome.start();
    await home.create({ thermostat });
    home.deny("kim", (access) => access.name === "heater");
    const [calls, kim] = [home.callsAt(HOUSE), home.as("kim")];
    await expect(calls.call(disableRule, { name }, kim)).rejects.toMatchObject(denied);
    await expect(calls.call(deleteRule, { name }, kim)).rejects.toMatchObject(denied);
    await expect(calls.call(updateRule, { name, when, actions: [set("pump")] }, kim)).rejects.toMatchObject(
      denied,
    );
    await home.feed("door", 1);
    expect([home.isOn("pump"), (await home.rule()).thermostat]).toMatchObject([false, thermostat]);
  });
});

describe("a rule that has stopped working", () => {
  const failed = "rules.rule.failed";

  it("is reported once for each loss of its device, even across a restart", async () => {
    const home = await TestHome.start();
    await home.create({ thermostat });
    const addAgain = home.deleteDevice("air");
    await home.clock.advance(MINUTE);
    await home.restart(HOUSE);
    await home.clock.advance(MINUTE);
    expect(home.emitted).toEqual([failed]);
    addAgain();
    await home.clock.advance(MINUTE);
    home.deleteDevice("air");
    await home.clock.advance(MINUTE);
    expect(home.emitted).toEqual([failed, failed]);
  });

  it("is reported when its author loses a right", async () => {
    const home = await TestHome.start();
    await home.create({ thermostat }, "kim");
    home.deny("kim", () => true);
    await home.clock.advance(MINUTE);
    expect(home.emitted).toEqual([failed]);
  });

  it("is reported once when its job can no longer be run", async () => {
    const home = await TestHome.start();
    await home.create({ when, actions: [job] });
    home.jobError = new MeshError("UNAVAILABLE", "Its node is down");
    await home.feed("door", 1, 0);
    expect(home.emitted).toEqual([]);
    home.jobError = new MeshError("NOT_FOUND", "There is no such job");
    await home.feed("door", 1, 0);
    expect(home.emitted).toEqual([failed]);
  });

  it("is not reported if it is disabled, its device soon returns, or the cause has its own alert", async () => {
    const home = await TestHome.start();
    await home.create({ thermostat });
    await home.create({ name: "off", enabled: false, when, actions: [alert] });
    home.deleteDevice("door");
    const addAgain = home.deleteDevice("air");
    await home.clock.advance(5_000);
    addAgain();
    await home.fail("air");
    home.setState("heater", { status: "stopped", values: { on: 0 } });
    await home.clock.advance(MINUTE);
    expect(home.emitted).toEqual([]);
  });
});

it("neither runs nor signs a rule that is only in the document", async () => {
  const home = await TestHome.start();
  await home.create({ when, actions: [set("lamp")] });
  home.disks.clear();
  await home.restart(HOUSE);
  await home.feed("door", 1);
  expect([home.isOn("lamp"), (await home.rule()).status]).toEqual([false, "suspended"]);
  await expect(home.callsAt(HOUSE).call(enableRule, { name }, home.as("ada"))).rejects.toMatchObject({
    code: "NOT_FOUND",
  });
  await home.callsAt(HOUSE).call(deleteRule, { name }, home.as("ada"));
  await expect(home.rule()).rejects.toMatchObject({ code: "NOT_FOUND" });
});

it.each([
  ["its only node", [set("pump")]],
  ["the second of its nodes", [set("lamp"), set("pump")]],
])("marks a rule that %s has lost as needing to be saved, until it is", async (_which, actions) => {
  const home = await TestHome.start();
  await home.create({ when, actions });
  await home.stop(SHED);
  await damageBeyondRepair(home, SHED);
  await home.start(SHED);
  expect((await home.call(listRules, {}, { at: HOUSE })).items).toMatchObject([{ needsSaving: true }]);
  await home.call(updateRule, { name, when, actions }, { at: HOUSE });
  await home.feed("door", 1);
  expect([home.isOn("pump"), (await home.rule()).needsSaving]).toEqual([true, undefined]);
});

it("restores rules from a backup, on the node that now has the old name", async () => {
  const before = await TestHome.start();
  const rule = await before.create({
    when: { type: "event", event: "cluster.node.failed", node: SHED },
    actions: [alert],
    node: HOUSE,
  });
  const text = JSON.stringify(await rulesBackupPart(before.componentsOf(HOUSE)).save()).replaceAll(
    "node-",
    "lost-",
  );
  const home = await TestHome.start();
  const part = rulesBackupPart(home.componentsOf(HOUSE));
  const request = {
    calls: home.callsAt(HOUSE),
    context: home.as("ada"),
    origin: { meshId: "", node: HOUSE },
    successorOf: successorsAmong(home.componentsOf(HOUSE).nodes),
  };
  const differences = async () =>
    (await part.compare?.(part.schema.parse(JSON.parse(text)), request))?.differences ?? [];
  for (const difference of await differences()) if ("apply" in difference) await difference.apply();
  expect([specOf(await home.rule()), await differences()]).toEqual([specOf(rule), []]);
});

describe("a time rule that names no zone", () => {
  const rule = { name, when: { type: "time", at: "07:00" }, actions: [alert] } satisfies RuleInput;

  it("is refused in a mesh without one", async () => {
    const home = await TestHome.start();
    await expect(home.create(rule)).rejects.toThrow("is required, because the mesh has no time zone");
  });

  it("is in the mesh's new zone when it is edited after a change", async () => {
    const home = await TestHome.start();
    home.node(HOUSE).timeZone = "Asia/Tokyo";
    await home.create(rule);
    home.node(HOUSE).timeZone = "Europe/Berlin";
    const edited = await home.call(
      updateRule,
      { ...rule, when: { type: "time", at: "08:00" } },
      { at: HOUSE },
    );
    expect(edited.when).toEqual({ type: "time", at: "08:00", timeZone: "Europe/Berlin" });
  });
});
