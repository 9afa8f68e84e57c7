import { defineResource } from "@pi-controller/procedures/resource";
import {
  displayNameSchema,
  type Labels,
  nodeIdSchema,
  nodeNameSchema,
  typedLabelsSchema,
} from "@pi-controller/schema";
import * as z from "zod";

/** A node's name and labels. `nodes.get` and `nodes.update` read and change them. */
export const nodeNaming = defineResource({
  kind: "nodes",
  noun: "node",
  key: ["id"],
  // An edit creates no node.
  limit: 0,
  spec: z.strictObject({
    id: nodeIdSchema,
    name: nodeNameSchema.optional(),
    displayName: displayNameSchema
      .optional()
      .describe("The name that people see. If it is left out, it stays"),
    labels: typedLabelsSchema.describe("All its labels"),
  }),
  // A file neither adds, renames nor removes nodes.
  file: {
    isWritable: true,
    isPruned: false,
    omits: ["name"],
    toSpec: (node: { id: string; labels: Labels }, before) => ({ ...before, ...node }),
  },
  verbs: ["history", "undo"],
  details: {
    history: {
      summary: "List the latest changes of a node's name and labels, newest first",
      // `history` has the node's measurements.
      http: { path: "/api/v2/nodes/{id}/revisions" },
    },
    undo: { summary: "Undo the last change of a node's name and labels, or go back to an earlier revision" },
  },
});
export type NodeNaming = z.infer<typeof nodeNaming.spec>;

export const { history: getNodeHistory, undo: undoNode } = nodeNaming.procedures;
