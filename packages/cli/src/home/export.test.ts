import { expect, it } from "vitest";
import { exportHome } from "./export.ts";
import { createMesh, nodes } from "./testing/test-mesh.ts";

const labels = { room: "lab" };

function exportWith(templates: readonly object[]): Promise<string> {
  const { mesh } = createMesh();
  const answers: Record<string, object> = {
    "nodes.list": { items: nodes.map((node) => ({ ...node, labels })), nextCursor: null },
    "node-templates.list": { items: templates },
  };
  const call: typeof mesh.call = async (procedure, input) =>
    (answers[procedure.name] as never) ?? mesh.call(procedure, input);
  return exportHome({ ...mesh, call });
}

it("exports neither labels nor empty optional sections from a mesh without templates", async () => {
  expect(await exportWith([])).toBe("devices: []\nrules: []\njobs: []\n");
});

it("exports the labels of nodes together with a template", async () => {
  const bench = { name: "bench", labels, devices: [], rules: [], nodes: [] };
  expect(await exportWith([bench])).toMatch(/^nodes:.*name: pi-a.*^templates:/ms);
});
