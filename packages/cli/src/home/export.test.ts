import { expect, it } from "vitest";
import { exportHome } from "./export.ts";
import { createMesh, nodes } from "./testing/test-mesh.ts";

function exportWith(labels: Record<string, string>): Promise<string> {
  const { mesh } = createMesh();
  const labelled = { items: nodes.map(({ id }) => ({ item: { id, labels }, revision: "1" })) };
  const call: typeof mesh.call = async (procedure, input) =>
    procedure.name === "nodes.export-items" ? (labelled as never) : mesh.call(procedure, input);
  return exportHome({ ...mesh, call });
}

it("leaves empty optional sections out of an export", async () => {
  expect(await exportWith({})).toBe("devices: []\nrules: []\njobs: []\n");
});

it("exports the labels of nodes", async () => {
  expect(await exportWith({ room: "lab" })).toMatch(/^nodes:.*name: pi-a.*room: lab/ms);
});
