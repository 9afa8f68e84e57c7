// The machines that users have chosen for the lost nodes of a restored mesh.
import type { KnownNodes } from "@pi-controller/feature";
import { type PartRestoreRequest, successorsAmong } from "@pi-controller/feature/backup";
import { type ResourceContext, ResourceStore } from "@pi-controller/feature/resources";
import { defineResource } from "@pi-controller/procedures/resource";
import { type NodeId, nodeIdSchema, nodeNameSchema } from "@pi-controller/schema";
import { moveTokenLabel, type Trust } from "@pi-controller/trust";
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
    // A mesh has at most one restore. Afterwards, a choice only vouches for a name that its node still has, and needs no review.
    signedRecords: (standard) => ({
      list: async () => (isRestoring() ? standard.list() : []),
      hasUnverified: () => isRestoring() && standard.hasUnverified?.() === true,
    }),
    backup: false,
  });
}

export interface NamesakeComponents {
  readonly nodes: Pick<KnownNodes, "all" | "nameOf">;
  readonly successors: Pick<Successors, "find">;
  readonly trust: Pick<Trust, "view">;
  /** Whether a user has signed the name that a node has now. */
  readonly isNameSigned: (node: NodeId) => boolean;
}

/** Whether a member has joined with the token that let the node of this name move to new keys. */
export function hasMovedAs({ view }: NamesakeComponents["trust"], node: NodeId, name: string): boolean {
  const token = view.joinTokens.get(view.members.get(node)?.admittedBy.token ?? "");
  return token?.ticket !== undefined && token.label === moveTokenLabel(name);
}

/**
 * Finds a saved node's successor by its name. Any member can take a free name, so it counts only if a user has given it, has chosen the
 * node for it, or has let the node move to new keys under it.
 *
 * @param onRefused gets each saved node whose namesake does not count
 */
export function vouchedSuccessors(
  { isNameSigned, nodes, successors, trust }: NamesakeComponents,
  onRefused?: (node: NodeId, name: string) => void,
): PartRestoreRequest["successorOf"] {
  return (node, name) => {
    const found = successorsAmong(nodes)(node, name);
    if (found === undefined || found === node || name === undefined) return found;
    if (isNameSigned(found) || successors.find(name)?.spec.node === found || hasMovedAs(trust, found, name))
      return found;
    onRefused?.(node, name);
    return undefined;
  };
}
