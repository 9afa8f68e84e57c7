import type { NewerCopy } from "@pi-controller/feature/old-card";
import { refusal } from "@pi-controller/feature/testing";
import { describe, expect, it, vi } from "vitest";
import { deleteRule, disableRule, enableRule, updateRule } from "../contract/index.ts";
import { checkAddAtNode, checkReplaceAtNode, deleteAtNode, disableAtNode } from "../messages.ts";
import { rulesCollection } from "../published.ts";
import { type Body, block, deviceOf, is, keep, set, wait, when } from "../testing/sample-rules.ts";
import { HOUSE, MINUTE, TestHome } from "../testing/test-home.ts";

const name = "rule";
const closed = is("door", "closed");
const lighting = when(closed, set("lamp", "on"));
const pausing = when(closed, set("lamp", "off"), wait(600), set("lamp", "on"));
const published = (home: TestHome) => home.node(HOUSE).documents.own.collection(rulesCollection).all();

async function homeWith(body: Body, user = "ada"): Promise<TestHome> {
  const home = await TestHome.start();
  await home.create(body, user);
  return home;
}

describe("on an old card", () => {
  async function applyCopy(home: TestHome, rules: readonly object[]): Promise<void> {
    await home.peer(HOUSE).features.rules.oldCardPart?.applyNewerCopy?.({ all: () => rules } as NewerCopy);
  }

  it("a rule that the newer copy lacks stays suspended until someone enables it", async () => {
    const home = await homeWith({ ...lighting, onStale: "keep" });
    await home.restart(HOUSE);
    await applyCopy(home, []);
    expect(home.demands.get("lamp")).toEqual({ type: "suspended" });
    home.crash(HOUSE);
    await home.start(HOUSE);
    expect(await home.rule()).toMatchObject({
      status: "suspended",
      problem: expect.stringContaining("old copy"),
    });
    expect((await home.call(enableRule, { name })).status).toBe("active");
    expect(home.demands.get("lamp")).toBeUndefined();
  });

  it("a rule goes on if the newer copy has it, or it was saved since the start", async () => {
    const home = await homeWith(lighting);
    const copy = published(home);
    await home.restart(HOUSE);
    await home.create({ ...lighting, name: "new" });
    await applyCopy(home, copy);
    expect([(await home.rule()).status, (await home.rule("new")).status]).toEqual(["active", "active"]);
  });

  it("a rule that was saved unchanged since the start goes on, although the newer copy lacks it", async () => {
    const home = await homeWith(lighting);
    await home.restart(HOUSE);
    await home.call(enableRule, { name });
    await applyCopy(home, []);
    expect((await home.rule()).status).toBe("active");
  });

  it("a pause is reported instead of finished", async () => {
    const home = await homeWith(pausing);
    await home.feed("door", 1);
    await home.restart(HOUSE);
    await home.clock.advance(0);
    await applyCopy(home, published(home));
    await home.clock.advance(11 * MINUTE);
    expect((await home.rule()).problem).toBe(
      "It left lamp off. Its node started from an old copy of its card",
    );
  });
});

describe("a rule's own node", () => {
  const submissionIn = (home: TestHome) => ({
    node: HOUSE,
    name,
    text: JSON.stringify(published(home)[0]?.spec),
  });

  it("refuses a text under another rule's name", async () => {
    const home = await homeWith(lighting);
    await expect(home.call(checkReplaceAtNode, { ...submissionIn(home), name: "other" })).rejects.toThrow(
      refusal("INVALID_ARGUMENT", "for another rule"),
    );
  });

  it("does not let a new rule replace one of its name", async () => {
    const home = await homeWith(lighting);
    const taken = refusal("ALREADY_EXISTS", "already a rule");
    await expect(home.call(checkAddAtNode, submissionIn(home))).rejects.toThrow(taken);
  });

  it("checks the right to end a block itself", async () => {
    const home = await homeWith(block(closed, "lamp"));
    const submission = submissionIn(home);
    await home.call(updateRule, { name, ...block(closed, "lamp") }, { user: "bob" });
    home.deny("ada", ({ resource }) => resource === "device-blocks");
    const denied = { code: "PERMISSION_DENIED" };
    await expect(home.call(deleteAtNode, { node: HOUSE, name })).rejects.toMatchObject(denied);
    await expect(home.call(disableAtNode, { node: HOUSE, name })).rejects.toMatchObject(denied);
    await expect(home.call(checkReplaceAtNode, submission)).rejects.toMatchObject(denied);
  });

  it("lets an author who cannot lift blocks edit, disable and delete their own", async () => {
    const home = await TestHome.start();
    home.deny("ada", ({ resource }) => resource === "device-blocks");
    await home.create(block(closed, "lamp"));
    await home.call(updateRule, { name, ...block(is("door", "open"), "lamp") });
    await home.call(disableRule, { name });
    await home.call(enableRule, { name });
    await home.call(deleteRule, { name });
    expect(published(home)).toEqual([]);
  });
});

