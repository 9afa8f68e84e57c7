// Which nodes follow a template. These are pure functions.
import type { Labels } from "@pi-controller/schema";
import { inLabelSyntax } from "./contract/index.ts";

/** What is known of a node's labels. All values are in Kubernetes syntax. */
export interface NodeLabels {
  /** From the roster, where any member can write. */
  readonly listed: Labels;
  /** From its join token and its card. */
  readonly first: Labels;
  /** The last value that a user has signed for a key; null for a removal. */
  readonly signed: (key: string) => string | null | undefined;
}

export function isListed(selector: Labels, { listed }: NodeLabels): boolean {
  return Object.entries(selector).every(([key, value]) => listed[key] === value);
}

/** Whether a user or the node's card has given it all the labels. */
export function isVouchedFor(selector: Labels, node: NodeLabels): boolean {
  return Object.entries(selector).every(([key, value]) => vouchedValue(node, key) === value);
}

/** Whether a user has taken one of the labels away. */
export function isExcluded(selector: Labels, { signed }: NodeLabels): boolean {
  return Object.entries(selector).some(([key, value]) => signed(key) !== undefined && signed(key) !== value);
}

/**
 * Whether a node has one label. The roster does not count.
 *
 * @param typed the value as people write it; undefined for any value
 * @returns true if it is vouched for, false if a user has signed something else, and otherwise undefined
 */
export function verdictOn(node: NodeLabels, key: string, typed: string | undefined): boolean | undefined {
  const value = vouchedValue(node, key);
  if (typeof value === "string" && (typed === undefined || value === inLabelSyntax({ [key]: typed })[key]))
    return true;
  return node.signed(key) === undefined ? undefined : false;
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
 * does not ask for is signed as a removal, so that saving one template cannot confirm a forged label for another. There are
 * none if the roster contradicts a signed label, because only an edit of the node may change that.
 */
export function labelsToSign(
  selector: Labels,
  node: NodeLabels,
  isFollowing: boolean,
): [key: string, value: string | null][] {
  if (contradictedKey(selector, node) !== undefined) return [];
  const wanted = Object.entries(selector);
  if (isListed(selector, node)) return wanted.filter(([key, value]) => vouchedValue(node, key) !== value);
  if (!isFollowing && !isVouchedFor(selector, node)) return [];
  return wanted
    .filter(([key, value]) => node.listed[key] !== value && (vouchedValue(node, key) ?? value) === value)
    .filter(([key]) => node.signed(key) === undefined)
    .map(([key]) => [key, null]);
}

/** A key for which the roster gives another answer to the selector than the user who has signed it. */
export function contradictedKey(selector: Labels, { listed, signed }: NodeLabels): string | undefined {
  return Object.entries(selector).find(
    ([key, value]) => signed(key) !== undefined && (signed(key) === value) !== (listed[key] === value),
  )?.[0];
}

function vouchedValue({ first, signed }: NodeLabels, key: string): string | null | undefined {
  const value = signed(key);
  return value === undefined ? first[key] : value;
}
