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

it("writes the parts of the first release where that release reads them", () => {
  expect(contentOf({ ...firstParts, lamps: ["porch"] }, backups)).toEqual({
    ...firstLayout,
    parts: { lamps: ["porch"] },
  });
});

it("reads the parts of a backup that the first release made", () => {
  expect(partsOf(meshContentSchema.parse(firstLayout))).toEqual(firstParts);
});

it("reads back the parts of later features", () => {
  const saved = { ...firstParts, lamps: ["porch"] };
  expect(partsOf(meshContentSchema.parse(contentOf(saved, backups)))).toEqual(saved);
});
