import { createDevice, renameDevice, watchDevices } from "@pi-controller/devices/contract";
import { createRule } from "@pi-controller/rules/contract";
import { ruleSchema } from "@pi-controller/schema";
import { setTemplate } from "@pi-controller/templates/contract";
import { setView } from "@pi-controller/views/contract";
import { expect, it } from "vitest";
import * as z from "zod";
import { DEVICE_RESOURCES, mapperOf } from "./mappers.ts";

const SWAPPED = new Map([
  ["air", "on"],
  ["on", "air"],
]);

function mapped(schema: z.ZodType, value: unknown): unknown {
  return mapperOf(schema)?.(value, (name) => SWAPPED.get(name) ?? name) ?? value;
}

it("translates a rule's devices, formulas and texts, but not its name or its commands", () => {
  const ruleWith = (one: string, other: string) => ({
    name: "air",
    if: { not: { device: one, above: `${one}.value + ${other}` } },
    actions: [
      { type: "set", device: other, value: "on" },
      { type: "alert", title: `air is {${one}}`, text: `{{air}} {${other} * 2}` },
    ],
    block: [one, { device: other }],
  });
  expect(mapped(createRule.input, ruleWith("air", "on"))).toEqual(ruleWith("on", "air"));
});

it("translates a device's settings, but not its labels", () => {
  const deviceWith = (name: string) => ({
    name,
    room: "air",
    sensor: name,
    formula: name,
    text: `air {${name}}`,
  });
  expect(mapped(createDevice.input, deviceWith("air"))).toEqual(deviceWith("on"));
});

it("leaves the new name of a rename as it is", () => {
  expect(mapped(renameDevice.input, { name: "air", newName: "air" })).toEqual({ name: "on", newName: "air" });
});

it("translates the keys of states, and a thermostat that has changed one", () => {
  const batchWith = (name: string) => ({
    changes: [{ states: { [name]: { changedBy: { type: "rule", name, isThermostat: true } } } }],
  });
  expect(mapped(watchDevices.output, batchWith("air"))).toEqual(batchWith("on"));
});

it("translates a view's tiles and charts", () => {
  const viewWith = (name: string) => ({
    name: "air",
    items: [name, { device: name }, { chart: [`${name}.air`] }],
  });
  expect(mapped(setView.input, viewWith("air"))).toEqual(viewWith("on"));
});

it("leaves the names of a template's own devices as they are", () => {
  const templateWith = (name: string) => ({ devices: [{ name: "sum", formula: `${name} + sum` }] });
  expect(mapped(setTemplate.input, templateWith("air"))).toEqual(templateWith("on"));
  const own = { devices: [{ name: "air" }], rules: [{ name: "lock", block: ["air"] }] };
  expect(mapped(setTemplate.input, own)).toEqual(own);
});

it("gives a rule of a role no other kind of object with a device's name", () => {
  const on = (resources: string[], name: string) => ({ verbs: ["get"], resources, names: [name] });
  const rights = z.array(ruleSchema);
  expect(mapped(rights, [on(["devices", "views"], "air"), on(["rules"], "air")])).toEqual([
    on(["devices"], "on"),
    on(["views"], "air"),
    on(["rules"], "air"),
  ]);
  expect(mapped(rights, [on(["*"], "air")])).toEqual([
    on([...DEVICE_RESOURCES], "on"),
    on(expect.not.arrayContaining(["*"]), "air"),
  ]);
});

it.each([["devices", "views"], ["views", "devices", "rules"], ["*"]])(
  "reads a rule for %s and more as it was saved",
  (...resources) => {
    const [rights, saved] = [z.array(ruleSchema), [{ verbs: ["get"], resources, names: ["air", "hall"] }]];
    expect(mapped(rights, mapped(rights, saved))).toEqual(saved);
  },
);

it("joins no rules of a role that the translation has not affected", () => {
  const saved = ["devices", "views"].map((each) => ({ verbs: ["get"], resources: [each], names: ["hall"] }));
  expect(mapped(z.array(ruleSchema), saved)).toEqual(saved);
});

it.each([null, 5, "air", [], { name: 5, actions: [null, "air", { type: "set" }], block: {} }])(
  "passes the invalid input %j on unchanged",
  (input) => {
    for (const { input: schema } of [createRule, setTemplate]) expect(mapped(schema, input)).toEqual(input);
  },
);
