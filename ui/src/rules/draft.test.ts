import { type DeviceInfo } from "@pi-controller/device-model";
import { type RuleInput, ruleSpecSchema } from "@pi-controller/rules/contract";
import { expect, it } from "vitest";
import { draftOf, newAction, newDraft, requestOf } from "./draft.ts";

const actions: RuleInput["actions"] = [
  { type: "set", device: "lamp", value: 0 },
  { type: "set", device: "fan", value: "toggle", forSeconds: 0.5 },
  { type: "job", job: "photo" },
  { type: "alert", title: "Hot", text: "Open a window", severity: "critical" },
];

it.each<Omit<RuleInput, "name">>([
  { when: { type: "change", device: "door" }, actions, onStale: "keep" },
  { when: { type: "change", device: "door", to: "off", forSeconds: 30 }, actions, enabled: false },
  {
    when: { type: "reading", device: "air", channel: "humidity", below: 0, hysteresis: 2 },
    actions,
    staleAfterSeconds: 90,
  },
  {
    when: { type: "event", event: "jobs.run.failed", job: "backup", node: "node-0001" },
    actions: actions.slice(2),
    node: "node-0002",
  },
  { when: { type: "time", at: "06:30", days: ["sat", "sun"], timeZone: "Asia/Tokyo" }, actions },
  {
    thermostat: { sensor: "air", output: "fridge", mode: "cool", target: -18, minOnSeconds: 0 },
    displayName: "Freezer",
  },
])("saves a rule unchanged after opening it in the editor (%#)", (input) => {
  const spec = ruleSpecSchema.parse({ name: "rule", ...input });
  expect(ruleSpecSchema.parse(requestOf(draftOf(spec)))).toEqual(spec);
});

it("does not turn an empty threshold into zero", () => {
  const draft = { ...newDraft("reading"), name: "rule", device: "air" };
  const paths = ruleSpecSchema.safeParse(requestOf(draft)).error?.issues.map(({ path }) => path.join("."));
  expect(paths).toContain("when.above");
});

it("accepts a decimal comma in the numbers of a thermostat, a trigger and an action", () => {
  const typed = { threshold: "21,5", hysteresis: "0,5" };
  expect(requestOf({ ...newDraft("thermostat"), ...typed })).toMatchObject({
    thermostat: { target: 21.5, hysteresis: 0.5 },
  });
  const action = { ...newAction(0), command: "number", number: "12,5" } as const;
  expect(requestOf({ ...newDraft("reading"), ...typed, actions: [action] })).toMatchObject({
    when: { above: 21.5, hysteresis: 0.5 },
    actions: [{ value: 12.5 }],
  });
});

it("accepts a target with the sensor's unit, and no other", () => {
  const air = { name: "air", channels: [{ name: "temperature", unit: "°C" }] } as unknown as DeviceInfo;
  const draft = { ...newDraft("thermostat"), device: "air", threshold: "21,5 °C", hysteresis: "2 °F" };
  expect(requestOf(draft, [air])).toMatchObject({ thermostat: { target: 21.5, hysteresis: "2 °F" } });
});
