import { expect, it } from "vitest";
import type { Condition } from "../contract/index.ts";
import {
  all,
  at,
  type Body,
  block,
  deviceOf,
  is,
  keep,
  set,
  specsOf,
  wait,
  when,
} from "../testing/sample-rules.ts";
import { Analysis } from "./analysis.ts";

const [open, closed] = [is("door", "open"), is("door", "closed")];
const [on, off] = [set("lamp", "on"), set("lamp", "off")];
const above = (limit: number | string, more?: Condition): Condition => ({
  device: "air",
  above: limit,
  ...more,
});
const below = (limit: number | string): Condition => ({ device: "air", below: limit });
const night = { after: "22:00", before: "06:00" };
const awning = (value: "open" | "close") => ({ device: "awning", value });

/** The warnings of each rule as one text, without offers of a block. */
function warningsOf(bodies: readonly Body[]): string[] {
  const rules = specsOf(bodies);
  const analysis = new Analysis(deviceOf, rules);
  return rules.map((rule) =>
    analysis
      .warningsOf(rule)
      .flatMap(({ kind, text }) => (kind === "could-block" ? [] : text))
      .join(" "),
  );
}

it.each<[string, Body, string]>([
  [
    "a night written as two windows",
    keep(all({ after: "sunset" }, open, { before: "sunrise" })),
    "both after: sunset and before: sunrise",
  ],
  [
    "a night by the clock written as two windows",
    { ...when(open, on), if: all({ after: "22:00" }, all(closed, { before: "06:00" })) },
    "It can never act: no time of day is both after 22:00 and before 06:00",
  ],
  ["opposite states of one device", keep(all(is("door", "open", 60), closed)), "never true at the same time"],
  ["a threshold at the end of a sensor's range", keep(above(85, { hysteresis: 5 })), "-40 °C to 85 °C"],
  ["a threshold below a sensor's range", keep(all(open, below(-50))), "-40 °C to 85 °C"],
  [
    "a command longer than a time limit",
    when(open, set("pump", "on"), wait(900), set("pump", "off")),
    "never stay on for 15 minutes",
  ],
  [
    "a timed command longer than a time limit",
    when(open, wait(60), set("pump", "on", 1_200), off),
    "pump can never stay on for 20 minutes",
  ],
  ["opposite actions without a wait", when(open, on, off), "switch lamp on is overruled at once"],
  [
    "two interlocked outputs that go on together",
    when(open, set("up", "on"), set("down", "on")),
    "interlocked",
  ],
])("warns of %s", (_title, body, text) => {
  expect(warningsOf([body])).toEqual([expect.stringContaining(text)]);
});

it.each<[string, Body, Body]>([
  ["keep an output on and off", keep(open), keep(night, "lamp", "off")],
  ["keep different levels", keep(night, "dimmer", 10), keep(open, "dimmer", 80)],
  ["keep a thermostat and its output", keep(night, "room", 22), keep(open, "heater", "off")],
  [
    "regulate and keep one output",
    { thermostat: { sensor: "air", output: "heater", target: 20 } },
    keep(open, "heater"),
  ],
  ["block a cover in different positions", block(open, awning("open")), block(night, awning("close"))],
  ["act in opposite ways on one change", { ...when(open, on), if: night }, when(open, off)],
  ["act in opposite ways at one time", at("07:00", [on]), at("07:00", [off])],
  ["toggle on one change", when(open, set("lamp", "toggle")), when(open, set("lamp", "toggle"))],
])("warns both rules that %s", (_title, ...bodies) => {
  expect(warningsOf(bodies)).toEqual([expect.stringContaining("r2"), expect.stringContaining("r1")]);
});

it.each<[string, ...Body[]]>([
  ["a night written with any", keep({ any: [{ after: "sunset" }, { before: "sunrise" }] })],
  ["a day written as two windows", keep(all({ after: "sunrise" }, { before: "11:00" }))],
  ["an evening that ends at midnight", keep(all({ after: "22:00" }, { before: "00:00" }))],
  ["opposite states of different devices", keep(all(is("lock", "on"), is("heater", "off")))],
  ["a threshold that is a formula", keep(above("limit + 90"))],
  ["a channel that a sensor no longer has", keep(above(200, { channel: "pressure" }))],
  ["a target below a thermostat's limits", keep({ device: "room", below: 8 })],
  ["two rules that keep the same value", keep(open), keep(night)],
  ["a disabled rule", keep(open), { ...keep(open, "lamp", "off"), enabled: false }],
  ["blocks of a rule's output", keep(open), block(night, "lamp"), block(closed, "lamp")],
  ["a command while a rule keeps the output off", at("23:00", [on]), keep(night, "lamp", "off")],
  ["opposite actions on opposite changes", when(open, on), when(closed, off)],
  ["opposite actions with a wait between them", when(open, on), when(open, wait(1), off)],
  [
    "opposite actions under different conditions",
    { ...when(open, on), if: night },
    { ...when(open, off), if: { not: night } },
  ],
  ["a Sunday exception to a daily rule", at("07:00", [on]), at("07:00", [off], ["sun"])],
])("does not warn of %s", (_title, ...bodies) => {
  expect(warningsOf(bodies).join("")).toBe("");
});
