import "@pi-controller/device-model/formula";
import { refusal } from "@pi-controller/feature/testing";
import { expect, it } from "vitest";
import { deleteRule, disableRule, listRules } from "../contract/index.ts";
import { type Body, block, is, keep, set } from "../testing/sample-rules.ts";
import { HOUSE, SHED, TestHome } from "../testing/test-home.ts";
import { olderListAtNode } from "./older-lists.ts";

const closed = is("door", "on");

it.each<[string, Body]>([
  ["a rule", block(closed, "pump")],
  ["its share of a rule", block(closed, "lamp", "pump")],
])("saves nothing if a node of 0.2.0 would have to run %s", async (_what, body) => {
  const home = await TestHome.start();
  await home.describe("shed", { release: "0.2.0" });
  await expect(home.create(body)).rejects.toThrow(
    refusal("UNIMPLEMENTED", "shed runs an older version, which cannot save this rule"),
  );
  expect(home.disks.size).toBe(0);
});

it("saves a rule on a node of 0.3.0", async () => {
  const home = await TestHome.start();
  await home.describe("shed", { release: "0.3.0" });
  await home.create(block(closed, "pump"));
  expect((await home.call(listRules, {})).items).toMatchObject([{ status: "active" }]);
});

it("lists, disables and deletes a rule on a node of 0.2.0", async () => {
  const home = await TestHome.start();
  const { name } = await home.create(keep(closed, "pump"));
  await home.describe("shed", { release: "0.2.0" });
  expect((await home.call(listRules, {})).items).toMatchObject([
    { status: "unknown", problem: expect.stringContaining("upgrade it first") },
  ]);
  expect(await home.call(disableRule, { name })).toMatchObject({ status: "disabled" });
  await home.call(deleteRule, { name });
  expect(home.disks.size).toBe(0);
});

it("leaves a rule with a formula out of the lists for release 0.2.0", async () => {
  const home = await TestHome.start();
  await home.create(keep({ device: "air", above: "air - 1" }));
  expect((await home.call(listRules, {})).items).toHaveLength(1);
  expect(await home.call(olderListAtNode, { node: HOUSE })).toEqual([]);
});

it("refuses a kind of press for a button on an older node, which would never report it", async () => {
  const home = await TestHome.start();
  home.addDevice({ name: "bell", displayName: "bell", node: SHED, kind: "button", channels: [] });
  await home.describe("shed", { release: "0.2.0" });
  const body: Body = {
    when: { type: "change", device: "bell", press: "long" },
    actions: [set("lamp", "on")],
  };
  await expect(home.create(body)).rejects.toThrow(
    "shed runs an older version, which cannot tell short, long and double presses apart",
  );
});
