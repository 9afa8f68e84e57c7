import { expect, it } from "vitest";
import { checkRule, movedOutput, placeProblems } from "./check-rule.ts";
import {
  all,
  at,
  type Body,
  block,
  deviceOf,
  is,
  keep,
  set,
  specNamed,
  wait,
  when,
} from "./testing/sample-rules.ts";

const components = {
  devices: { get: deviceOf, list: () => [] },
  eventLog: { types: () => ["jobs.run.failed", "node.failed"] },
  nodes: { all: () => ["node"], nameOf: String },
};
const open = is("door", "open");
const on = set("lamp", "on");
const alert = { title: "Look" };
const thermostat = (given = {}): Body => ({
  thermostat: { sensor: "air", output: "heater", target: 20, ...given },
});
const check = (body: Body) => () => checkRule(components, specNamed("rule", body), []);

it.each<[string, string, Body]>([
  ["node", "a member", { while: open, alert, node: "node-id-gone" }],
  ["when", "is required", { actions: [on] }],
  ["actions", "is required", { ...when(open), actions: undefined }],
  ["actions[1]", "followed by another", when(open, on, wait(1))],
  ["thermostat", "with if or alert", { ...thermostat(), if: open, alert }],
  ["offDelaySeconds", "with when or actions: a rule has", { ...when(open, on), offDelaySeconds: 1 }],
  ["while", "is required", { block: ["lamp"] }],
  ["while", "is required", { ...keep(open), while: undefined }],
  ["keep", "is required", { while: open }],
  [
    "keep[1].device",
    "twice",
    {
      while: open,
      keep: [
        { device: "lamp", value: "on" },
        { device: "lamp", value: 1 },
      ],
    },
  ],
  ["when.to", "with forSeconds", when({ device: "door", forSeconds: 1 }, on)],
  ["when.to", "must be on, off, open or closed", when(is("door", "ajar"), on)],
  ["when.to", "clear or detected", when(is("hall", "open"), on)],
  ["when.device", "type reading", when({ device: "air" }, on)],
  ["when.device", "no device named", { when: { type: "reading", device: "none", above: 1 }, actions: [on] }],
  ["when.job", "about jobs", { when: { type: "event", event: "node.failed", job: "photo" }, actions: [on] }],
  [
    "when.device",
    "needs a button",
    { when: { type: "change", device: "door", press: "long" }, actions: [on] },
  ],
  [
    "orWhen[0].device",
    "no device named",
    { ...at("06:00", [on]), orWhen: [{ type: "change", device: "none" }] },
  ],
  ["orWhen[0]", "repeats", { ...when({ device: "door" }, on), orWhen: [{ type: "change", device: "door" }] }],
  [
    "orWhen[0].timeZone",
    "must be Europe/Berlin",
    { ...at("06:00", [on]), orWhen: [{ type: "time", at: "07:00", timeZone: "UTC" }] },
  ],
  [
    "when.everySeconds",
    "whole days",
    { when: { type: "time", at: "sunset", everySeconds: 600, timeZone: "UTC" }, actions: [on] },
  ],
  ["when.at", "within 12 hours of sunset", at("sunset-12h1m", [on])],
  ["while", "at most 32 parts", keep(all(...Array.from({ length: 32 }, () => open)))],
  ["while.any[0].not", "needs one of", keep({ any: [{ not: {} }] })],
  ["while", "combine all with a device with a time window", keep({ all: [open], is: "on", days: ["mon"] })],
  ["if.device", "is required", { ...when(open, on), if: { is: "on" } }],
  ["while.device", "no device named", keep(is("none", "on"))],
  ["while", "needs is, above or below", keep({ device: "air" })],
  ["while.is", "cannot be combined", keep({ ...open, hysteresis: 1 })],
  ["while.is", "cannot be combined", keep({ ...is("dimmer", "on"), above: 1 })],
  ["while.is", "manual or auto", keep(is("room", "open"))],
  ["while.is", "needs above or below", keep(is("air", "on"))],
  ["while.is", "needs above or below", keep(is("limit", "on"))],
  ["while.is", "needs above or below", keep({ ...is("room", "on"), channel: "target" })],
  ["while.is", "must be on or off", keep(is("lock", "ajar"))],
  ["while.is", "clear or detected", keep(is("hall", "open"))],
  ["while.channel", "one of temperature", keep({ device: "air", channel: "lux", above: 1 })],
  ["while.below", "more than 5", keep({ device: "air", above: 5, below: 5 })],
  ["while.below", "two states", keep({ device: "door", below: 1 })],
  ["while.above", "cannot stand for a number", keep({ device: "air", above: "door" })],
  ["while.above", "must be in °C", keep({ device: "air", above: "wind" })],
  ["while.after", "within 12 hours", keep({ after: "sunrise+13h" })],
  ["while.before", "within 12 hours", keep({ before: "sunrise+13h" })],
  ["while.before", "must differ", keep({ after: "07:00", before: "07:00" })],
  ["while.before", "must be later", keep({ after: "sunset+1h", before: "sunset+60m" })],
  ["reset", "with block", { ...keep(open), reset: "manual" }],
  ["whileUnknown", "with block", { ...keep(open), whileUnknown: "allow" }],
  ["onStale", "use whileUnknown", { ...block(open, "lamp"), onStale: "on" }],
  ["block[1]", "twice", block(open, "lamp", "lamp")],
  ["block[0]", "both kept and blocked", { ...keep(open), block: ["lamp"] }],
  ["block[0]", "is a number", block(open, "limit")],
  ["block[0]", "is a sensor", block(open, "air")],
  ["block[0]", "leave out the value", block(open, { device: "dimmer", value: 5 })],
  ["block[0]", "a position from 0 to 100", block(open, "awning")],
  ["block[0]", "a position", block(open, { device: "awning", value: 101 })],
  ["block[0]", "a position", block(open, { device: "awning", value: -1 })],
  ["block[0]", "open, close or stop", block(open, { device: "gate", value: 50 })],
  ["block[0]", "open, close or stop", block(open, { device: "gate", value: "off" })],
  ["thermostat.output", "not momentary", thermostat({ output: "bell" })],
  ["thermostat.output", "a switch", thermostat({ output: "dimmer" })],
  ["thermostat.channel", "one of", thermostat({ channel: "lux" })],
  ["thermostat.sensor", "is a number", thermostat({ sensor: "limit", target: 50 })],
  ["thermostat.target", "from -40 °C to 85 °C", thermostat({ target: 85 })],
  ["thermostat.target", "out of range", thermostat({ target: -40 })],
  ["thermostat.hysteresis", "a band of 1", thermostat({ target: -39.6 })],
  ["keep[0].device", "momentary", keep(open, "bell")],
  ["keep[0].value", "must be on or off", keep(open, "lamp", "toggle")],
  ["keep[0].value", "from 10 to 30", keep(open, "room", 31)],
  ["actions[0].value", "from 10 to 30", when(open, set("room", 9))],
  ["actions[0].value", "must be open", when(open, set("gate", 50))],
  ["actions[0].value", "must be on", when(open, set("lamp", "limit"))],
  ["actions[0].value", "a number or a formula, but", when(open, set("dimmer", "none"))],
  ["actions[0].value", "must be in %", when(open, set("dimmer", "air"))],
  ["actions[0].forSeconds", "with off", when(open, set("bell", "off", 1))],
  ["actions[0].forSeconds", "with auto", when(open, set("room", "auto", 1))],
  ["actions[0].forSeconds", "to a cover", when(open, set("awning", "open", 1))],
])("refuses %s (%s) in %j", (field, text, body) => {
  expect(check(body)).toThrow(
    expect.objectContaining({
      message: expect.stringContaining(field),
      details: {
        fields: [{ field, message: expect.stringContaining(text) }],
        ...(JSON.stringify(body).includes('"none"') && { reason: "UNKNOWN_NAME" }),
      },
    }),
  );
});

