import { successorsAmong } from "@pi-controller/feature/backup";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import { rulesBackupPart } from "./backup-part.ts";
import {
  createRule,
  deleteRule,
  disableRule,
  enableRule,
  explainRule,
  listRules,
  type RuleInput,
  specOf,
  updateRule,
} from "./contract/index.ts";
import { checkReplaceAtNode } from "./messages.ts";
import { postWithdrawal } from "./migrations/withdrawals.fixture.ts";
import { withdrawalKey, withdrawalsCollection } from "./migrations/withdrawals.ts";
import type { StoredRule } from "./node/rule-file.ts";
import { rulesCollection } from "./published.ts";
import { HOUSE, MINUTE, SHED, TestHome } from "./testing/test-home.ts";

const name = "rule";
const when = { type: "change", device: "door", to: "on" } as const;
const set = (device: string, value: "off" | "on" = "on") => ({ type: "set", device, value }) as const;
const both = [set("lamp"), set("pump")];
const at = { at: HOUSE };

async function homeWith(rule: Omit<RuleInput, "name"> = { when, actions: both }): Promise<TestHome> {
  const home = await TestHome.start();
  await home.create(rule);
  return home;
}

const list = async (home: TestHome) => (await home.call(listRules, {}, at)).items;
const stored = (home: TestHome, node: string) =>
  (JSON.parse(home.disks.get(node) ?? "{}") as { rules?: StoredRule[] }).rules ?? [];

async function openDoor(home: TestHome): Promise<string[]> {
  await home.feed("door", 0, 1);
  return ["heater", "lamp", "pump"].filter((output) => home.isOn(output));
}

/** Leaves the shed with the version before an edit, as a coordinator that dies halfway does. */
async function editOnlyHouse(home: TestHome, actions: RuleInput["actions"]): Promise<void> {
  const disk = home.disks.get(SHED) ?? "";
  await home.clock.advance(1_000);
  await home.call(updateRule, { name, when, actions }, at);
  await home.stop(SHED);
  home.disks.set(SHED, disk);
  await home.start(SHED);
  await home.clock.advance(1_000);
}

describe("a rule with outputs on two nodes", () => {
  it("is listed once, with its nodes", async () => {
    expect(await list(await homeWith())).toMatchObject([
      { runsOn: HOUSE, nodes: [HOUSE, SHED], status: "active", problem: null, actions: both },
    ]);
  });

  it("runs its jobs and alerts once, on the node that it names", async () => {
    const others = [{ type: "job", job: "photo" } as const, { type: "alert", title: "Look" } as const];
    const home = await homeWith({ when, actions: [...both, ...others], node: SHED });
    expect(await openDoor(home)).toEqual(["lamp", "pump"]);
    expect([home.jobRuns, home.alerts.length]).toEqual([[`photo on ${SHED}`], 1]);
  });

  it("waits on each node, even while the other is down", async () => {
    const home = await homeWith({
      when,
      actions: [set("lamp"), { type: "wait", forSeconds: 60 }, set("pump")],
    });
    await home.stop(HOUSE);
    expect(await openDoor(home)).toEqual([]);
    await home.clock.advance(MINUTE);
    expect([home.isOn("lamp"), home.isOn("pump")]).toEqual([false, true]);
  });

  it("names a node that is down", async () => {
    const home = await homeWith();
    await home.stop(SHED);
    expect(await home.rule()).toMatchObject({
      status: "failing",
      problem: "shed is down",
      unreachableNodes: ["shed"],
    });
  });

  it("names the node that may still run it when it is disabled", async () => {
    const home = await homeWith();
    await home.stop(SHED);
    expect((await home.call(disableRule, { name })).problem).toContain("may keep running on shed");
  });

  it("names the node whose share fails", async () => {
    const home = await homeWith();
    await home.fail("pump");
    expect((await home.rule()).problem).toBe("On shed: pump has failed: check its wiring");
  });

  it("goes on when another node's output is deleted", async () => {
    const home = await homeWith();
    home.deleteDevice("pump");
    expect(await openDoor(home)).toContain("lamp");
  });

  it("explains each firing once, and each node's failures", async () => {
    const home = await homeWith();
    await openDoor(home);
    await home.clock.advance(MINUTE);
    await home.fail("pump");
    await openDoor(home);
    expect((await home.call(explainRule, { name }, at)).outcomes).toMatchObject([
      { type: "fired", count: 2 },
      { type: "failed", reason: "On shed: pump has failed: check its wiring" },
    ]);
  });

  it("is in a backup once, without its nodes", async () => {
    const home = await homeWith();
    expect((await rulesBackupPart(home.componentsOf(HOUSE)).save())?.rules).toEqual([
      specOf(await home.rule()),
    ]);
  });

  it("has one signature, which is renewed on both nodes", async () => {
    const home = await homeWith();
    for (const record of await home.signedRecords("rule")) await home.run(record.keep(home.as("bob")));
    expect(await home.signedRecords("rule")).toMatchObject([{ problem: undefined }]);
    expect([HOUSE, SHED].map((node) => stored(home, node)[0]?.author)).toEqual(["bob", "bob"]);
  });

  it("can be disabled and enabled", async () => {
    const home = await homeWith();
    await home.call(disableRule, { name }, at);
    expect(await openDoor(home)).toEqual([]);
    await home.call(enableRule, { name }, at);
    expect(await openDoor(home)).toEqual(["lamp", "pump"]);
  });
});

