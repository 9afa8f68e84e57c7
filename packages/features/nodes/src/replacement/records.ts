import { hash } from "node:crypto";
import { defineCollection } from "@pi-controller/document";
import type { FeatureContext } from "@pi-controller/feature";
import { SignedCollection, type SignedCollectionComponents } from "@pi-controller/feature/signed-collection";
import { procedure } from "@pi-controller/procedures/contract";
import { type NodeId, nodeIdSchema, parseJson, recoveryStepSchema } from "@pi-controller/schema";
import * as z from "zod";
import { REPLACE_NODES, replacementSchema } from "../contract/replacement.ts";

/** Begins the keys of the problems of replacements. */
export const PROBLEM_PREFIX = "replacement ";

const progressSchema = replacementSchema
  .pick({ stolen: true, keepName: true, steps: true, remarks: true })
  .extend({
    newNode: nodeIdSchema,
    /** Null once each step was tried. */
    coordinator: nodeIdSchema.nullable(),
  });
export type Progress = z.infer<typeof progressSchema>;

const formerNodeSchema = z.object({
  node: nodeIdSchema,
  name: z.string(),
  /** Unix time in ms, which orders former nodes of the same name. */
  savedAtMs: z.number(),
  /** By handover; see `saved-data.ts`. Emptied when the replacement is done. */
  saved: z.record(z.string(), z.unknown()),
  progress: progressSchema.optional(),
});
/** Everything that a new node needs to take over from a revoked one. */
export type FormerNode = z.infer<typeof formerNodeSchema>;

/** The content is JSON text, so that all releases hash the same bytes. */
const recordSchema = z.object({ text: z.string().max(1_024 * 1_024), signature: z.string().max(8_192) });

/** In the mesh document, by the old node's id. */
export const formerNodesCollection = defineCollection({
  name: "former-nodes",
  backup: { omitted: "transient" },
  schema: recordSchema,
});

export type FormerNodes = SignedCollection<z.infer<typeof recordSchema>, FormerNode>;

export function createFormerNodes(
  components: SignedCollectionComponents & Pick<FeatureContext, "documents" | "nodes">,
): FormerNodes {
  const records: FormerNodes = new SignedCollection(components, {
    kind: "former-node",
    collection: formerNodesCollection,
    // A replacement signs the rules in it.
    inReview: "ends",
    digestOf: ({ text }) => hash("sha256", `former node\n${text}`),
    parse: ({ text }) => formerNodeSchema.safeParse(parseJson(text)).data,
    keyOf: ({ node }) => node,
    rightsOf: () => [REPLACE_NODES],
    describe: ({ name }) => `Saved settings of the revoked node ${name}`,
    removerOf: (former) => async (call) => {
      await records.discard(former, call);
      await (await import("./saved-data.ts")).deleteUnsigned(components.documents.mesh, former.node);
    },
    isObsolete: (former) => isDone(former.progress) || isLeftOver(former, components.nodes.all()),
  });
  return records;
}

export function isDone(progress: Progress | undefined): boolean {
  return progress?.coordinator === null && progress.steps.every(({ state }) => state === "done");
}

/** Whether it says that a member was revoked or replaced. */
export function isLeftOver({ node, progress }: FormerNode, members: readonly NodeId[]): boolean {
  return members.includes(node) && (progress === undefined || isDone(progress));
}

export const inspectReplacement = procedure({
  name: "replacements.inspect",
  summary: "Show what this node knows of a replacement",
  input: z.strictObject({ node: nodeIdSchema, oldNode: nodeIdSchema }),
  output: z.object({
    /** Null unless the node is coordinating it now. */
    steps: z.array(recoveryStepSchema).nullable(),
    /** Null unless the node has the record. */
    stored: z.object({ hasEnded: z.boolean() }).nullable(),
  }),
  right: REPLACE_NODES,
  effect: "read",
  at: ({ node }) => node,
});

/** Whether it has begun, and has steps that were not tried yet. */
export function isUnderway({ progress }: FormerNode): boolean {
  return progress !== undefined && progress.coordinator !== null;
}
