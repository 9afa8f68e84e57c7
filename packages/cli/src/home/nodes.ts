import { isDeepStrictEqual } from "node:util";
import { allPages, type Caller } from "@pi-controller/cli-kit";
import { listNodes, updateNode } from "@pi-controller/nodes/contract";
import {
  displayNameSchema,
  MeshError,
  type NodeView,
  nodeNameSchema,
  typedLabelsSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import { changesBetween } from "../output/changes.ts";
import type { Section } from "./section.ts";

const homeNodeSchema = z.strictObject({
  name: nodeNameSchema.describe("A node of the mesh"),
  displayName: displayNameSchema.optional().describe("The name that people see. If it is left out, it stays"),
  labels: typedLabelsSchema.describe("All its labels"),
});
export type HomeNode = z.infer<typeof homeNodeSchema>;

/** A file only labels nodes. It neither adds nor removes any. */
export const nodes: Section<HomeNode> = {
  key: "nodes",
  noun: "node",
  schema: homeNodeSchema,
  load: async (mesh) =>
    (await nodesOf(mesh)).map(({ displayName, labels, labelTexts, name }) => ({
      name,
      ...(displayName !== undefined && displayName !== name && { displayName }),
      labels: { ...labels, ...labelTexts },
    })),
  isExported: ({ displayName, labels }) => displayName !== undefined || Object.keys(labels).length > 0,
  satisfies: (stored, { displayName, labels }) =>
    isDeepStrictEqual(stored.labels, labels) &&
    [undefined, stored.displayName ?? stored.name].includes(displayName),
  details: (node, before) => changesBetween(before, { ...before, ...node }),
  async save(mesh, { name, ...change }) {
    const node = (await mesh.call(listNodes, { name })).items.find((each) => each.name === name);
    if (node === undefined) throw new MeshError("NOT_FOUND", `${name} is not a node of this mesh`);
    return mesh.call(updateNode, { id: node.id, ...change });
  },
};

async function nodesOf(mesh: Caller): Promise<readonly NodeView[]> {
  return (await allPages((page) => mesh.call(listNodes, page))).items;
}
