import { expect, it } from "vitest";
import { meshFacts } from "./mqtt-service.ts";
import type { MqttComponents } from "./ports.ts";

it.each([
  ["lost", "being-replaced"],
  ["replaced", "removed"],
  ["foreign", undefined],
])("a restored mesh treats a %s node as %s", (node, standing) => {
  const components = {
    nodes: { self: "new" },
    trust: { view: { members: new Map(), revocations: new Map() } },
    isOfFormerMesh: (each: string) => each !== "foreign",
    isBeingReplaced: (each: string) => each === "lost",
  };
  expect(meshFacts(components as unknown as MqttComponents).standingOf(node)).toBe(standing);
});
