import { ruleSpecSchema } from "@pi-controller/rules/contract";
import { expect, it } from "vitest";
import { copiesOf } from "./copy.ts";

it("takes the node's name off its own devices, and leaves the references to others alone", () => {
  const devices = [
    { name: "pi-1-led", settings: { kind: "switch", gpio: 17 } },
    { name: "pi-1-sum", settings: { kind: "sensor", formula: "pi-1-led + pi-1-other" } },
  ] as const;
  const rule = ruleSpecSchema.parse({
    name: "pi-1-light",
    when: { type: "change", device: "bell", to: "on" },
    actions: [{ type: "set", device: "pi-1-led", value: "on" }],
  });
  expect(copiesOf("pi-1", devices, [rule])).toMatchObject({
    devices: [{ name: "led" }, { name: "sum", formula: "led + pi-1-other" }],
    rules: [{ name: "light", when: { device: "bell" }, actions: [{ device: "led" }] }],
  });
});

it("takes the prefix off an interlock, and off a sequence that a rule starts", () => {
  const valve = { name: "pi-1-valve", settings: { kind: "switch" as const, interlock: "pi-1-valves" } };
  const starting = (name: string, device: string) => ({
    name,
    kind: "sequence" as const,
    enabled: true,
    actions: [{ type: "set" as const, device, value: "on" }],
  });
  const rules = [starting("pi-1-water", "pi-1-valve"), starting("pi-1-morning", "pi-1-water")];
  expect(copiesOf("pi-1", [valve], rules)).toMatchObject({
    devices: [{ interlock: "valves" }],
    rules: [starting("water", "valve"), starting("morning", "water")],
  });
});

it("takes the node's name off a display name", () => {
  const iron = { name: "pi-1-iron", settings: { kind: "switch" as const, displayName: "Iron (pi-1)" } };
  expect(copiesOf("pi-1", [iron], []).devices).toMatchObject([{ displayName: "Iron" }]);
});

it("puts {node} into a topic where the node's whole name is", () => {
  const mqtt = { topic: "lab/pi-1/state", commandTopic: "pi-1_set", availabilityTopic: "pi-10/online" };
  const plug = { name: "pi-1-plug", settings: { kind: "switch" as const, mqtt } };
  expect(copiesOf("pi-1", [plug], []).devices).toMatchObject([
    { mqtt: { topic: "lab/{node}/state", commandTopic: "{node}_set", availabilityTopic: "pi-10/online" } },
  ]);
});
