import { expect, it } from "vitest";
import { disableRule, specOf, timeZoneOfRule, updateRule } from "./contract/index.ts";
import { set } from "./testing/sample-rules.ts";
import { HOUSE, TestHome } from "./testing/test-home.ts";

const [FROM, TO] = ["Europe/London", "Asia/Tokyo"];

async function homeWithRule(timeZone?: string): Promise<TestHome> {
  const home = await TestHome.start();
  home.node(HOUSE).setPlace({ timeZone: FROM });
  await home.create({ when: { type: "time", at: "07:00", timeZone }, actions: [set("lamp", "on")] }, "bob");
  return home;
}

/** @returns the rule's zone afterwards */
async function changeZone(home: TestHome, from = FROM, to = TO): Promise<string | undefined> {
  home.node(HOUSE).setPlace({ timeZone: to });
  await home.peer(HOUSE).features.rules.followTimeZone?.({ from, to }, home.caller({ at: HOUSE }));
  return timeZoneOfRule(await home.rule());
}

it("moves a rule without a zone at each change of the mesh's", async () => {
  const home = await homeWithRule();
  expect(await changeZone(home)).toBe(TO);
  expect(await changeZone(home, TO, "UTC")).toBe("UTC");
});

it("moves a rule that a client has read and saved again", async () => {
  const home = await homeWithRule();
  await home.call(updateRule, specOf(await home.rule()));
  expect(await changeZone(home)).toBe(TO);
});

it.each([FROM, "America/Lima"])("leaves a rule that names %s in that zone", async (timeZone) => {
  expect(await changeZone(await homeWithRule(timeZone))).toBe(timeZone);
});

it("moves a disabled rule without enabling it", async () => {
  const home = await homeWithRule();
  await home.call(disableRule, { name: "rule" });
  expect(await changeZone(home)).toBe(TO);
  expect((await home.rule()).status).toBe("disabled");
});

it("does not revive the rule of a deleted user", async () => {
  const home = await homeWithRule();
  home.removeUser("bob");
  await home.clock.advance(1_000);
  expect(await changeZone(home)).toBe(FROM);
  expect((await home.rule()).status).toBe("suspended");
});
