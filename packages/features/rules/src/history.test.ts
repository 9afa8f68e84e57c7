import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { describe, expect, it } from "vitest";
import { deleteRule, disableRule, listRules, ruleResource, updateRule } from "./contract/index.ts";
import { block, is, set, specNamed, when } from "./testing/sample-rules.ts";
import { HOUSE, SHED, TestHome } from "./testing/test-home.ts";

const { history, undo } = ruleResource.procedures;
const name = "rule";
const closed = is("door", "closed");
const watering = when(closed, set("lamp", "on"), set("pump", "on"));

describeKind(
  ruleResource,
  async () => {
    const mesh = await TestHome.start(undefined, [
      { name: "a", id: HOUSE },
      { name: "b", id: SHED },
    ]);
    const edit = (output: string) => ({
      name,
      action: "update" as const,
      rule: { body: { ...specNamed(name, when(closed, set(output, "on"))) }, jobGrants: {}, nodes: [HOUSE] },
    });
    return { mesh, specs: [edit("lamp"), edit("heater"), edit("pump")] };
  },
  { hasOwnUndo: true },
);

it("shows a rule's revisions as users have entered them", async () => {
  const home = await TestHome.start();
  await home.create(watering);
  await home.call(disableRule, { name });
  const { items } = await home.call(history, { name });
  expect(items.map(({ spec }) => spec)).toEqual([
    specNamed(name, { ...watering, enabled: false }),
    specNamed(name, watering),
  ]);
});

describe("an undo", () => {
  it("runs the earlier text before it answers, with the rights of whoever undoes", async () => {
    const home = await TestHome.start();
    await home.create(watering);
    await home.call(updateRule, { name, ...when(closed, set("heater", "on")) });
    await home.call(undo, { name }, { user: "bob" });
    await home.feed("door", 1);
    expect([home.isOn("pump"), home.isOn("heater"), (await home.rule()).author]).toEqual([
      true,
      false,
      "bob",
    ]);
  });

  it("brings back a deleted rule, even while its node is off", async () => {
    const home = await TestHome.start();
    await home.create(watering);
    await home.call(deleteRule, { name });
    await home.stop(SHED);
    await home.call(undo, { name });
    expect((await home.rule()).pending).toMatchObject({ change: "create", nodes: [{ node: SHED }] });
  });

  it("of a creation deletes the rule, and ends its grants", async () => {
    const home = await TestHome.start();
    await home.create(watering);
    await home.call(undo, { name });
    expect([await home.call(listRules, {}), home.endedGrants]).toEqual([{ items: [] }, ["rules/rule"]]);
  });

  it("does not end a block for somebody who may not", async () => {
    const home = await TestHome.start();
    await home.create(watering);
    await home.call(updateRule, { name, ...block(closed, "pump") });
    home.deny("kim", ({ resource }) => resource === "device-blocks");
    await expect(home.call(undo, { name }, { user: "kim" })).rejects.toThrow("Not allowed");
  });
});
