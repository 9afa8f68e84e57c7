import { expect, it } from "vitest";
import { type Body, deviceOf, is, keep, set, specsOf, when } from "../testing/sample-rules.ts";
import { fallbackWarnings } from "./fallbacks.ts";

const open = is("door", "open");
const pause = when(open, set("lamp", "off", 10));

it.each<[string, string[], Body]>([
  ["a pause", [], pause],
  ["a pause with onStale: off", ["stays-off"], { ...pause, onStale: "off" }],
  ["a cut-off with onStale: off", [], { ...when(open, set("lamp", "off")), onStale: "off" }],
  ["a cover with onStale: on", [], { ...keep(open, "awning", 100), onStale: "on" }],
  ["a timed target with onStale: on", ["unused-part"], { ...when(open, set("room", 20, 60)), onStale: "on" }],
  ["a kept target with onStale: on", [], { ...keep(open, "room", 20), onStale: "on" }],
])("gives %s the warnings %j", (_rule, kinds, rule) => {
  const warnings = specsOf([rule]).flatMap((spec) => fallbackWarnings(spec, deviceOf));
  expect(warnings.map(({ kind }) => kind)).toEqual(kinds);
});
