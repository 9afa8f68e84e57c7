// The machines that users have chosen for the lost nodes of a restored mesh.
import { type ResourceContext, ResourceStore } from "@pi-controller/feature/resources";
import { defineResource } from "@pi-controller/procedures/resource";
import { nodeIdSchema, nodeNameSchema } from "@pi-controller/schema";
import * as z from "zod";
import { MAX_FORMER_NODES, unfinishedRestore } from "./records.ts";

/**
 * A choice is signed, because a restore hands the chosen machine the lost node's jobs, secrets and grants in an admin's name.
 * It is in no contract, because users make it only by restoring a mesh or replacing a lost node.
 */
export const chosenSuccessors = defineResource({
  kind: "chosen-successors",
  noun: "chosen successor",
  limit: MAX_FORMER_NODES,
  verbs: [],
  spec: z.object({
    /** The lost node's name. */
    name: nodeNameSchema,
    node: nodeIdSchema,
  }),
  page: "backups",
  rights: {
    list: { verb: "list", resource: "backups" },
    get: { verb: "get", resource: "backups" },
    save: { verb: "update", resource: "backups" },
    delete: { verb: "update", resource: "backups" },
  },
});
type Choice = z.infer<typeof chosenSuccessors.spec>;

export type Successors = ResourceStore<Choice>;

export function createSuccessors(context: ResourceContext): Successors {
  const { documents, nodes } = context;
  const isRestoring = (): boolean => unfinishedRestore(documents.mesh) !== undefined;
  return new ResourceStore<Choice>(context, chosenSuccessors, {
    describe: ({ name, node }) => `Choice of ${nodes.nameOf(node)} to replace the lost node ${name}`,
    // Only a restore reads them, and a mesh has at most one. So nobody needs to review them afterwards.
    signedRecords: (standard) => ({
      list: async () => (isRestoring() ? standard.list() : []),
      hasUnverified: () => isRestoring() && standard.hasUnverified?.() === true,
    }),
    backup: false,
  });
}
