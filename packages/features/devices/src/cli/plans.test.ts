import type { Caller } from "@pi-controller/cli-kit";
import { expect, it } from "vitest";
import { DeviceMesh } from "../testing/device-mesh.ts";
import { deletionPlan, updatePlan } from "./plans.ts";

it.each([
  ["deleted", deletionPlan],
  ["changed", updatePlan],
])("names the formulas that read a device before it is %s", async (_change, plan) => {
  const home = await DeviceMesh.start({
    x: { kind: "number" },
    double: { kind: "sensor", formula: "x * 2" },
  });
  const client: Caller = { call: (definition, input) => home.mesh.call(definition, input) };
  expect(await plan(client, { name: "x" })).toContain("depend on it: double.");
});