it.each<Body>([
  keep(all(...Array.from({ length: 31 }, () => open))),
  keep({ after: "sunset-12h", before: "sunset" }),
  keep(
    all(
      { device: "air", above: "limit", below: 6 },
      { device: "limit", above: "air" },
      { device: "air", above: 5, below: 6 },
    ),
  ),
  keep(is("room", "auto")),
  keep(is("hall", "detected"), "room", 5),
  { ...keep(open), block: ["pump"], onStale: "on" },
  block(
    open,
    { device: "lamp", value: "off" },
    { device: "awning", value: 0 },
    { device: "gate", value: 100 },
  ),
  block(open, { device: "lamp", value: 0 }, { device: "awning", value: 100 }, { device: "gate", value: 0 }),
  when(
    open,
    set("bell", 1),
    set("lamp", 0),
    set("gate", 100),
    set("room", 30, 1),
    set("room", "off", 1),
    set("dimmer", "limit"),
  ),
  thermostat({ target: -39.5 }),
  thermostat({ target: 84.5 }),
])("accepts %j", (body) => {
  expect(check(body)).not.toThrow();
});

it.each<[Body, string[]]>([
  [{ ...at("07:00", [on]), if: { days: ["mon"] } }, []],
  [at("sunset", [on]), ["when.at location"]],
  [keep({ before: "sunset" }), ["while time zone", "while location"]],
])("finds what %j needs to know about its place", (body, needs) => {
  const problems = [...placeProblems(specNamed("rule", body), { location: false, timeZone: false })];
  expect(problems.map(({ field, message }) => `${field} ${/location|time zone/.exec(message)?.[0]}`)).toEqual(
    needs,
  );
});

it("does not take a deleted output for a moved one", () => {
  expect(movedOutput(components, specNamed("rule", keep(open, "deleted")), "node")).toBeUndefined();
});
