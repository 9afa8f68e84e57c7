import type { FeatureContext } from "@pi-controller/feature";
import { isBeingReplaced } from "@pi-controller/feature/backup";
import { type ResourceContext, ResourceStore } from "@pi-controller/feature/resources";
import type { NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import { powerProtections, unprotectNode } from "./contract/index.ts";
import { formerProtections } from "./migrations/index.ts";

/** The nodes that users have protected from restarts and shutdowns. */
export type Protections = ResourceStore<z.output<typeof powerProtections.spec>>;

export function createProtections(context: ResourceContext & Pick<FeatureContext, "roster">): Protections {
  const { nodes, roster } = context;
  const store: Protections = new ResourceStore(context, powerProtections, {
    check: (protection) => ({ ...protection, node: roster.get(protection.node).value.id }),
    isCautious: (protection) => protection !== undefined,
    inReview: "restricts",
    displayNameOf: (node) => nodes.nameOf(node),
    describe: ({ node }) => `Protection of ${nodes.nameOf(node)} from restarts and shutdowns`,
    restorable: (protection) =>
      nodes.all().includes(protection.node) ? protection : "It is no longer in the mesh",
    backup: {
      name: "power",
      description: "Nodes that are protected from restarts and shutdowns",
      stepTitle: "Restore the protection from restarts of",
      isSaved: ({ name }) => nodes.all().includes(name),
      ofNode: ({ id, name }) => ({
        resources: [store.find(id)?.spec ?? []].flat(),
        nodeNames: { [id]: name },
      }),
      async afterRestore({ node }, request) {
        if (request.occasion === "replacement" && isBeingReplaced(node, request))
          await request.calls.call(unprotectNode, { node }, request.context);
      },
    },
    formerly: formerProtections,
  });
  return store;
}

/** A protection only forbids something, so it holds even if this node cannot verify it. @returns each node's reason, which may be empty */
export function protectedNodes(protections: Protections): ReadonlyMap<NodeId, string> {
  return new Map(
    [...protections.unverified(), ...protections.all()].map(({ spec }) => [spec.node, spec.reason]),
  );
}