describe("a suspended rule", () => {
  it.each<[Body, object | undefined]>([
    [lighting, { type: "fallback", value: "withdraw", problem: "a device was changed" }],
    [{ ...lighting, onStale: "keep" }, undefined],
    [keep(closed, "lamp", "off"), undefined],
    [
      { ...keep(closed, "lamp", "off"), onStale: "off" },
      { type: "standing", value: "off" },
    ],
    [{ ...keep(closed, "lamp", "off"), onStale: "on" }, { type: "suspended" }],
    [keep(closed), { type: "suspended" }],
    [block(closed, "lamp"), undefined],
  ])("%j whose input has become another kind demands %j", async (body, demand) => {
    const home = await homeWith(body);
    home.deleteDevice("door");
    home.addDevice({
      name: "door",
      displayName: "door",
      node: HOUSE,
      kind: "button",
      channels: deviceOf("door")?.channels ?? [],
    });
    expect(home.demands.get("lamp")).toEqual(demand);
    expect((await home.rule()).problem).toMatch(
      /^door was a contact( of closed)? when .* now a button.* save or enable it$/,
    );
  });

  it("whose author was deleted keeps its block, but no demand", async () => {
    const home = await homeWith({ ...keep(closed, "lamp", "off"), onStale: "off", block: ["heater"] }, "kim");
    const setBlock = vi.spyOn(home.devices.blocks, "set");
    home.users.removeAsStolen("kim");
    expect((await home.rule()).problem).toMatch(/^Its author, kim, .* signatures renew/);
    expect(home.demands.get("lamp")).toEqual({ type: "suspended" });
    expect(setBlock.mock.lastCall?.[1]).toMatchObject({
      state: "unknown",
      text: "rule rule, which is suspended",
      latches: false,
    });
  });

  it("whose author's access was stolen names the theft as the reason", async () => {
    const home = await homeWith(keep(closed, "lamp", "off"), "kim");
    home.users.removeAsStolen("kim");
    expect((await home.rule()).problem).toContain("stolen");
  });
});

it.each([
  [{ displayName: "Hall" }, true],
  [{ displayName: "Hall", onStale: "keep" }, false],
  [{}, true],
] as const)("finishes a pause through the edit %j: %s", async (edit, isFinished) => {
  const home = await homeWith(pausing);
  await home.feed("door", 1);
  await home.call(updateRule, { name, ...pausing, ...edit });
  await home.clock.advance(10 * MINUTE);
  expect([home.isOn("lamp"), home.emitted]).toEqual([
    isFinished,
    isFinished ? [] : ["rules.rule.interrupted"],
  ]);
});

it("says what a disabled rule has left off, until that is switched on", async () => {
  const home = await homeWith(pausing);
  await home.feed("door", 1);
  await home.call(disableRule, { name });
  await home.restart(HOUSE);
  await home.feed("heater", 1);
  await home.feed("lamp", 0);
  expect((await home.rule()).problem).toBe(
    "It left lamp off. It was changed or stopped before the last action",
  );
  await home.feed("lamp", 1);
  home.crash(HOUSE);
  await home.start(HOUSE);
  expect((await home.rule()).problem).toBeNull();
});

it("forgets a deleted rule for good", async () => {
  const home = await homeWith(keep(closed));
  await home.call(deleteRule, { name });
  await home.feed("door", 1);
  await home.restart(HOUSE);
  expect([home.wanted("lamp"), home.disks.get(HOUSE)]).toEqual([undefined, undefined]);
});

it.each([20, 20.5])("suspends a thermostat for 20 °C whose sensor now measures up to %d", async (max) => {
  const home = await homeWith({ thermostat: { sensor: "air", output: "heater", target: 20, hysteresis: 2 } });
  const sensors = home.infos.filter(({ kind }) => kind === "sensor");
  home.deleteDevice("air");
  for (const air of sensors)
    home.addDevice({ ...air, channels: air.channels.map((each) => ({ ...each, max })) });
  expect(await home.rule()).toMatchObject({
    status: "suspended",
    problem: expect.stringContaining("out of range"),
  });
});

it("does not check a rule's outputs again when a device is added that the rule does not use", async () => {
  const home = await homeWith(lighting);
  const get = vi.spyOn(home.devices, "get");
  home.addMotionSensor("hall");
  expect(get).not.toHaveBeenCalledWith("lamp");
});
