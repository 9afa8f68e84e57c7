import { type RuleInput, ruleSpecSchema } from "@pi-controller/rules/contract";
import { expect, it } from "vitest";
import { device } from "../devices/devices.fixture.ts";
import { cutOffAsBlock, isCutOff } from "./cut-off.ts";
import { draftOf, type RuleDraft, requestOf } from "./draft.ts";

const devices = [
  device("pump", { class: "pump" }),
  device("lamp"),
  device("float", { kind: "contact" }),
  device("stop", { kind: "button" }),
];
const when = { type: "change", device: "float", to: "open" } as const;
const off = { type: "set", device: "pump", value: "off" } as const;
const draft = (changes: Partial<RuleInput> = {}): RuleDraft =>
  draftOf(ruleSpecSchema.parse({ name: "rule", when, actions: [off], ...changes }));

it("offers a block for a rule in which a float switches a pump off", () => {
  expect(isCutOff(draft(), devices)).toBe(true);
});

it.each<[string, Partial<RuleInput>]>([
  ["switches a lamp off", { actions: [{ ...off, device: "lamp" }] }],
  ["switches a pump on", { actions: [{ ...off, value: "on" }] }],
  ["follows a push button", { when: { ...when, device: "stop" } }],
  ["also runs a job", { actions: [off, { type: "job", job: "photo" }] }],
])("offers no block for a rule that %s", (_what, changes) => {
  expect(isCutOff(draft(changes), devices)).toBe(false);
});

it("carries the threshold, the condition and the alert of a cut-off over to its block", () => {
  const low = { device: "tank", channel: "level", below: 0, hysteresis: 5, forSeconds: 3 };
  const cutOff = draft({
    when: { type: "reading", ...low },
    if: { after: "06:00" },
    actions: [off, { type: "alert", title: "Empty" }],
  });
  expect(requestOf(cutOffAsBlock(cutOff))).toEqual(
    ruleSpecSchema.parse({
      name: "rule",
      while: { all: [low, { after: "06:00" }] },
      block: ["pump"],
      alert: { title: "Empty" },
    }),
  );
});
