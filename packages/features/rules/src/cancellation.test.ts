import { NodeStatuses } from "@pi-controller/feature/node-status";
import { ForgedEdits } from "@pi-controller/feature/testing";
import { describe, expect, it } from "vitest";
import {
  cancelRuleChange,
  createRule,
  deleteRule,
  disableRule,
  listRules,
  ruleResource,
  updateRule,
} from "./contract/index.ts";
import { REPORTS, rulesCollection } from "./published.ts";
import { type Body, block, is, set, when } from "./testing/sample-rules.ts";
import { HOUSE, MINUTE, SHED, TestHome } from "./testing/test-home.ts";

const name = "rule";
const closed = is("door", "closed");
const watering = when(closed, set("pump", "on"));
const edited = { ...watering, displayName: "Edited" };

const unsigned = { context: { signIntent: () => Promise.reject(new Error("It cannot sign")) } };

const save = (home: TestHome, body: Body, user = "ada") =>
  home.call(updateRule, { name, ...body, allowPending: true }, { user });
const list = (home: TestHome) => home.call(listRules, {});
const changesIn = (home: TestHome) => new ForgedEdits(home.node(HOUSE), ruleResource.kind);

async function shedOff(body: Body | null = watering): Promise<TestHome> {
  const home = await TestHome.start();
  if (body !== null) await home.create(body);
  await home.stop(SHED);
  return home;
}

async function bringBack(home: TestHome): Promise<void> {
  await home.start(SHED);
  await home.clock.advance(5_000);
}

describe("cancelling", () => {
  it.each<[string, (home: TestHome) => Promise<unknown>]>([
    ["an edit", (home) => save(home, edited)],
    ["a move", (home) => save(home, when(closed, set("lamp", "on")))],
    ["disabling", (home) => home.call(disableRule, { name })],
    ["a deletion", (home) => home.call(deleteRule, { name, allowPending: true })],
    ["several edits", (home) => save(home, edited).then(() => save(home, { ...edited, enabled: false }))],
  ])("%s leaves the node's file as it was", async (_what, change) => {
    const home = await shedOff();
    const file = home.disks.get(SHED);
    await change(home);
    await home.call(cancelRuleChange, { name });
    const meanwhile = await home.rule();
    await bringBack(home);
    expect([meanwhile.pending, meanwhile.enabled, meanwhile.displayName]).toEqual([
      undefined,
      true,
      undefined,
    ]);
    expect([...home.disks]).toEqual([[SHED, file]]);
  });

  it("a disabling keeps the edit that was saved before it, which can be cancelled in turn", async () => {
    const home = await shedOff();
    await save(home, edited);
    await home.call(disableRule, { name });
    await home.call(cancelRuleChange, { name });
    expect(await home.rule()).toMatchObject({
      displayName: "Edited",
      enabled: true,
      pending: { change: "update" },
    });
    await home.call(cancelRuleChange, { name });
    expect([(await home.rule()).displayName, (await home.rule()).pending]).toEqual([undefined, undefined]);
  });

  it("a move does not start a rule that was stopped without a signature before it", async () => {
    const home = await shedOff(when(closed, set("lamp", "on")));
    await home.call(disableRule, { name }, unsigned);
    await save(home, watering);
    await expect(home.call(cancelRuleChange, { name })).rejects.toThrow("its earlier version is not known");
  });

  it.each<[string, (home: TestHome) => Promise<unknown>]>([
    ["an edit", (home) => save(home, edited)],
    ["a deletion", (home) => home.call(deleteRule, { name, allowPending: true })],
  ])("%s does not go back to an older text that a forged report and copy name", async (_what, change) => {
    const home = await TestHome.start();
    await home.create({ ...watering, displayName: "Unsafe" });
    const copies = home.node(SHED).documents.own.collection(rulesCollection);
    const [[oldCopy], [oldEdit]] = [copies.all(), changesIn(home).all()];
    await save(home, { ...watering, displayName: "Safe" });
    await home.stop(SHED);
    await change(home);
    await copies.put(name, oldCopy ?? expect.unreachable());
    await new NodeStatuses(home.node(SHED), REPORTS).publish(name, { applied: oldEdit });
    home.mergeDocuments();
    await home.call(cancelRuleChange, { name });
    await bringBack(home);
    expect(await home.rule()).toMatchObject({ displayName: "Safe", status: "active" });
  });

  it("an edit does not start a rule that was stopped without a signature after it", async () => {
    const home = await TestHome.start();
    await home.create(watering);
    home.partition([SHED]);
    await save(home, edited);
    await home.call(disableRule, { name }, { ...unsigned, at: SHED });
    home.heal();
    await home.clock.advance(MINUTE);
    await home.call(cancelRuleChange, { name });
    expect(await home.rule()).toMatchObject({ status: "disabled" });
  });

  it("a new rule does not bring back a namesake that was deleted without a signature", async () => {
    const home = await TestHome.start();
    await home.create(watering);
    await home.call(deleteRule, { name }, unsigned);
    await home.stop(SHED);
    await home.call(createRule, { name, ...edited, allowPending: true });
    await home.call(cancelRuleChange, { name });
    await bringBack(home);
    expect(await list(home)).toEqual({ items: [] });
  });

  it("a new rule deletes it", async () => {
    const home = await shedOff(null);
    await home.call(createRule, { name, ...watering, allowPending: true });
    await home.call(cancelRuleChange, { name });
    await bringBack(home);
    expect([await list(home), home.disks.size]).toEqual([{ items: [] }, 0]);
  });

  it("takes the change back from the nodes that have applied it", async () => {
    const home = await shedOff(when(closed, set("lamp", "on"), set("pump", "on")));
    await home.call(disableRule, { name });
    await home.call(cancelRuleChange, { name });
    await home.feed("door", 1);
    expect([home.isOn("lamp"), (await home.rule()).pending]).toEqual([true, undefined]);
  });

  it("a move to a node that is off brings the rule back to the node that it has left", async () => {
    const home = await shedOff(when(closed, set("lamp", "on")));
    await save(home, watering);
    await home.call(cancelRuleChange, { name });
    await bringBack(home);
    await home.feed("door", 1);
    expect([home.isOn("lamp"), home.isOn("pump")]).toEqual([true, false]);
  });

  it("is refused if the earlier version names a device that is gone", async () => {
    const home = await shedOff(block({ device: "air", above: 30 }, "pump"));
    await save(home, block(closed, "pump"));
    home.deleteDevice("air");
    await expect(home.call(cancelRuleChange, { name })).rejects.toThrow(
      "uses air, which was renamed or deleted",
    );
    expect((await home.rule()).pending?.change).toBe("update");
  });

  it("is refused once the change is applied", async () => {
    const home = await TestHome.start();
    await home.create(watering);
    await expect(home.call(cancelRuleChange, { name })).rejects.toThrow("has no pending change");
  });
});
