import { type DeviceInfo } from "@pi-controller/device-model";
import { type RuleInput, ruleSpecSchema } from "@pi-controller/rules/contract";
import { expect, it } from "vitest";
import { device } from "../devices/devices.fixture.ts";
import { carriedState } from "./channel-choice.ts";
import { conditionDraft, conditionRequest, withType } from "./condition-draft.ts";
import { draftOf, newAction, newDraft, protectionDraft, requestOf, usesSun, withRuleType } from "./draft.ts";
import { templates, withTemplate } from "./templates.ts";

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
  { when: { type: "change", device: "door", to: "open" }, actions, node: "node-0002" },
  {
    when: { type: "time", at: "sunset-1h30m", timeZone: "Europe/Berlin" },
    if: { not: { device: "soil", channel: "moisture", above: 1.125, hysteresis: 0 }, forSeconds: 90 },
    actions: [
      { type: "set", device: "climate", value: "off", forSeconds: 600 },
      { type: "wait", forSeconds: 0.5 },
      { type: "set", device: "climate", value: "auto" },
      { type: "set", device: "lamp", value: "number" },
    ],
  },
  {
    while: {
      all: [
        { device: "air", above: -5, below: "limit", hysteresis: 0.5, forSeconds: 60 },
        { any: [{ not: { device: "door", is: "closed" } }, { all: [{ device: "air", below: 0 }] }] },
        { after: "sunrise+15m", before: "22:00", days: ["mon", "fri"] },
        { before: "sunset" },
        { days: ["mon", "tue", "wed", "thu", "fri", "sat", "sun"] },
      ],
    },
    keep: [
      { device: "fan", value: "on" },
      { device: "lamp", value: 0 },
      { device: "climate", value: "comfort" },
    ],
    offDelaySeconds: 120,
    onStale: "keep",
    staleAfterSeconds: 300,
  },
  { while: { device: "float", is: "open" }, block: ["pump"] },
  { while: { device: "float", is: "open" }, block: ["pump"], reset: "auto", whileUnknown: "block" },
  {
    while: { device: "wind", above: 30 },
    block: [
      "fountain",
      { device: "fan", value: "off" },
      { device: "awning", value: "close" },
      { device: "gate", value: "stop" },
      { device: "blind", value: 0 },
    ],
    reset: "manual",
    whileUnknown: "allow",
    keep: [{ device: "lamp", value: "on" }],
    onStale: "on",
    alert: { title: "Storm" },
    remindEverySeconds: 90,
    offDelaySeconds: 600,
  },
  {
    when: { type: "change", device: "wall", press: "double" },
    orWhen: [
      {
        type: "time",
        at: "06:00",
        everySeconds: 172_800,
        startDate: "2026-05-01",
        months: ["may"],
        timeZone: "Asia/Tokyo",
      },
    ],
    if: { months: ["jan", "may"] },
    actions: [{ type: "set", device: "lamp", value: "on" }],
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

it("keeps a condition that is put into a group, and a list that changes from all to any", () => {
  const door = { device: "door", is: "open", forSeconds: 5 };
  const any = withType(withType(conditionDraft(door), "all"), "any");
  expect(conditionRequest(withType(any, "not"), () => "")).toEqual({ not: { any: [door] } });
});

it("keeps the condition and the outputs of a rule that becomes a standing rule", () => {
  const condition = { after: "sunset" };
  const when = { type: "change", device: "door" };
  const draft = draftOf(
    ruleSpecSchema.parse({ name: "rule", when, if: condition, actions: [actions[0], actions[2]] }),
  );
  expect(ruleSpecSchema.parse(requestOf(withRuleType(draft, "while")))).toEqual(
    ruleSpecSchema.parse({ name: "rule", while: condition, keep: [{ device: "lamp", value: 0 }] }),
  );
});

it("needs a location only for sun times that the rule uses", () => {
  const condition = conditionDraft({ not: { before: "sunrise" } });
  expect(usesSun({ ...newDraft("change"), condition })).toBe(true);
  expect(usesSun({ ...newDraft("time"), at: "sunset" })).toBe(true);
  expect(usesSun({ ...newDraft("change"), at: "sunset" })).toBe(false);
});

it.each(Object.keys(templates))("leaves only the devices to choose in the template %s", (title) => {
  const draft = { ...withTemplate({ ...newDraft("change"), name: "rule" }, title), timeZone: "UTC" };
  const fields = ruleSpecSchema.safeParse(requestOf(draft)).error?.issues.map(({ path }) => path.at(-1));
  expect(new Set(fields)).toEqual(new Set(["device"]));
});

it.each([{}, { keep: [{ device: "lamp", value: "on" }] }])(
  "edits an alarm with %j without loss",
  (outputs) => {
    const alert = { title: "Open", text: "Close it", severity: "critical" };
    const spec = ruleSpecSchema.parse({
      name: "rule",
      while: { device: "door", is: "open" },
      alert,
      ...outputs,
    });
    expect(ruleSpecSchema.parse(requestOf(draftOf(spec)))).toEqual(spec);
  },
);

const latching = ruleSpecSchema.parse({
  name: "rule",
  while: { device: "float", is: "open" },
  block: ["pump"],
  reset: "manual",
  whileUnknown: "allow",
});

it("keeps a block when the trigger is changed and changed back", () => {
  expect(requestOf(withRuleType(withRuleType(draftOf(latching), "time"), "while"))).toEqual(latching);
});

it("drops the options of a block and of an alarm that were removed", () => {
  const request = requestOf({ ...draftOf(latching), blocks: [], remindEverySeconds: "600" });
  expect(Object.keys(request)).toEqual(["name", "enabled", "while"]);
});

it("holds a cover closed in a new protection", () => {
  const awning = device("awning", { kind: "cover", cover: { canPosition: true, canStop: true } });
  expect(requestOf(protectionDraft(awning))).toMatchObject({ block: [{ device: "awning", value: "close" }] });
});

it("drops the position of the wind template for a device that is no cover", () => {
  const draft = withTemplate(protectionDraft(), "Wind protection", device("fountain"));
  expect(requestOf(draft)).toMatchObject({ block: ["fountain"] });
});

it("times the pump itself in the template for a stuck float", () => {
  const draft = withTemplate(protectionDraft(), "Stuck float protection", device("pump"));
  expect(requestOf(draft)).toMatchObject({
    while: { device: "pump", is: "on" },
    block: ["pump"],
    reset: "manual",
  });
});

it("blocks while a water detector is dry in the template for dry running", () => {
  const { condition } = withTemplate(protectionDraft(), "Dry-run protection (float switch)");
  const detector = { name: "closed", type: "binary" as const, unit: "", decimals: 0, words: ["dry", "wet"] };
  expect(carriedState(condition?.is ?? "", undefined, detector)).toBe("off");
});

it("preselects a float and a pump only if there is no other", () => {
  const pump = { ...device("pump"), class: "pump" } as const;
  const float = { ...pump, name: "float", kind: "contact", class: "level" } as const;
  const title = "Dry-run protection (float switch)";
  expect(withTemplate(protectionDraft(), title, undefined, [pump, float])).toMatchObject({
    condition: { device: "float", is: "off" },
    blocks: [{ device: "pump" }],
  });
  expect(
    withTemplate(protectionDraft(), title, undefined, [pump, pump, { ...float, class: "door" }]),
  ).toMatchObject({ condition: { device: "" }, blocks: [{ device: "" }] });
});
