import { savePending } from "@pi-controller/schema/save-pending";
import { describe, expect, it } from "vitest";
import { createRule, deleteRule, disableRule, enableRule, listRules, updateRule } from "./contract/index.ts";
import { is, keep } from "./testing/sample-rules.ts";
import { SHED, TestHome } from "./testing/test-home.ts";

const name = "rule";
const rule = { name, ...keep(is("door", "closed"), "pump") };

type Change = (home: TestHome, field: object) => Promise<unknown>;
const changes: [string, Change][] = [
  ["creating", (home, field) => home.call(createRule, { ...rule, name: "other", ...field })],
  ["updating", (home, field) => home.call(updateRule, { ...rule, ...field })],
  ["enabling", (home, field) => home.call(enableRule, { name, ...field })],
  ["deleting", (home, field) => home.call(deleteRule, { name, ...field })],
];

/** @returns the field of each request, and whether the last one succeeded */
async function attempts(change: Change, trouble: (home: TestHome) => unknown) {
  const home = await TestHome.start();
  await home.create(rule);
  await trouble(home);
  const sent: object[] = [];
  const [{ status }] = await Promise.allSettled([
    savePending((field) => {
      sent.push(field);
      return change(home, field);
    }),
  ]);
  return [sent, status];
}

it.each(changes)("%s a rule sends no new field while its node is up", async (_what, change) => {
  expect(await attempts(change, () => {})).toEqual([[{}], "fulfilled"]);
});

it.each(changes)("%s a rule is repeated as a pending change while its node is off", async (_what, change) => {
  expect(await attempts(change, (home) => home.stop(SHED))).toEqual([
    [{}, { allowPending: true }],
    "fulfilled",
  ]);
});

it.each(changes)("%s a rule without allowPending gives the reason NODE_DOWN", async (_what, change) => {
  const home = await TestHome.start();
  await home.create(rule);
  await home.stop(SHED);
  await expect(change(home, {})).rejects.toMatchObject({
    details: { reason: "NODE_DOWN", manual: "concepts/failures" },
  });
});

it.each(changes)("%s a rule is not repeated if its node refuses", async (_what, change) => {
  expect(await attempts(change, (home) => home.fullDisks.add(SHED))).toEqual([[{}], "rejected"]);
});

describe.each(["crash", "powerOff"] as const)("after a %s that nobody has noticed yet", (how) => {
  it.each<[string, Change]>([
    ...changes,
    ["disabling", (home) => home.call(disableRule, { name })],
    [
      "moving",
      (home, field) => home.call(updateRule, { name, ...keep(is("door", "closed"), "lamp"), ...field }),
    ],
  ])("%s a rule becomes pending", async (_what, change) => {
    const home = await TestHome.start();
    await home.create(rule);
    home.setSeenAs(SHED, "alive");
    home[how](SHED);
    await savePending((field) => change(home, field));
    const { deleting = [], items } = await home.call(listRules, {});
    expect([...items, ...deleting].flatMap(({ pending }) => pending?.nodes ?? [])).toMatchObject([
      { node: SHED, state: "pending" },
    ]);
  });
});
