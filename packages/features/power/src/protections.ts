import { hash } from "node:crypto";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import type { KnownNodes, MeshContext } from "@pi-controller/feature";
import {
  TrackedCollection,
  type TrackedCollectionComponents,
} from "@pi-controller/feature/tracked-collection";
import { type Implementation, implement } from "@pi-controller/procedures";
import { MeshError, type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { getProtection, protectionReasonSchema, protectNode, unprotectNode } from "./contract/index.ts";

const protectionSchema = z.object({
  node: nodeIdSchema,
  reason: protectionReasonSchema,
  signature: z.string().max(8_192),
});
export type Protection = z.infer<typeof protectionSchema>;

export const protectionsCollection = defineCollection({
  name: "power-protections",
  backup: { part: "power" },
  schema: protectionSchema,
});

/** The nodes that users have protected from restarts and shutdowns. */
export type Protections = TrackedCollection<Protection>;

export interface ProtectionsComponents extends TrackedCollectionComponents, Pick<MeshContext, "calls"> {
  readonly nodes: Pick<KnownNodes, "nameOf">;
}

export function createProtections(components: ProtectionsComponents): Protections {
  const { calls, nodes } = components;
  return new TrackedCollection(components, {
    kind: "power-protection",
    collection: protectionsCollection,
    whenLapsed: "restricts",
    digestOf: ({ node, reason }) => hash("sha256", canonicalJson({ kind: "power protection", node, reason })),
    keyOf: ({ node }) => node,
    right: { verb: "update", resource: "power" },
    describe: ({ node }) => `Protection of ${nodes.nameOf(node)} from restarts and shutdowns`,
    subjectOf: (node) => `the protection of ${nodes.nameOf(node)}`,
    contentOf: ({ reason }) => ({ reason }),
    page: "power",
    isCautious: (protection) => protection !== undefined,
    restore: ({ node, reason }, call) => calls.call(protectNode, { node, reason }, call),
    removerOf:
      ({ node }) =>
      (call) =>
        calls.call(unprotectNode, { node }, call),
  });
}

export function protectionProcedures({
  nodes,
  protections,
  roster,
}: Pick<MeshContext, "nodes" | "roster"> & { readonly protections: Protections }): Implementation[] {
  return [
    implement(getProtection, async ({ node }, call) => {
      const reason = (await protectedNodes(protections)).get(node);
      if (reason === undefined) throw new MeshError("NOT_FOUND", `${nodes.nameOf(node)} is not protected`);
      call.tell?.({ revision: protections.revisionOf(node) });
      return { node, reason };
    }),
    implement(protectNode, ({ node, reason }, call) =>
      protections.put({ node: roster.get(node).value.id, reason }, call),
    ),
    implement(unprotectNode, ({ node }, call) => protections.delete(node, call)),
  ];
}

/** @returns the reason for each protected node, which may be empty */
export async function protectedNodes(
  protections: Pick<Protections, "read">,
): Promise<ReadonlyMap<NodeId, string>> {
  return new Map((await protections.read()).inEffect.map(({ node, reason }) => [node, reason]));
}