describe("editing a rule with several nodes", () => {
  it("changes nothing while a node of the new version is down", async () => {
    const home = await homeWith();
    await home.stop(SHED);
    await expect(
      home.call(updateRule, { name, when, actions: [set("heater"), set("pump")] }),
    ).rejects.toThrow("shed is down, so nothing was changed");
    expect(await openDoor(home)).toEqual(["lamp"]);
  });

  it("removes the share of a node that loses its last output", async () => {
    const home = await homeWith();
    const rule = await home.call(updateRule, { name, when, actions: [set("pump")] }, at);
    expect([rule.runsOn, rule.nodes, stored(home, HOUSE)]).toEqual([SHED, undefined, []]);
  });

  it("lets only one of two concurrent edits succeed", async () => {
    const home = await homeWith();
    const edit = (output: string, node: string) =>
      home.begin(updateRule, { name, when, actions: [set(output, "off"), set("pump")] }, { at: node });
    const results = await home.run(Promise.allSettled([edit("lamp", HOUSE), edit("heater", SHED)]));
    expect(results.map(({ status }) => status).toSorted()).toEqual(["fulfilled", "rejected"]);
    expect(await home.rule()).toMatchObject({ status: "active" });
  });

  it("does not call a rule outdated on a node that has yet to learn of the mesh's new time zone", async () => {
    const home = await TestHome.start();
    for (const node of home.nodes) node.setPlace({ timeZone: "Europe/Berlin" });
    await home.create({ when: { type: "time", at: "08:00" }, actions: both });
    home.node(HOUSE).setPlace({ timeZone: "Asia/Tokyo" });
    expect(await list(home)).toMatchObject([{ status: "active", when: { timeZone: "Asia/Tokyo" } }]);
  });

  it("shows a node with an older version, until the rule is saved again", async () => {
    const home = await homeWith();
    const actions = [set("heater"), set("pump")];
    await editOnlyHouse(home, actions);
    expect(await list(home)).toMatchObject([
      { actions, needsSaving: true, problem: "shed still has an older version of this rule. Save it again" },
    ]);
    await home.call(updateRule, { name, when, actions }, at);
    expect(await home.rule()).toMatchObject({ status: "active" });
  });

  it.each([HOUSE, SHED])("changes no node while the disk of %s is full", async (node) => {
    const home = await homeWith();
    const before = new Map(home.disks);
    const actions = [set("heater"), set("pump")];
    home.fullDisks.add(node);
    await expect(home.call(updateRule, { name, when, actions })).rejects.toThrow("nothing was changed");
    await expect(home.call(createRule, { name: "new", when, actions })).rejects.toThrow(
      "nothing was changed",
    );
    expect(home.disks).toEqual(before);
  });

  it("says which nodes have the new version if a disk fills up during the save", async () => {
    const home = await homeWith();
    vi.spyOn(home.disks, "set").mockImplementation((node) => {
      if (node === SHED) throw new MeshError("UNAVAILABLE", "The disk is full");
      return home.disks;
    });
    await expect(
      home.call(updateRule, { name, when, actions: [set("heater"), set("pump")] }),
    ).rejects.toThrow("The disk is full. The rule was saved on house, but not on shed");
    expect((await home.rule()).problem).toContain("has failed on shed: The disk is full");
  });

  it("refuses to enable it while its nodes have different versions", async () => {
    const home = await homeWith();
    await editOnlyHouse(home, [set("heater"), set("pump")]);
    await expect(home.call(enableRule, { name }, at)).rejects.toThrow("shed does not have this version");
  });

  it("follows an output that has moved when it is saved again", async () => {
    const home = await homeWith({ when, actions: [...both, set("heater")] });
    const heater = home.infos.filter((info) => info.name === "heater");
    home.deleteDevice("heater");
    for (const info of heater) home.addDevice({ ...info, node: SHED });
    const moved = await home.rule();
    expect(moved).toMatchObject({ needsSaving: true, problem: expect.stringContaining("heater is on shed") });
    expect(await home.call(updateRule, specOf(moved), at)).toMatchObject({ status: "active" });
  });

  it("reports a node that was removed, and can be saved without it", async () => {
    const home = await homeWith();
    await home.remove(SHED);
    expect((await home.rule()).problem).toContain("removed from the mesh");
    await home.call(updateRule, { name, when, actions: [set("lamp")] }, at);
    expect(await home.rule()).toMatchObject({ status: "active" });
  });

  it("does not let a node run a rule that was signed for other nodes", async () => {
    const home = await homeWith();
    await home.add({ name: "attic", id: "node-attic" });
    const { text = "" } = stored(home, HOUSE)[0] ?? {};
    await expect(home.call(checkReplaceAtNode, { node: "node-attic", name, text }, at)).rejects.toThrow(
      "for other nodes",
    );
  });
});

