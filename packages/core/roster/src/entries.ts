import { createHash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { type CollectionDefinition, canonicalJson, type Transaction } from "@pi-controller/document";
import {
  type Labels,
  labelsSchema,
  MAX_LABELS,
  type NodeId,
  type NodeRecord,
  nodeDisplayNameSchema,
  nodeRecordSchema,
  toLabelValue,
  toNodeName,
} from "@pi-controller/schema";
import * as z from "zod";
import { displayNamesCollection, nodesCollection, proofsCollection } from "./collections.ts";
import { hostOf, isLoopbackHost } from "./host-address.ts";

const MAX_NAME_LENGTH = 63;
const SUFFIX_LENGTH = 5;

/**
 * Makes a name unique by appending the end of the node id if needed. Freshly flashed Pis are all called `raspberrypi`.
 */
export function uniqueNodeName(wanted: string, id: NodeId, taken: ReadonlySet<string>): string {
  if (!taken.has(wanted)) return wanted;
  // Ids share a prefix (the key type), but their ends are random.
  const suffix = toNodeName(id.slice(-SUFFIX_LENGTH));
  return `${wanted.slice(0, MAX_NAME_LENGTH - SUFFIX_LENGTH - 1).replace(/-+$/, "")}-${suffix}`;
}

/**
 * A record's revision is a hash of its content, so all peers agree on it. A counter would diverge during a partition.
 *
 * @returns 16 hexadecimal digits
 */
export function revisionOf(record: Readonly<Record<string, unknown>>): string {
  return createHash("sha256").update(canonicalJson(record)).digest("hex").slice(0, 16);
}

/** A node's records in the mesh document. */
export const entrySchema = z.object({
  record: nodeRecordSchema,
  display: nodeDisplayNameSchema.optional(),
  proof: proofsCollection.schema.optional(),
});
export type Entry = z.infer<typeof entrySchema>;

export interface Naming {
  readonly name: string;
  readonly displayName?: string | undefined;
  /** As people write them. */
  readonly labels: Labels;
}

export function namingOf({ display, record: { labels, name } }: Entry): Naming {
  const { texts } = splitLabels(labels, display?.labels);
  return { name, ...(display?.text && { displayName: display.text }), labels: { ...labels, ...texts } };
}

export function toEntry(node: Omit<NodeRecord, "labels" | "name">, naming: Naming): Entry {
  const { displayName: text, name } = naming;
  const { labels, texts } = splitLabels(naming.labels);
  const display = { ...(text && { text }), ...(Object.keys(texts).length > 0 && { labels: texts }) };
  const record = { ...node, name, labels };
  return Object.keys(display).length === 0 ? { record } : { record, display: { id: node.id, ...display } };
}

export function entryIn(document: Pick<Transaction, "get">, id: NodeId): Entry | undefined {
  const record = document.get(nodesCollection, id);
  const display = document.get(displayNamesCollection, id);
  const proof = document.get(proofsCollection, id);
  return record && { record, ...(display && { display }), ...(proof && { proof }) };
}

/** Writes only what differs, because a needless write could win over a concurrent one. */
export function putEntry(transaction: Transaction, { display, proof, record }: Entry): void {
  function put<T extends object>(collection: CollectionDefinition<T>, value: T | undefined): void {
    if (isDeepStrictEqual(transaction.get(collection, record.id), value)) return;
    if (value === undefined) transaction.delete(collection, record.id);
    else transaction.put(collection, record.id, value);
  }
  put(nodesCollection, record);
  put(displayNamesCollection, display);
  put(proofsCollection, proof);
}

export function deleteEntry(transaction: Transaction, id: NodeId): void {
  transaction.delete(nodesCollection, id);
  transaction.delete(displayNamesCollection, id);
  transaction.delete(proofsCollection, id);
}

/**
 * Splits labels into values that Kubernetes accepts, and the original texts of those that had to be normalised.
 *
 * @param typed values as people write them
 * @param before the current texts: a user who sends back the value that they read does not mean to change the text
 */
export function splitLabels(typed: Labels, before: Labels = {}) {
  const labels: Record<string, string> = {};
  const texts: Record<string, string> = {};
  for (const [key, value] of Object.entries(typed)) {
    const text = Object.hasOwn(before, key) ? before[key] : undefined;
    const isValid = labelsSchema.safeParse({ [key]: value }).success;
    labels[key] = isValid ? value : toLabelValue(value);
    if (!isValid) texts[key] = value;
    else if (text !== undefined && toLabelValue(text) === value) texts[key] = text;
  }
  return { labels, texts };
}

/** Adds those of the labels whose keys are missing, as far as they fit. */
export function withLabels(labels: Labels, added: Labels): Labels {
  const missing = Object.entries(added).filter(([key]) => !Object.hasOwn(labels, key));
  return { ...labels, ...Object.fromEntries(missing.slice(0, MAX_LABELS - Object.keys(labels).length)) };
}

/** Finds the manually registered machine that has one of a peer's addresses. */
export function registeredAt<Node extends NodeRecord>(
  nodes: readonly Node[],
  addresses: readonly string[],
): Node | undefined {
  const hosts = new Set(addresses.map(hostOf).filter((host) => !isLoopbackHost(host)));
  return nodes.find(
    ({ kind, address }) => kind === "manual" && address !== undefined && hosts.has(hostOf(address)),
  );
}
