import { expect, it } from "vitest";
import { contentOf, meshContentSchema, partsOf } from "./mesh-content.ts";

const backups = {
  kit: { recipient: "age1", createdAt: new Date().toISOString(), createdBy: "ada" },
  schedule: { everyHours: 24, keep: 14 },
};
const firstParts = {
  users: [{ statement: "{}" }],
  settings: { quotas: [{ namespace: "default", pins: 3 }], policy: { onUnderVoltage: "stop" } },
  nodes: [{ id: "node-one-00001", name: "pi-a", labels: {}, model: null }],
  reservations: [{ node: "node-one-00001", resource: "GPIO17", mode: "output" }],
  clusters: [{ id: "lab" }],
};
const { users, settings, ...sameName } = firstParts;
const firstLayout = { statements: users, ...settings, ...sameName, backups };

it("writes the first release's parts in that release's layout", () => {
  expect(contentOf({ ...firstParts, lamps: ["porch"] }, backups)).toEqual({
    ...firstLayout,
    parts: { lamps: ["porch"] },
  });
});

it("reads the parts of a backup made by the first release", () => {
  expect(partsOf(meshContentSchema.parse(firstLayout))).toEqual(firstParts);
});

it("round-trips the parts of features that were added later", () => {
  const saved = { ...firstParts, lamps: ["porch"] };
  expect(partsOf(meshContentSchema.parse(contentOf(saved, backups)))).toEqual(saved);
});