it("refuses to enable a rule for a node that does not have that version of it", async () => {
  const home = await homeWith({ when, actions: [set("pump")], enabled: false });
  await home.stop(SHED);
  home.disks.set(SHED, (home.disks.get(SHED) ?? "").replaceAll("pump", "lamp"));
  await home.start(SHED);
  await home.clock.advance(1_000);
  await expect(home.call(enableRule, { name }, at)).rejects.toThrow("house does not have this version");
  expect(await openDoor(home)).toEqual([]);
});

describe("restoring a rule with several nodes", () => {
  /** Makes a backup. @returns a function that restores it, and returns what that has changed */
  async function backUp(home: TestHome): Promise<() => Promise<string[]>> {
    const part = rulesBackupPart(home.componentsOf(HOUSE));
    const saved = part.schema.parse(await part.save());
    const request = {
      calls: home.callsAt(HOUSE),
      context: home.as("ada"),
      origin: { meshId: "", node: HOUSE },
      successorOf: successorsAmong(home.componentsOf(HOUSE).nodes),
    };
    return async () => {
      const differences = (await part.compare?.(saved, request))?.differences ?? [];
      for (const difference of differences) if ("apply" in difference) await home.run(difference.apply());
      return differences.map(({ change }) => change);
    };
  }

  it("creates it on all of them, once", async () => {
    const home = await homeWith();
    const restore = await backUp(home);
    await home.call(deleteRule, { name }, at);
    expect([await restore(), await restore()]).toEqual([["Create the rule"], []]);
    expect(await openDoor(home)).toEqual(["lamp", "pump"]);
  });

  it("repairs a node that has an older version", async () => {
    const home = await homeWith();
    await editOnlyHouse(home, [set("heater"), set("pump", "off")]);
    const restore = await backUp(home);
    expect([await restore(), await restore()]).toEqual([["Replace the rule with the saved one"], []]);
    expect(await openDoor(home)).toEqual(["heater"]);
  });
});

