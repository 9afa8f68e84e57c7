import type { Feature } from "@pi-controller/feature";
import { LazyService } from "@pi-controller/feature/lazy-service";
import { type CallContext, implement } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import * as contract from "../contract/replacement.ts";
import type { ReplacementContext, ReplacementPorts } from "./ports.ts";
import { createFormerNodes, inspectReplacement } from "./records.ts";

export interface ReplacementFeature extends Feature {
  /** Runs a revocation, and keeps what it deletes for a later replacement. A failure to do that never stops the revocation. */
  readonly aroundRevocation: <T>(node: NodeId, call: CallContext, revoke: () => Promise<T>) => Promise<T>;
}

/** Lets a new node take over from a dead or stolen one. Everything but the signed records is imported on first use. */
export function replacementFeature(context: ReplacementContext, ports: ReplacementPorts): ReplacementFeature {
  const records = createFormerNodes(context);
  const service = new LazyService("replacements", async () => {
    const { Replacements } = await import("./replacements.ts");
    return new Replacements({ ...context, ...ports, records });
  });
  const load = () => service.load();
  return {
    procedures: [
      implement(contract.planReplacement, async (input, call) => (await load()).plan(input, call)),
      implement(contract.replaceNode, async (input, call) => (await load()).replace(input, call)),
      implement(contract.listReplacements, async (_, call) => ({ items: await (await load()).list(call) })),
      implement(contract.getReplacement, async ({ oldNode }, call) => (await load()).get(oldNode, call)),
      implement(contract.deleteReplacement, async ({ oldNode }, call) =>
        (await load()).delete(oldNode, call),
      ),
      implement(inspectReplacement, async ({ oldNode }) => (await load()).inspect(oldNode)),
    ],
    services: [records, service],
    signedRecords: [records],
    async aroundRevocation(node, call, revoke) {
      const warn = (error: unknown): undefined =>
        void context.logger.warn(
          { node, error },
          "Could not save the settings of a node that is being revoked",
        );
      const finish = await load()
        .then((loaded) => loaded.prepareRevocation(node, call))
        .catch(warn);
      const result = await revoke();
      await finish?.().catch(warn);
      return result;
    },
  };
}
