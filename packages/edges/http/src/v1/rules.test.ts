import { type RuleSpec, ruleSpecSchema } from "@pi-controller/rules/contract";
import { expect, it } from "vitest";
import { isBasicRule } from "./rules.ts";

const set = (value: number | string) => ({ type: "set", device: "lamp", value });
const at = (time: string, ...actions: object[]) => ({
  when: { type: "time", at: time, timeZone: "UTC" },
  actions,
});
const door = (to: string) => ({ when: { type: "change", device: "door", to }, actions: [set("on")] });
const specOf = (body: object): RuleSpec => ruleSpecSchema.parse({ name: "rule", ...body });

it.each([
  [at("07:00", set("on"), set("off"), set("toggle"), set(5)), true],
  [door("on"), true],
  [door("off"), true],
  [door("open"), false],
  [{ while: { device: "door", is: "open" }, keep: [{ device: "lamp", value: "on" }] }, false],
  [at("sunset", set("on")), false],
  [at("07:00", { type: "wait", forSeconds: 1 }, set("on")), false],
  [at("07:00", set("on"), set("open")), false],
])("knows whether the first release can read the rule %j", (body, isBasic) => {
  expect(isBasicRule(specOf(body))).toBe(isBasic);
});

it("hides a rule on several nodes from the first release", () => {
  expect(isBasicRule({ ...specOf(door("on")), nodes: ["first-node", "second-node"] })).toBe(false);
});
