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

const PENDING = { allowPending: true };

it.each(changes)("%s a rule with allowPending succeeds while its node is off", async (_what, change) => {
  const home = await TestHome.start();
  await home.create(rule);
  await home.stop(SHED);
  await expect(change(home, PENDING)).resolves.not.toThrow();
});

it.each(changes)("%s a rule without allowPending gives the reason NODE_DOWN", async (_what, change) => {
  const home = await TestHome.start();
  await home.create(rule);
  await home.stop(SHED);
  await expect(change(home, {})).rejects.toMatchObject({
    details: { reason: "NODE_DOWN", manual: "concepts/failures" },
  });
});

it.each(changes)("%s a rule with allowPending fails if its node refuses", async (_what, change) => {
  const home = await TestHome.start();
  await home.create(rule);
  home.fullDisks.add(SHED);
  await expect(change(home, PENDING)).rejects.toThrow();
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
    await change(home, PENDING);
    const { deleting = [], items } = await home.call(listRules, {});
    expect([...items, ...deleting].flatMap(({ pending }) => pending?.nodes ?? [])).toMatchObject([
      { node: SHED, state: "pending" },
    ]);
  });
});
