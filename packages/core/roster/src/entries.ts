import { createHash } from "node:crypto";
import { canonicalJson, type Transaction } from "@pi-controller/document";
import {
  type Labels,
  labelsSchema,
  MAX_LABELS,
  type NodeId,
  type NodeRecord,
  toLabelValue,
  toNodeName,
} from "@pi-controller/schema";
import { displayNamesCollection, nodesCollection } from "./collections.ts";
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

/** A node's name and label values as users wrote them, where they differ from the normalised ones. */
export interface DisplayNames {
  readonly text?: string | undefined;
  readonly labels?: Labels | undefined;
}

/** A node's revision, which covers its display names too. */
export function nodeRevision(record: NodeRecord, display: DisplayNames | undefined): string {
  return revisionOf(display === undefined ? record : { ...record, display });
}

/** Replaces a node's display names, or deletes the record if there are none. */
export function putDisplayNames(
  transaction: Transaction,
  id: NodeId,
  { text, labels = {} }: DisplayNames,
): void {
  if (text === undefined && Object.keys(labels).length === 0) {
    transaction.delete(displayNamesCollection, id);
    return;
  }
  const written = Object.keys(labels).length === 0 ? {} : { labels: { ...labels } };
  transaction.put(displayNamesCollection, id, { id, ...(text === undefined ? {} : { text }), ...written });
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
    const text = before[key];
    const isValid = labelsSchema.safeParse({ [key]: value }).success;
    labels[key] = isValid ? value : toLabelValue(value);
    if (!isValid) texts[key] = value;
    else if (text !== undefined && toLabelValue(text) === value) texts[key] = text;
  }
  return { labels, texts };
}

/**
 * Gives a node those of the labels whose keys it lacks, as far as they fit.
 *
 * @param typed values as people write them
 * @returns its record afterwards
 */
export function addLabels(transaction: Transaction, node: NodeRecord, typed: Labels): NodeRecord {
  const missing = Object.entries(typed)
    .filter(([key]) => !Object.hasOwn(node.labels, key))
    .slice(0, MAX_LABELS - Object.keys(node.labels).length);
  if (missing.length === 0) return node;
  const { labels, texts } = splitLabels(Object.fromEntries(missing));
  const record = { ...node, labels: { ...node.labels, ...labels } };
  const display = transaction.get(displayNamesCollection, node.id);
  transaction.put(nodesCollection, node.id, record);
  putDisplayNames(transaction, node.id, { text: display?.text, labels: { ...display?.labels, ...texts } });
  return record;
}

/** Finds the manually registered machine that has one of a peer's addresses. */
export function registeredAt(
  nodes: readonly NodeRecord[],
  addresses: readonly string[],
): NodeRecord | undefined {
  const hosts = new Set(addresses.map(hostOf).filter((host) => !isLoopbackHost(host)));
  return nodes.find(
    ({ kind, address }) => kind === "manual" && address !== undefined && hosts.has(hostOf(address)),
  );
}

/** Removes a manually registered machine from the roster, and gives its display names to the member that replaces it. */
export function handOver(transaction: Transaction, registered: NodeRecord, member: NodeId): void {
  const called = transaction.get(displayNamesCollection, registered.id);
  if (called !== undefined && transaction.get(displayNamesCollection, member) === undefined) {
    transaction.put(displayNamesCollection, member, { ...called, id: member });
  }
  transaction.delete(displayNamesCollection, registered.id);
  transaction.delete(nodesCollection, registered.id);
}