it("runs each share during a partition, and deletes the far one when it heals", async () => {
  const home = await homeWith();
  home.partition([SHED]);
  await home.call(deleteRule, { name }, at);
  expect(await openDoor(home)).toEqual(["pump"]);
  home.heal();
  await home.clock.advance(1_000);
  expect(stored(home, SHED)).toEqual([]);
});

const withdrawalsOf = (home: TestHome) => home.node(HOUSE).documents.mesh.collection(withdrawalsCollection);

describe("a node that was down", () => {
  async function whileShedIsDown(change: (home: TestHome) => Promise<unknown>) {
    const home = await homeWith();
    await home.stop(SHED);
    home.mergeDocuments();
    await change(home);
    const meanwhile = await list(home);
    await home.start(SHED);
    await home.clock.advance(1_000);
    return { home, meanwhile, on: await openDoor(home) };
  }

  it("deletes its share of a rule that was deleted", async () => {
    const { home, meanwhile, on } = await whileShedIsDown((each) => each.call(deleteRule, { name }));
    expect([meanwhile, on, await list(home), withdrawalsOf(home).all()]).toEqual([[], [], [], []]);
  });

  it("disables its share of a rule that was disabled", async () => {
    const { home, meanwhile, on } = await whileShedIsDown((each) => each.call(disableRule, { name }));
    expect(meanwhile).toMatchObject([
      { status: "disabled", problem: expect.stringContaining("shed is down") },
    ]);
    expect([on, await list(home)]).toMatchObject([[], [{ status: "disabled", problem: null }]]);
  });

  it("deletes its share of a rule that was saved without its outputs", async () => {
    const { meanwhile, on } = await whileShedIsDown((home) =>
      home.call(updateRule, { name, when, actions: [set("heater")] }),
    );
    expect([meanwhile, on]).toMatchObject([[{ status: "active" }], ["heater"]]);
  });
});

describe("a withdrawal", () => {
  async function withdrawn(action: "delete" | "disable"): Promise<TestHome> {
    const home = await homeWith();
    await home.stop(SHED);
    await postWithdrawal(home, action);
    return home;
  }

  it("is carried out when its node is back", async () => {
    const home = await withdrawn("disable");
    await home.start(SHED);
    await home.clock.advance(1_000);
    expect([await openDoor(home), withdrawalsOf(home).all()]).toEqual([["lamp"], []]);
  });

  it("is ignored without a valid signature", async () => {
    const home = await withdrawn("disable");
    const key = withdrawalKey({ node: SHED, name });
    const signed = withdrawalsOf(home).get(key);
    if (signed !== undefined) await withdrawalsOf(home).put(key, { ...signed, action: "delete" });
    await home.start(SHED);
    await home.clock.advance(1_000);
    expect(await openDoor(home)).toEqual(["lamp", "pump"]);
  });

  it("leaves a later version alone when it turns up again", async () => {
    const home = await withdrawn("delete");
    const old = withdrawalsOf(home).all();
    await home.start(SHED);
    await home.clock.advance(1_000);
    await home.call(updateRule, { name, when, actions: both }, at);
    for (const withdrawal of old) await withdrawalsOf(home).put(withdrawalKey(withdrawal), withdrawal);
    await home.clock.advance(1_000);
    expect(home.node(SHED).documents.own.collection(rulesCollection).all()).toHaveLength(1);
  });
});
