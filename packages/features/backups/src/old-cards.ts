// After a node starts from an old SD card, it keeps the newer copy of its data, which is restored like a backup part.
import type { MeshContext } from "@pi-controller/feature";
import { type Difference, successorsAmong } from "@pi-controller/feature/backup";
import { type KeptCopy, OLD_CARD_NOTICE, oldCardNotices } from "@pi-controller/feature/old-card";
import { type CallContext, type Implementation, implement, procedure } from "@pi-controller/procedures";
import { MeshError, nodeIdSchema, parseInput } from "@pi-controller/schema";
import * as z from "zod";
import {
  dismissOldCard,
  listOldCards,
  type OldCardChange,
  type OldCardRestore,
  restoreOldCard,
} from "./contract/index.ts";
import { invalid, type RestorePartComponents, restorableParts, restoreDifference } from "./restore-part.ts";

export interface OldCardsComponents
  extends Pick<MeshContext, "calls" | "documents" | "nodes" | "trust">,
    Pick<RestorePartComponents, "auditedCalls" | "parts"> {
  readonly keptCopy: KeptCopy;
}

/** The restore itself runs on the user's node, because only that node can sign rules for the user. */
const readNewerCopy = procedure({
  name: "old-card-owner.read",
  summary: "Read this node's newer copy of its devices and rules, as backup parts",
  input: z.strictObject({ node: nodeIdSchema }),
  output: z.record(z.string(), z.unknown()),
  right: restoreOldCard.right,
  effect: "read",
  at: ({ node }) => node,
});

export function oldCardProcedures(components: OldCardsComponents): readonly Implementation[] {
  const { documents, keptCopy, nodes, parts } = components;
  const noticeOf = (node: string) => documents.node(node).collection(oldCardNotices).get(OLD_CARD_NOTICE);
  const demandNotice = () => {
    if (keptCopy.copy === undefined && noticeOf(nodes.self) === undefined)
      throw new MeshError("NOT_FOUND", `${nodes.nameOf(nodes.self)} has not reported an old SD card`);
  };
  return [
    implement(listOldCards, () => ({
      items: nodes.all().flatMap((node) => {
        const notice = noticeOf(node);
        return notice === undefined ? [] : { ...notice, node, nodeName: nodes.nameOf(node) };
      }),
    })),
    implement(restoreOldCard, async (request, call) => ({
      changes: await restore(components, request, call),
    })),
    implement(dismissOldCard, () => {
      demandNotice();
      return keptCopy.dismiss();
    }),
    implement(readNewerCopy, () => {
      demandNotice();
      const { copy = { all: () => [] } } = keptCopy;
      return Object.fromEntries(
        parts().flatMap((part) => (part.fromNewerCopy ? [[part.name, part.fromNewerCopy(copy)]] : [])),
      );
    }),
  ];
}

/** @throws MeshError INVALID_ARGUMENT naming `part` or `names`; NOT_FOUND; UNAVAILABLE if the node is down */
async function restore(
  { auditedCalls, calls, nodes, parts, trust }: OldCardsComponents,
  { dryRun, names, node, part: wanted }: OldCardRestore,
  context: CallContext,
): Promise<OldCardChange[]> {
  const saved = await calls.call(readNewerCopy, { node }, context);
  const offered = restorableParts(parts()).filter(({ name }) => Object.hasOwn(saved, name));
  const chosen = offered.filter(({ name }) => (wanted ?? name) === name);
  if (chosen.length === 0)
    throw invalid("part", `must be one of ${offered.map(({ name }) => name).join(", ")}`);
  const request = {
    calls: auditedCalls,
    context,
    origin: { meshId: trust.view.meshId, node },
    successorOf: successorsAmong(nodes),
  };
  const known: string[] = [];
  const differences: (readonly [part: string, Difference])[] = [];
  for (const part of chosen) {
    const comparison = await part.compare(parseInput(part.schema, saved[part.name], part.name), request);
    known.push(...comparison.names);
    differences.push(...comparison.differences.map((each) => [part.name, each] as const));
  }
  const unknown = names?.find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw invalid("names", `must be in the newer copy, which does not contain ${unknown}`);
  const changes: OldCardChange[] = [];
  for (const [part, difference] of differences) {
    if (names?.includes(difference.name) ?? true)
      changes.push({ part, ...(await restoreDifference(difference, dryRun)) });
  }
  return changes;
}
