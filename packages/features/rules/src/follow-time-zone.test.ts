import { expect, it } from "vitest";
import { rulesBackupPart } from "./backup-part.ts";
import {
  deleteRule,
  disableRule,
  explainRule,
  specOf,
  timeZoneOfRule,
  updateRule,
} from "./contract/index.ts";
import { set, wait } from "./testing/sample-rules.ts";
import { HOUSE, MINUTE, TestHome } from "./testing/test-home.ts";

const [FROM, TO] = ["Europe/London", "Asia/Tokyo"];

async function homeWithRule(timeZone?: string): Promise<TestHome> {
  const home = await TestHome.start();
  home.node(HOUSE).setPlace({ timeZone: FROM });
  await home.create(
    {
      when: { type: "time", at: "07:00", timeZone },
      actions: [set("lamp", "on"), wait(1_200), set("lamp", "off")],
    },
    "bob",
  );
  return home;
}

/** @returns the rule's zone afterwards */
async function changeZone(home: TestHome, to = TO): Promise<string | undefined> {
  home.node(HOUSE).setPlace({ timeZone: to });
  await home.clock.advance(0);
  return timeZoneOfRule(await home.rule());
}

async function runUntilItFires(home: TestHome): Promise<string | null> {
  const { nextFiringAt } = await home.call(explainRule, { name: "rule" });
  await home.clock.advance(Date.parse(nextFiringAt ?? "") - home.componentsOf(HOUSE).now() + 1_000);
  return (await home.rule()).lastFiredAt;
}

it("fires at the same time on the new zone's clock", async () => {
  const home = await homeWithRule();
  await changeZone(home);
  expect(await runUntilItFires(home)).toContain("T22:00:00");
});

it("keeps the author of a rule that it moves", async () => {
  const home = await homeWithRule();
  await changeZone(home);
  expect((await home.rule()).author).toBe("bob");
});

it.each([TO, "Europe/Berlin", "Atlantic/Azores"])(
  "finishes running actions after a move to %s",
  async (to) => {
    const home = await homeWithRule();
    await runUntilItFires(home);
    await changeZone(home, to);
    await home.clock.advance(19 * MINUTE);
    expect(home.isOn("lamp")).toBe(true);
    await home.clock.advance(MINUTE);
    expect(home.isOn("lamp")).toBe(false);
  },
);

it("still follows after a restart of its node", async () => {
  const home = await homeWithRule();
  await home.restart(HOUSE);
  expect(await changeZone(home)).toBe(TO);
});

it("moves a rule without a zone at each change of the mesh's", async () => {
  const home = await homeWithRule();
  expect(await changeZone(home)).toBe(TO);
  expect(await changeZone(home, "UTC")).toBe("UTC");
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
  home.users.removeAsStolen("bob");
  await home.clock.advance(1_000);
  await changeZone(home);
  expect((await home.rule()).status).toBe("suspended");
});

it.each([
  [undefined, TO],
  [FROM, FROM],
])("restores a rule with the zone %s so that it is in %s after a change of zone", async (named, expected) => {
  const home = await homeWithRule(named);
  const part = rulesBackupPart(home.componentsOf(HOUSE));
  const saved = part.schema.parse(await part.save());
  await home.call(deleteRule, { name: "rule" });
  const comparison = await part.compare?.(saved, {
    calls: home.callsAt(HOUSE),
    context: home.as("ada"),
    origin: { meshId: "", node: HOUSE },
    successorOf: (node) => node,
  });
  for (const each of comparison?.differences ?? []) if ("apply" in each) await home.run(each.apply());
  expect(await changeZone(home)).toBe(expected);
});
