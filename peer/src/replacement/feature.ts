import { readClaims } from "@pi-controller/access";
import { revokeNode } from "@pi-controller/access/contract";
import { type ReplacementFeature, replacementFeature } from "@pi-controller/nodes";
import { type Implementation, implement } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import type { Context, Ports } from "./components.ts";

/** Connects the replacement of nodes to the features whose objects it moves. */
export function createReplacement(context: Context, ports: Ports): ReplacementFeature {
  const isSignedThrough = (signature: string, node: NodeId): boolean => {
    const claims = readClaims(signature);
    return (
      claims !== undefined &&
      [claims.node, context.trust.view.apiTokens.get(claims.cred)?.node].includes(node)
    );
  };
  const components = { ...context, ...ports, isSignedThrough };
  return replacementFeature(context, {
    isSignedThrough,
    revoke: (request, call) => ports.calls.call(revokeNode, request, call),
    createToken: async (...args) => (await import("./token.ts")).createToken(components, ...args),
    callWith: async (...args) => (await import("./token.ts")).callWith(components, ...args),
    handovers: async () => (await import("./handovers.ts")).handovers(components),
  });
}

/** Makes `nodes.revoke` keep the node's settings, so that it can still be replaced afterwards. */
export function savingRevokedNodes(
  procedures: readonly Implementation[],
  { aroundRevocation }: ReplacementFeature,
): readonly Implementation[] {
  return procedures.map((each) =>
    each.definition.name === revokeNode.name
      ? implement(revokeNode, async (input, call) => {
          await aroundRevocation(input.id, call, () => each.run(input, call));
        })
      : each,
  );
}
