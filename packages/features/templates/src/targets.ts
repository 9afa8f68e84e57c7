// Which nodes follow a template. These are pure functions.
import type { Labels, NodeId } from "@pi-controller/schema";

/** What is known of a node's labels. All values are in Kubernetes syntax. */
export interface NodeLabels {
  /** Those in force. A node may have given itself those that nobody has signed. */
  readonly listed: Labels;
  /** From its join token and its card. */
  readonly first: Labels;
  /** The last value that a user has signed for a key; null for a removal. */
  readonly signed: (key: string) => string | null | undefined;
}

export interface LabelChange {
  readonly node: NodeId;
  readonly key: string;
  /** Null for a removal. */
  readonly value: string | null;
}

export function isListed(selector: Labels, { listed }: NodeLabels): boolean {
  return Object.entries(selector).every(([key, value]) => listed[key] === value);
}

/** Whether a user or the node's card has given it all the labels. */
function isVouchedFor(selector: Labels, node: NodeLabels): boolean {
  return Object.entries(selector).every(([key, value]) => vouchedValue(node, key) === value);
}

/** Whether a user has taken one of the labels away. */
export function isExcluded(selector: Labels, { signed }: NodeLabels): boolean {
  return Object.entries(selector).some(([key, value]) => signed(key) !== undefined && signed(key) !== value);
}

/**
 * Starting and stopping both need a user's signature. The roster can only keep a node from starting, which covers a first
 * label that was removed before any template used it.
 *
 * @param followed the template's selector when the node last applied it; undefined if the node does not follow it
 */
export function follows(selector: Labels, node: NodeLabels, followed: Labels | undefined): boolean {
  if (followed === undefined) return isListed(selector, node) && isVouchedFor(selector, node);
  // The record of a revoked token may have lost its labels, so what the node has once checked still counts.
  return isVouchedFor(selector, { ...node, first: { ...node.first, ...followed } });
}

/**
 * The labels that a user has to sign so that a node follows a template exactly if the roster says so. A value that the template
 * does not ask for is signed as a removal, so that saving one template cannot confirm a forged label for another.
 */
export function labelsToSign(
  selector: Labels,
  node: NodeLabels,
  isFollowing: boolean,
): [key: string, value: string | null][] {
  const wanted = Object.entries(selector);
  if (isListed(selector, node)) return wanted.filter(([key, value]) => vouchedValue(node, key) !== value);
  if (!isFollowing) return [];
  return wanted
    .filter(([key, value]) => node.listed[key] !== value && (vouchedValue(node, key) ?? value) === value)
    .filter(([key]) => node.signed(key) === undefined)
    .map(([key]) => [key, null]);
}

function vouchedValue({ first, signed }: NodeLabels, key: string): string | null | undefined {
  const value = signed(key);
  return value === undefined ? first[key] : value;
}
