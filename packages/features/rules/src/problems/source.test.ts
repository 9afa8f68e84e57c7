import { damageSuffix } from "@pi-controller/feature/state";
import { expect, it } from "vitest";
import { is, set, wait, when } from "../testing/sample-rules.ts";
import { HOUSE, TestHome } from "../testing/test-home.ts";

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
