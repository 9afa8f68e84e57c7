import { createHash } from "node:crypto";
import { type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { defineCollection } from "./collection.ts";

/** Names one run of a store: drawn when it is new or was set back, so that no history is continued twice. */
export const epochSchema = z.string().regex(/^[0-9a-f]{16}$/, "must be 16 hexadecimal digits");

/** Names one generation of a node document: the epoch that made it, and its number. */
export const guidSchema = z
  .string()
  .regex(/^[0-9a-f]{16}-[1-9][0-9]{0,14}$/, "must be an epoch, a hyphen and a generation");

/** Which generation of its document a node writes: key `documents/<id>` of the mesh document, its own to write. */
const announcedDocumentSchema = z.object({
  id: nodeIdSchema,
  guid: guidSchema,
});
export type AnnouncedDocument = z.infer<typeof announcedDocumentSchema>;

/** A node that is not in here has no document: taking it out is what makes all peers drop it. */
export const announcedDocuments = defineCollection({ name: "documents", schema: announcedDocumentSchema });

/** The log of the store's own facts. */
export const STORAGE_LOG = "storage";
export const MESH_LOG = "mesh";

export function nodeLog(node: NodeId, guid: string): string {
  return `node/${node}/${guid}`;
}

/** The node and guid in a log's name; undefined when it is not a node document's. */
export function parseNodeLog(log: string): AnnouncedDocument | undefined {
  const [kind, id, guid, ...rest] = log.split("/");
  const parsed = announcedDocumentSchema.safeParse({ id, guid });
  return kind === "node" && rest.length === 0 && parsed.success ? parsed.data : undefined;
}

export function epochOf(guid: string): string {
  return guid.slice(0, guid.indexOf("-"));
}

export function generationOf(guid: string): number {
  return Number(guid.slice(guid.indexOf("-") + 1));
}

/** Under which id a peer writes the mesh document. */
export function meshClient(node: NodeId, epoch: string): number {
  return clientIdOf("mesh", node, epoch);
}

/** The one author of one generation of a node's document. */
export function nodeClient(node: NodeId, guid: string): number {
  return clientIdOf("node", node, guid);
}

/**
 * The Yjs client id under which one author writes one document. Derived and not drawn: a new id at every
 * start would grow the state vector for ever, and an id used again without its clock diverges silently.
 *
 * 53 bits, the most that Yjs' encoding carries exactly: among 10,000 authors a collision, which would corrupt
 * both, has a chance of 1 in 10^8; with the 32 bits that Yjs draws itself it would be 1 in 100.
 *
 * @param author what identifies the author and its line of writing, as node id and storage epoch
 */
export function clientIdOf(...author: readonly string[]): number {
  const hash = createHash("sha256").update(author.join("\0")).digest();
  // 0 is what our own Y.Docs call themselves: they never write.
  return Number(hash.readBigUInt64BE() >> 11n) || 1;
}
