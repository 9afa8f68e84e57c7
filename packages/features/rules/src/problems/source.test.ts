import { damageSuffix } from "@pi-controller/feature/state";
import { expect, it } from "vitest";
import { updateRule } from "../contract/index.ts";
import { block, is, set, wait, when } from "../testing/sample-rules.ts";
import { HOUSE, infoOf, TestHome } from "../testing/test-home.ts";

it("names the damaged file as the cause of a lost rule", async () => {
  const home = await TestHome.start();
  await home.create(when(is("door", "open"), wait(60), set("lamp", "on")));
  await home.stop(HOUSE);
  home.disks.set(HOUSE, '{"rules":[{"spec":');
  const damage = `damaged rules.json${damageSuffix(home.clock.now())}`;
  await home.start(HOUSE);
  expect(await home.peer(HOUSE).features.rules.problems?.onRequest?.()).toMatchObject([
    { title: "The rule rule is not running", causes: expect.arrayContaining([damage]) },
  ]);
});

it("ends a lost input as soon as the rule has followed the device's new name", async () => {
  const home = await TestHome.start();
  const findings = () => home.peer(HOUSE).features.rules.problems?.current?.();
  await home.create(block(is("door", "open"), "heater"));
  home.deleteDevice("door");
  home.addDevice(infoOf("gate", "contact", HOUSE));
  await home.call(updateRule, { name: "rule", ...block(is("gate", "open"), "heater") });
  expect(findings()).toEqual([{ undecided: "rule input rule" }]);
  home.report("gate", 1);
  expect(findings()).toMatchObject([{ recovery: "The rule rule has its inputs again" }]);
});
