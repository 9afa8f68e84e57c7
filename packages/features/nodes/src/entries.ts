import { createHash } from "node:crypto";
import { canonicalJson, type Transaction } from "@pi-controller/document";
import {
  type Labels,
  labelsSchema,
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
 * A name that no other node has: as wanted, or with the end of the node's id added. Freshly flashed Pis are
 * all called `raspberrypi`.
 */
export function uniqueNodeName(wanted: string, id: NodeId, taken: ReadonlySet<string>): string {
  if (!taken.has(wanted)) return wanted;
  // Ids start alike (the type of the key) and end at random.
  const suffix = toNodeName(id.slice(-SUFFIX_LENGTH));
  return `${wanted.slice(0, MAX_NAME_LENGTH - SUFFIX_LENGTH - 1).replace(/-+$/, "")}-${suffix}`;
}

/**
 * The revision of a record: the same for the same content on every peer, another one after any change. It
 * needs no counter, which two sides of a partition would count differently.
 *
 * @returns 16 hexadecimal digits
 */
export function revisionOf(record: Readonly<Record<string, unknown>>): string {
  return createHash("sha256").update(canonicalJson(record)).digest("hex").slice(0, 16);
}

/** What people call a node and the values of its labels, where it differs from what programs go by. */
export interface Called {
  readonly text?: string | undefined;
  readonly labels?: Labels | undefined;
}

/** Writes it down in place of what was there. */
export function putCalled(transaction: Transaction, id: NodeId, { text, labels = {} }: Called): void {
  if (text === undefined && Object.keys(labels).length === 0) {
    transaction.delete(displayNamesCollection, id);
    return;
  }
  const written = Object.keys(labels).length === 0 ? {} : { labels: { ...labels } };
  transaction.put(displayNamesCollection, id, { id, ...(text === undefined ? {} : { text }), ...written });
}

/**
 * Takes labels apart into values in Kubernetes' form and the texts that these stand for.
 *
 * @param typed values as people write them
 * @param before the texts that there are: a user who sends back the value that they read does not mean to change the text
 */
export function partLabels(typed: Labels, before: Labels = {}) {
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

/** The machine that was registered by hand at one of a peer's addresses: the same one, found twice. */
export function registeredAt(
  nodes: readonly NodeRecord[],
  addresses: readonly string[],
): NodeRecord | undefined {
  const hosts = new Set(addresses.map(hostOf).filter((host) => !isLoopbackHost(host)));
  return nodes.find(
    ({ kind, address }) => kind === "manual" && address !== undefined && hosts.has(hostOf(address)),
  );
}

/** Takes the entry of a registered machine out of the roster, and leaves what people call it to its peer. */
export function handOver(transaction: Transaction, registered: NodeRecord, member: NodeId): void {
  const called = transaction.get(displayNamesCollection, registered.id);
  if (called !== undefined && transaction.get(displayNamesCollection, member) === undefined) {
    transaction.put(displayNamesCollection, member, { ...called, id: member });
  }
  transaction.delete(displayNamesCollection, registered.id);
  transaction.delete(nodesCollection, registered.id);
}
