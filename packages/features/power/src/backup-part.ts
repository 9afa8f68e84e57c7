import type { KnownNodes } from "@pi-controller/feature";
import type { BackupPart, Difference } from "@pi-controller/feature/backup";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { protectNode, unprotectNode } from "./contract/index.ts";
import { type Protections, protectedNodes } from "./protections.ts";

const savedSchema = z.array(z.object({ node: nodeIdSchema, name: z.string(), reason: z.string() }));

/** Saves which nodes are protected. There is no `restore`, because a protection needs the signature of a user who is logged in. */
export function protectionsBackupPart(
  protections: Pick<Protections, "read" | "verified">,
  nodes: Pick<KnownNodes, "all" | "nameOf">,
): BackupPart<z.infer<typeof savedSchema>> {
  return {
    name: "power",
    description: "Nodes that are protected from restarts and shutdowns",
    stepTitle: "Restore the protection from restarts of",
    schema: savedSchema,

    async save() {
      const saved = (await protections.verified())
        .filter(({ node }) => nodes.all().includes(node))
        .map(({ node, reason }) => ({ node, name: nodes.nameOf(node), reason }));
      return saved.length === 0 ? undefined : saved;
    },

    ofNode: async ({ id, name }) =>
      (await protections.verified())
        .filter(({ node }) => node === id)
        .map(({ node, reason }) => ({ node, name, reason })),

    async compare(saved, { calls, context, occasion, successorOf }) {
      const current = await protectedNodes(protections);
      const differences = saved.flatMap(({ name, node: id, reason }): Difference[] => {
        const node = successorOf(id, name);
        const change = "Protect it from restarts and shutdowns";
        if (node === undefined) return [{ name, change, problem: "It is no longer in the mesh" }];
        if (current.has(node)) return [];
        const apply = async (): Promise<void> => {
          await calls.call(protectNode, { node, reason }, context);
          if (occasion === "replacement") await calls.call(unprotectNode, { node: id }, context);
        };
        return [{ name, change, apply }];
      });
      return { names: saved.map(({ name }) => name), differences };
    },
  };
}
