import { hash } from "node:crypto";
import { type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { defineCollection } from "./collection.ts";

/** Identifies one run of a peer. It is drawn at each start. */
export const epochSchema = z.string().regex(/^[0-9a-f]{16}$/, "must be 16 hexadecimal digits");

/** Identifies one generation of a node document: the epoch that created it, and its number. */
export const guidSchema = z
  .string()
  .regex(/^[0-9a-f]{16}-[1-9][0-9]{0,14}$/, "must be an epoch, a hyphen and a generation");

/** A node's entry: key `documents/<id>` in the mesh document, written by that node. */
const announcedDocumentSchema = z.object({
  id: nodeIdSchema,
  /** Its generation when it wrote the entry. */
  guid: guidSchema,
});
export type AnnouncedDocument = z.infer<typeof announcedDocumentSchema>;

/** A node without an entry has no document. Deleting the entry makes all peers drop it. */
export const announcedDocuments = defineCollection({
  name: "documents",
  backup: { omitted: "derived" },
  schema: announcedDocumentSchema,
  isEssential: true,
});

export const MESH_LOG = "mesh";

export function nodeLog(node: NodeId, guid: string): string {
  return `node/${node}/${guid}`;
}

/** Parses the node and guid from a log name; undefined if it is not a node document's log. */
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

/** The client id under which a peer writes the mesh document. */
export function meshClient(node: NodeId, epoch: string): number {
  return clientIdOf("mesh", node, epoch);
}

/** The client id of the only author of one generation of a node's document. */
export function nodeClient(node: NodeId, guid: string): number {
  return clientIdOf("node", node, guid);
}

/**
 * The Yjs client id under which one author writes one document. It is derived rather than random, so that the receiver
 * of a broadcast can check that it has only its sender's writes.
 *
 * It has 53 bits, the most that Yjs encodes exactly. Among 10,000 authors, the chance of a collision, which
 * would corrupt both, is 1 in 10^8. With Yjs's own 32-bit ids it would be 1 in 100.
 *
 * @param author identifies the author and its run, such as node id and epoch
 */
export function clientIdOf(...author: readonly string[]): number {
  const digest = hash("sha256", author.join("\0"), "buffer");
  // 0 is reserved for our own Y.Docs, which never write.
  return Number(digest.readBigUInt64BE() >> 11n) || 1;
}
