import type { Feature } from "@pi-controller/feature";
import { LazyService } from "@pi-controller/feature/lazy-service";
import type { Finding } from "@pi-controller/feature/problems";
import { type CallContext, implement } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import * as contract from "../contract/replacement.ts";
import type { ReplacementContext, ReplacementPorts } from "./ports.ts";
import type { ReplacementProblems } from "./problems.ts";
import {
  createFormerNodes,
  type FormerNodes,
  formerNodesCollection,
  inspectReplacement,
  isDone,
  isUnderway,
  PROBLEM_PREFIX,
} from "./records.ts";

export interface ReplacementFeature extends Feature {
  /** Runs a revocation, and keeps what it deletes for a later replacement. A failure to do that never stops the revocation. */
  readonly aroundRevocation: <T>(node: NodeId, call: CallContext, revoke: () => Promise<T>) => Promise<T>;
  /** Whether a node's replacement has begun, and is neither done nor dismissed. */
  readonly isBeingReplaced: (node: NodeId) => boolean;
  /** Whether this node is the new node of a replacement that is under way. */
  readonly isTakingOver: () => boolean;
}

/** Lets a new node take over from a dead or stolen one. Everything but the signed records is imported on first use. */
export function replacementFeature(context: ReplacementContext, ports: ReplacementPorts): ReplacementFeature {
  const records = createFormerNodes(context);
  const service = new LazyService("replacements", async () => {
    const { Replacements } = await import("./replacements.ts");
    return new Replacements({ ...context, ...ports, records });
  });
  const load = () => service.load();
  const problems = problemSource(context, records, (node) => service.loaded?.isCoordinating(node) === true);
  let unfinished: readonly NodeId[] = [];
  let isTakingOver = false;
  records.observe(({ inEffect }) => {
    unfinished = inEffect.filter(({ progress }) => progress && !isDone(progress)).map(({ node }) => node);
    isTakingOver = inEffect.some((each) => isUnderway(each) && each.progress?.newNode === context.nodes.self);
  });
  return {
    problems,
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
    services: [service, records],
    signedRecords: [records],
    isBeingReplaced: (node) => unfinished.includes(node),
    isTakingOver: () => isTakingOver,
    async aroundRevocation(node, call, revoke) {
      const warn = (error: unknown): undefined => {
        context.logger.warn({ node, error }, "Could not save the settings of a node that is being revoked");
      };
      const finish = await load()
        .then((loaded) => loaded.prepareRevocation(node, call))
        .catch(warn);
      const result = await revoke();
      await finish?.().catch(warn);
      return result;
    },
  };
}

function problemSource(
  { documents, logger, nodes }: ReplacementContext,
  records: FormerNodes,
  isCoordinating: (oldNode: NodeId) => boolean,
): { current(): Finding[] } {
  let problems: ReplacementProblems | undefined;
  records.observe(({ ignored, inEffect }) => {
    import("./problems.ts").then(
      // A review stops a replacement too, and must not end its alert.
      (module) =>
        (problems ??= new module.ReplacementProblems({ isCoordinating, mesh: documents.mesh, nodes })).update(
          [...inEffect, ...ignored],
        ),
      (error: unknown) => logger.warn({ error }, "Could not look for unfinished replacements"),
    );
  });
  const hasRecords = (): boolean => documents.mesh.collection(formerNodesCollection).all().length > 0;
  return {
    current: () => problems?.findings() ?? (hasRecords() ? [{ undecided: `${PROBLEM_PREFIX}*` }] : []),
  };
}
