import { expect, it } from "vitest";
import { contentOf, meshContentSchema, partsOf } from "./mesh-content.ts";

const backups = {
  kit: { recipient: "age1", createdAt: new Date().toISOString(), createdBy: "ada" },
  schedule: { everyHours: 24, keep: 14 },
};
const quotas = [{ namespace: "default", pins: 3 }];
const policy = { onUnderVoltage: "stop" };
const foundingParts = {
  users: [{ statement: "{}" }],
  settings: { quotas: { resources: quotas }, policy: { resources: [policy] } },
  machines: [{ id: "node-one-00001", name: "pi-a", labels: {}, model: null }],
  reservations: [{ node: "node-one-00001", resource: "GPIO17", mode: "output" }],
  clusters: [{ id: "lab" }],
};
const { users, machines, settings: _, ...sameName } = foundingParts;
const layout = {
  statements: users,
  quotas,
  policy,
  nodes: machines,
  ...sameName,
  backups,
  secrets: [],
  suspended: {},
  lapsed: [],
};

it("gives the founding parts their own fields", () => {
  expect(contentOf({ ...foundingParts, lamps: ["porch"] }, backups)).toEqual({
    ...layout,
    parts: { lamps: ["porch"] },
  });
});

it("round-trips all parts", () => {
  const saved = { ...foundingParts, lamps: ["porch"] };
  expect(partsOf(meshContentSchema.parse(contentOf(saved, backups)))).toEqual(saved);
});
