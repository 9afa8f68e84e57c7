// After a node starts from an old SD card, it keeps the newer copy of its data, which is restored like a backup part.
import type { MeshContext } from "@pi-controller/feature";
import { type KeptCopy, OLD_CARD_NOTICE, oldCardNotices } from "@pi-controller/feature/old-card";
import { type Implementation, implement, procedure } from "@pi-controller/procedures";
import { MeshError, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { dismissOldCard, listOldCards, restoreOldCard } from "./contract/index.ts";
import type { NewerCopyComponents } from "./restoring/newer-copy.ts";

export interface OldCardsComponents extends Pick<MeshContext, "calls" | "documents">, NewerCopyComponents {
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
  const { calls, documents, keptCopy, nodes, parts } = components;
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
    implement(restoreOldCard, async (request, call) => {
      const saved = await calls.call(readNewerCopy, { node: request.node }, call);
      const { restoreNewerCopy } = await import("./restoring/newer-copy.ts");
      return { changes: await restoreNewerCopy(components, { ...request, saved }, call) };
    }),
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
