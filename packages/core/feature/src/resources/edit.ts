// The one record of all kinds: how it is stored, signed and ordered. Pure.
import { hash } from "node:crypto";
import { nodeIdSchema, parseJson, sha256Schema, timestampSchema } from "@pi-controller/schema";
import { editOf, hasSeen as hasSeenVersion, lineageSchema } from "@pi-controller/trust/lineage";
import * as z from "zod";
import type { RequiredRights } from "../signatures.ts";
import type { OwnEdit } from "./own-edits.ts";

/** The part that has every field without a part of its own. Deleting it deletes the resource. */
export const MAIN = "";

export type Content = Readonly<Record<string, unknown>>;

const textSchema = z.object({
  kind: z.string(),
  id: z.string().min(1).max(512),
  name: z.string().min(1).max(512),
  part: z.string().max(512),
  version: z.int().positive(),
  lineage: lineageSchema,
  /** The digest of the winner that it replaces. */
  parent: sha256Schema.nullable(),
  /** Counts the changes of the resource. */
  revision: z.int().positive(),
  changedAt: timestampSchema,
  changedBy: z.string().max(256),
  node: nodeIdSchema,
  /** Null for a deletion. */
  content: z.record(z.string(), z.unknown()).nullable(),
  /** For a kind that runs on nodes: the revision that each node had published. It keeps the edit from hitting a later namesake. */
  holders: z.record(nodeIdSchema, z.string().max(64)).optional(),
  /** For such a kind: the digest of the edit that this one only confirms. A node that has applied that edit has nothing to do. */
  repeats: sha256Schema.optional(),
  /** For such a kind: whether the nodes ran the parent, or it was still pending. Left out if they ran something else. */
  parentState: z.enum(["applied", "pending"]).optional(),
});
export type EditText = z.infer<typeof textSchema>;

/** The text stays as it is, so that its signature also covers fields that a later release adds. */
export const recordSchema = z.union([
  z.object({ text: z.string(), signature: z.string().max(8_192) }),
  z.object({ source: z.string(), former: z.looseObject({}) }),
]);
export type EditRecord = z.infer<typeof recordSchema>;

/** A decoded record. It is not necessarily verified. */
export interface Edit extends Omit<EditText, "kind" | "lineage" | "node" | "parent"> {
  readonly record: EditRecord;
  readonly digest: string;
  readonly signature: string;
  readonly lineage?: EditText["lineage"] | undefined;
  readonly node?: EditText["node"];
  /** Undefined if an old record does not say. It may give only the start of the digest. */
  readonly parent?: string | null | undefined;
  /** Set for an old record, of which the signer needed other rights than today's. */
  readonly rights?: RequiredRights | undefined;
  /** Set for an old record that only this user may have signed. Others may have been signed again by anybody. */
  readonly authorName?: string | undefined;
}

/** Port: reads the records that one collection had before this store. See `migrations.ts`. */
export interface FormerSource {
  readonly collection: string;
  /** @returns the edit with its key in that collection; undefined if the record is malformed, or of another kind */
  read(former: object): (Edit & { readonly key: string }) | undefined;
}

export function digestOf(text: string): string {
  return hash("sha256", `resource edit\n${text}`);
}

/** @returns undefined if the record is malformed, or of another kind */
export function decode(record: EditRecord, kind: string, sources: readonly FormerSource[]): Edit | undefined {
  if ("source" in record)
    return sources.find(({ collection }) => collection === record.source)?.read(record.former);
  const { signature, text } = record;
  const fields = textSchema.safeParse(parseJson(text)).data;
  return fields?.kind === kind ? { ...fields, record, signature, digest: digestOf(text) } : undefined;
}

/** Like `decode`, for any value. One that is no record of this store may be a bare record of the first source. */
export function decodeAny(value: unknown, kind: string, sources: readonly FormerSource[]): Edit | undefined {
  const record = recordSchema.safeParse(value).data;
  return record ? decode(record, kind, sources) : sources[0]?.read(Object(value) as object);
}

export function isFormer({ record }: Edit): boolean {
  return "source" in record;
}

/** The version of an old record that had lost a conflict. It ranks below all others, and counts only beside a winner. */
export const LOST_VERSION = -1;

export function toOwnEdit({ digest, id, part, record, version }: Edit, isHead: boolean): OwnEdit {
  return { digest, id, part, version, isHead, record: JSON.stringify(record) };
}

export function winnerFirst(one: Edit, other: Edit): number {
  const timeOf = (edit: Edit) => Date.parse(edit.changedAt);
  return (
    other.version - one.version ||
    timeOf(other) - timeOf(one) ||
    Number(one.digest < other.digest) - Number(one.digest > other.digest)
  );
}

/** Whether `edit` replaces another edit of the same part. */
export function hasSeen(edit: Edit, other: Edit): boolean {
  // A node that is upgraded late has made its edits without knowing those of the upgraded ones.
  if (winnerFirst(edit, other) >= 0 || (isFormer(edit) && !isFormer(other))) return false;
  if (isFormer(edit) && other.version === LOST_VERSION) return false;
  return hasSeenVersion(edit, editOf(other));
}

/** @returns the edits of one part that no other one has seen, with the winner first */
export function headsAmong(edits: readonly Edit[]): Edit[] {
  return edits.filter((edit) => !edits.some((other) => hasSeen(other, edit))).sort(winnerFirst);
}
