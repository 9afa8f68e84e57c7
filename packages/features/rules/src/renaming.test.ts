import { expect, it } from "vitest";
import { devicesOf, ruleSpecSchema } from "./contract/index.ts";
import { renameInRule } from "./renaming.ts";

const renaming = { from: "on", to: "tank" };

it.each([
  {
    when: { type: "reading", device: "on", above: "on * 2", hysteresis: "on", forSeconds: "on" },
    orWhen: [{ type: "change", device: "on", to: "on" }],
    if: { any: [{ not: { device: "on", below: "on" } }] },
    actions: [
      { type: "set", device: "on", value: "on + 1", overSeconds: "on" },
      { type: "wait", forSeconds: "on" },
      { type: "alert", title: "{on}", text: "{on.level}" },
    ],
  },
  {
    while: { device: "on", is: "on" },
    keep: [{ device: "on", value: "on" }],
    offDelaySeconds: "on",
    alert: { title: "{on}" },
  },
  { while: { device: "on", is: "on" }, block: ["on", { device: "on", value: "stop" }] },
  { thermostat: { sensor: "on", output: "on", target: 20 } },
])("renames a device wherever rule %# names it", (body) => {
  const spec = ruleSpecSchema.parse({ name: "on", ...body });
  expect(devicesOf(renameInRule(spec, renaming))).toEqual(["tank"]);
});

it("leaves the words alone that only look like the device's name", () => {
  const spec = ruleSpecSchema.parse({
    name: "on",
    when: { type: "change", device: "lamp", to: "on" },
    actions: [
      { type: "set", device: "lamp", value: "on" },
      { type: "job", job: "on" },
      { type: "alert", title: "on" },
    ],
    onStale: "on",
  });
  expect(renameInRule(spec, renaming)).toEqual(spec);
});
