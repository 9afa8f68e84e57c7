import { allPages, type Caller } from "@pi-controller/cli-kit";
import { listNodes, updateNode } from "@pi-controller/nodes/contract";
import { MeshError, type NodeView, nodeNameSchema, typedLabelsSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { Section } from "./section.ts";

const homeNodeSchema = z.strictObject({
  name: nodeNameSchema.describe("A node of the mesh"),
  labels: typedLabelsSchema.describe("All its labels"),
});
export type HomeNode = z.infer<typeof homeNodeSchema>;

/** A file only labels nodes. It neither adds nor removes any. */
export const nodes: Section<HomeNode> = {
  key: "nodes",
  noun: "node",
  schema: homeNodeSchema,
  load: async (mesh) =>
    (await nodesOf(mesh)).map(({ labels, labelTexts, name }) => ({
      name,
      labels: { ...labels, ...labelTexts },
    })),
  isExported: ({ labels }) => Object.keys(labels).length > 0,
  async save(mesh, { labels, name }) {
    const node = (await mesh.call(listNodes, { name })).items.find((each) => each.name === name);
    if (node === undefined) throw new MeshError("NOT_FOUND", `${name} is not a node of this mesh`);
    return mesh.call(updateNode, { id: node.id, labels });
  },
};

async function nodesOf(mesh: Caller): Promise<readonly NodeView[]> {
  return (await allPages((page) => mesh.call(listNodes, page))).items;
}
