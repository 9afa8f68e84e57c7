// How a revision of a flag is stored and signed.
import { hash } from "node:crypto";
import { defineCollection } from "@pi-controller/document";
import { type Access, nodeIdSchema, parseJson, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { definitionSchema, flagNameSchema } from "./contract/index.ts";

/** Revisions kept for each flag, including the current one. */
export const HISTORY_LENGTH = 10;

const contentSchema = z.object({
  name: flagNameSchema,
  number: z.int().positive(),
  /** The id of the revision that this one was based on. */
  parent: z.string().max(64).nullable(),
  /** Null for a deletion. */
  definition: definitionSchema.nullable(),
  changedAt: timestampSchema,
  changedBy: z.string().max(256),
  /** The node that stored it. */
  node: nodeIdSchema,
});
export type RevisionContent = z.infer<typeof contentSchema>;

/** The content stays text, so that its signature also covers fields that a later release adds. */
const recordSchema = z.object({ text: z.string().max(8_192), signature: z.string().max(8_192) });
export type RevisionRecord = z.infer<typeof recordSchema>;

/** In the mesh document. Any member can write there, so a record counts only with a user's signature. */
export const revisionsCollection = defineCollection({
  name: "flag-revisions",
  backup: { part: "flags" },
  schema: recordSchema,
});

export interface Revision extends RevisionContent, RevisionRecord {
  /** The start of `digest`. */
  readonly id: string;
  readonly digest: string;
}

/** Does not verify the signature. @returns undefined if the record is malformed */
export function parseRevision(record: RevisionRecord): Revision | undefined {
  const content = contentSchema.safeParse(parseJson(record.text)).data;
  if (content === undefined) return undefined;
  const digest = digestOf(record);
  return { ...content, ...record, id: digest.slice(0, 16), digest };
}

export function digestOf({ text }: Pick<RevisionRecord, "text">): string {
  return hash("sha256", `flag revision\n${text}`);
}

/** The right that the signer of a revision must have. */
export function accessFor({ definition, name }: Pick<RevisionContent, "definition" | "name">): Access {
  return { verb: definition === null ? "delete" : "update", resource: "flags", name };
}

/**
 * A revision's key in the collection. Each key has one writer, so concurrent changes never overwrite each other. Keys are
 * reused, because a document remembers every key that it ever had.
 */
export function keyOf({ name, node, number }: RevisionContent): string {
  return `${name}/${number % HISTORY_LENGTH}/${node}`;
}
