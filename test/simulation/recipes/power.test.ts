// Rules that restart or shut down Pis. No machine is involved: the house only records it, and ends the Pi's peer.

import { manifests } from "@pi-controller/catalog/manifests";
import { setDevice } from "@pi-controller/devices/contract";
import { successorsAmong } from "@pi-controller/feature/backup";
import { TEST_PASSWORD } from "@pi-controller/feature/testing";
import { protectNode } from "@pi-controller/power/contract";
import {
  createRule,
  deleteRule,
  disableRule,
  enableRule,
  explainRule,
  getRule,
  type RuleInput,
  updateRule,
} from "@pi-controller/rules/contract";
import { MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { SECOND_MS, spring } from "./calendar.ts";
import { House } from "./house.ts";

const [BUTTON, LED] = [4, 17];
const FULL = { voltage: 8.2, current: 0.1, power: 1 };
const DRAINED = { voltage: 6.4, current: -1, power: 6 };

async function startHouse() {
  const house = new House(spring);
  const battery = { ...FULL };
  house.alertSlowdown = 1;
  house.boards["pi-a"].chips.set("ina219", () => ({ ...battery }));
  house.boards["pi-a"].drive(BUTTON, "high");
  await house.start();
  await house.apply("ups");
  await house.pass(10 * SECOND_MS);
  return { house, setBattery: (values: Partial<typeof FULL>) => void Object.assign(battery, values) };
}

/** Starts the house, and lets the battery shut down both Pis. */
async function drainedHouse() {
  const started = await startHouse();
  started.setBattery(DRAINED);
  await started.house.pass(90 * SECOND_MS);
  expect(started.house.downs.splice(0)).toHaveLength(2);
  for (const pi of ["pi-b", "pi-a"] as const) started.house.plugIn(pi, started.house.nowMs);
  return started;
}

function downsOf({ downs }: House): string[] {
  return downs.map(({ action, pi }) => `${action} ${pi}`);
}

async function pressLong(house: House): Promise<void> {
  house.boards["pi-a"].drive(BUTTON, "low");
  await house.pass(2 * SECOND_MS);
  house.boards["pi-a"].drive(BUTTON, "high");
  await house.pass(2 * SECOND_MS);
}

async function problemOf(house: House, name: string): Promise<string | null> {
  return (await house.call(getRule, { name })).problem;
}

describe("the UPS", () => {
  it("sends its alert, and then shuts down the other Pi before its own", async () => {
    const { house, setBattery } = await startHouse();
    setBattery(DRAINED);
    await house.pass(90 * SECOND_MS);
    expect(downsOf(house)).toEqual(["shutdown pi-b", "shutdown pi-a"]);
    expect(house.alertTimes("The battery is low")[0]).toBeLessThanOrEqual(house.downs[0]?.atMs ?? 0);
  });

  it("keeps its own outputs on until the other Pi has had time to halt", async () => {
    const { house, setBattery } = await startHouse();
    await house.call(setDevice, { name: "on-led", value: "on" });
    setBattery(DRAINED);
    while (house.downs.length === 0) await house.pass(SECOND_MS);
    await house.pass(28 * SECOND_MS);
    expect(house.boards["pi-a"].isOn(LED)).toBe(true);
    await house.pass(20 * SECOND_MS);
    expect(house.boards["pi-a"].isOn(LED)).toBe(false);
  });

  it("waits no more than a minute for a Pi that does not halt", async () => {
    const { house, setBattery } = await startHouse();
    setBattery(DRAINED);
    while (house.downs.length === 0) await house.pass(SECOND_MS);
    house.mesh.setSeenAs("pi-b", "alive");
    await house.pass(55 * SECOND_MS);
    expect(downsOf(house)).toEqual(["shutdown pi-b"]);
    await house.pass(7 * SECOND_MS);
    expect(downsOf(house)).toEqual(["shutdown pi-b", "shutdown pi-a"]);
  });

  it("leaves an event and an audit record on each Pi", async () => {
    const { house, setBattery } = await startHouse();
    setBattery(DRAINED);
    await house.pass(90 * SECOND_MS);
    const events = house.mesh.events.filter(({ type }) => type === "power.node.shutting-down");
    expect(events.map(({ data }) => data)).toEqual([{ rule: "battery-low" }, { rule: "battery-low" }]);
    for (const { audited } of house.mesh.nodes)
      expect(audited.at(-1)).toMatchObject({
        procedure: "power.shutdown",
        outcome: "allowed",
        requester: { userName: "ada" },
      });
  });

  it("works after its author's logins have ended", async () => {
    const { house, setBattery } = await startHouse();
    house.mesh.users.endLogins("ada");
    house.restart("pi-b", house.nowMs);
    setBattery(DRAINED);
    await house.pass(90 * SECOND_MS);
    expect(downsOf(house)).toEqual(["shutdown pi-b", "shutdown pi-a"]);
  });

  it("shuts down its own Pi if the other has stopped answering unnoticed", async () => {
    const { house, setBattery } = await startHouse();
    house.mesh.powerOff("pi-b");
    house.mesh.setSeenAs("pi-b", "alive");
    setBattery(DRAINED);
    await house.pass(100 * SECOND_MS);
    expect(downsOf(house)).toEqual(["shutdown pi-a"]);
  });

  it("waits a minute for a program that blocks the shutdown, and no longer", async () => {
    const { house, setBattery } = await startHouse();
    house.boards["pi-b"].blocker = "apt";
    setBattery(DRAINED);
    await house.pass(MINUTE_MS);
    expect((await house.call(getRule, { name: "battery-low" })).activity).toBe("pi-b is waiting for apt");
    await house.pass(90 * SECOND_MS);
    expect(downsOf(house)).toEqual(["shutdown pi-b", "shutdown pi-a"]);
  });

  it("shuts down again two minutes after a boot with a battery that still drains", async () => {
    const { house } = await drainedHouse();
    await house.pass(MINUTE_MS);
    const name = "battery-low";
    const reason = expect.stringMatching(/shuts down 2 minutes after its start/);
    expect(await house.call(getRule, { name })).toMatchObject({ status: "active", activity: reason });
    expect((await house.call(explainRule, { name })).outcomes).toContainEqual(
      expect.objectContaining({ type: "delayed", reason, count: 1 }),
    );
    expect(house.downs).toEqual([]);
    await house.pass(90 * SECOND_MS);
    expect(downsOf(house)).toEqual(["shutdown pi-b", "shutdown pi-a"]);
  });

  it("can be disabled in that time", async () => {
    const { house } = await drainedHouse();
    await house.pass(MINUTE_MS);
    await house.call(disableRule, { name: "battery-low" });
    await house.pass(3 * MINUTE_MS);
    expect(house.downs).toEqual([]);
  });

  it("leaves the Pis on while a low battery charges, until the power fails again", async () => {
    const { house, setBattery } = await drainedHouse();
    await house.pass(MINUTE_MS);
    setBattery({ current: 1 });
    await house.pass(3 * MINUTE_MS);
    expect(house.downs).toEqual([]);
    setBattery(DRAINED);
    await house.pass(90 * SECOND_MS);
    expect(house.downs).toHaveLength(2);
  });
});

describe("the shutdown button", () => {
  it("switches the LED off and shuts its Pi down, also right after the next boot", async () => {
    const { house } = await startHouse();
    await house.call(setDevice, { name: "on-led", value: "on" });
    await pressLong(house);
    expect(house.boards["pi-a"].edgesOf(LED)).toHaveLength(2);
    house.plugIn("pi-a", house.nowMs + MINUTE_MS);
    await house.pass(SECOND_MS);
    expect(house.boards["pi-a"].isOn(LED)).toBe(true);
    await pressLong(house);
    expect(downsOf(house)).toEqual(["shutdown pi-a", "shutdown pi-a"]);
  });

  it("does not end the next boot if it is stuck", async () => {
    const { house } = await startHouse();
    house.boards["pi-a"].drive(BUTTON, "low");
    await house.pass(20 * SECOND_MS);
    house.plugIn("pi-a", house.nowMs);
    await house.pass(6 * MINUTE_MS);
    expect(downsOf(house)).toEqual(["shutdown pi-a"]);
  });
});

describe("a rule that restarts", () => {
  it("ends a boot after five minutes at the earliest, and only three in a row", async () => {
    const { house } = await startHouse();
    await house.applyText(
      "rules: [{ name: loop, node: pi-b, when: { every: 1m }, actions: [{ restart: pi-b }] }]",
    );
    await house.pass(22 * MINUTE_MS);
    const times = house.downs.map(({ atMs }) => atMs);
    expect(times).toHaveLength(3);
    expect(Math.min(...times.slice(1).map((atMs, index) => atMs - (times[index] ?? 0)))).toBeGreaterThan(
      5 * MINUTE_MS,
    );
    expect(await problemOf(house, "loop")).toMatch(/pi-b was taken down by rules 3 times in a row/);
  });

  it("cannot start a loop with a rule on the other Pi", async () => {
    const { house } = await startHouse();
    await house.applyText(`rules:
      - { name: forth, node: pi-a, when: { device: pi-b, to: online }, actions: [{ restart: pi-b }] }
      - { name: back, node: pi-b, when: { device: pi-a, to: online }, actions: [{ restart: pi-a }] }`);
    await house.pass(5 * SECOND_MS);
    house.restart("pi-b", house.nowMs);
    await house.pass(25 * MINUTE_MS);
    // The rule's own restart is announced, so pi-b does not go offline and online again.
    expect(downsOf(house)).toEqual(["restart pi-b"]);
  });

  it("does so once if it has outputs on both Pis, and waits until the other Pi is back", async () => {
    const { house } = await startHouse();
    await house.applyText(`
      devices: [{ name: lamp, node: pi-b, kind: switch, gpio: 22 }]
      rules:
        - name: power-off
          when: { device: off-button, press: long }
          actions: [{ set: on-led, value: off }, { set: lamp, value: off }, { restart: all }]`);
    await house.pass(5 * SECOND_MS);
    await pressLong(house);
    await house.pass(30 * SECOND_MS);
    expect(downsOf(house)).toEqual(["restart pi-b"]);
    await house.pass(2 * MINUTE_MS);
    expect(downsOf(house)).toEqual(["restart pi-b", "restart pi-a"]);
  });

  it("leaves out a protected Pi that it does not name", async () => {
    const { house } = await startHouse();
    await house.call(protectNode, { node: house.mesh.node("pi-b").id, reason: "heating" });
    await house.applyText(
      "rules: [{ name: power-off, when: { device: off-button, press: long }, actions: [{ restart: all }] }]",
    );
    await house.pass(5 * SECOND_MS);
    await pressLong(house);
    expect(downsOf(house)).toEqual(["restart pi-a"]);
  });
});

describe("the authority of a rule", () => {
  const rule = {
    name: "nightly",
    when: { type: "time", at: "03:00" },
    actions: [{ type: "restart", all: true }],
  } satisfies RuleInput;

  it("takes the right password, also to enable the rule", async () => {
    const { house } = await startHouse();
    await expect(house.call(createRule, rule)).rejects.toThrow(/password.*required/);
    await expect(house.call(createRule, { ...rule, password: "not the password" })).rejects.toThrow(/wrong/);
    await house.call(createRule, { ...rule, enabled: false });
    await expect(house.call(enableRule, { name: rule.name })).rejects.toThrow(/password.*required/);
    expect(await house.call(enableRule, { name: rule.name, password: TEST_PASSWORD })).toMatchObject({
      enabled: true,
    });
  });

  it("takes the right to restart nodes, also to edit the rule", async () => {
    const { house } = await startHouse();
    const confirmed = { ...rule, password: TEST_PASSWORD };
    house.mesh.users.setRights("bob", ({ resource }) => resource !== "power");
    const denied = { code: "PERMISSION_DENIED" };
    await expect(house.mesh.call(createRule, confirmed, { user: "bob" })).rejects.toMatchObject(denied);
    await house.call(createRule, confirmed);
    await expect(house.mesh.call(updateRule, confirmed, { user: "bob" })).rejects.toMatchObject(denied);
  });

  it.each([
    ["does not exist", "made-up", "shutdown"],
    ["names another Pi", "power-off", "shutdown"],
    ["has another action", "battery-low", "restart"],
    ["is disabled", "battery-low", "shutdown"],
  ] as const)("is refused by the target if the rule %s", async (fault, name, action) => {
    const { house } = await startHouse();
    if (fault === "is disabled") await house.call(disableRule, { name });
    const failures: string[] = [];
    await house.mesh.run(
      house.mesh.peer("pi-a").features.power.runForRule({
        rule: name,
        author: undefined,
        action,
        nodes: [house.mesh.node("pi-b").id],
        isPressed: true,
        signal: new AbortController().signal,
        isWanted: () => true,
        onWait() {},
        onFailure: (reason) => void failures.push(reason),
      }),
    );
    expect(failures).toEqual([expect.stringMatching(/pi-b did not accept it: The rule/)]);
    expect(house.downs).toEqual([]);
  });

  it.each([
    ["disabled without a password", {}, false],
    ["enabled with the password", { password: TEST_PASSWORD }, true],
  ])("comes back from a backup %s", async (_title, confirmation, enabled) => {
    const { house } = await startHouse();
    const { contextOf, dispatcher, features } = house.mesh.peer("pi-a");
    const [part] = features.rules.backupParts ?? [];
    const saved = await part?.save();
    await house.call(deleteRule, { name: "battery-low" });
    await house.pass(SECOND_MS);
    const { nodes } = contextOf(manifests.rules);
    const comparison = await part?.compare?.(saved, {
      ...confirmation,
      calls: dispatcher,
      context: house.mesh.caller(),
      origin: { meshId: "", node: nodes.self },
      successorOf: successorsAmong(nodes),
    });
    for (const difference of comparison?.differences ?? [])
      if ("apply" in difference) await house.mesh.run(difference.apply());
    expect(await house.call(getRule, { name: "battery-low" })).toMatchObject({ enabled });
  });

  it("is reported in advance if one of its nodes is removed, and still shuts down the others", async () => {
    const { house, setBattery } = await startHouse();
    await house.mesh.run(house.mesh.remove("pi-b"));
    await house.pass(MINUTE_MS);
    expect(await problemOf(house, "battery-low")).toMatch(/no longer in the mesh/);
    expect(house.mesh.events.map(({ type }) => type)).toContain("rules.rule.failed");
    setBattery(DRAINED);
    await house.pass(MINUTE_MS);
    expect(downsOf(house)).toEqual(["shutdown pi-a"]);
  });
});
