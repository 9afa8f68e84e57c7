import type { MembershipState } from "@pi-controller/schema";
import type { Link, LinkMap, SurveyedNode } from "@pi-controller/topology/contract";
import { isFaulty, linksByNode } from "@pi-controller/topology/contract/link-summary";
import { compareText } from "../format/names.ts";

/** A node of the link map, ready to be shown. */
export interface ShownNode {
  readonly id: string;
  readonly name: string;
  /** The membership state whose colour and icon it takes. */
  readonly look: MembershipState;
  /** What is wrong with the node itself; null if nothing is. */
  readonly problem: string | null;
  readonly links: readonly Link[];
  /** Whether the node or one of its links has a problem. */
  readonly needsAttention: boolean;
}

export const linkLooks: Readonly<Record<Link["state"], MembershipState>> = {
  up: "alive",
  "one-way": "suspect",
  broken: "dead",
  connecting: "unknown",
  offline: "left",
};

/**
 * The nodes in the order in which they are drawn. A sparse mesh connects nodes by the order of their ids, so in that order its
 * links form a regular pattern, in which a fault stands out.
 */
export function shownNodes(
  { isSparse, links, nodes }: LinkMap,
  nameOf: (node: SurveyedNode) => string,
): ShownNode[] {
  const byNode = linksByNode(links);
  const shown = nodes.map((node): ShownNode => {
    const own = byNode.get(node.id) ?? [];
    const { look, problem } = conditionOf(node);
    const needsAttention = problem !== null || own.some(isFaulty);
    return { id: node.id, name: nameOf(node), look, problem, links: own, needsAttention };
  });
  return shown.sort(isSparse ? (one, other) => compareText(one.id, other.id) : byName);
}

/** Sorts `pi-2` before `pi-10`. */
const collator = new Intl.Collator(undefined, { numeric: true });

export function byName(one: { readonly name: string }, other: { readonly name: string }): number {
  return collator.compare(one.name, other.name);
}

export function otherEnd({ from, to }: Link, node: string): string {
  return from === node ? to : from;
}

export function countOf(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

function conditionOf({ report, state }: SurveyedNode): Pick<ShownNode, "look" | "problem"> {
  if (report === "answered") return { look: "alive", problem: null };
  if (state === "dead") return { look: "dead", problem: "is down" };
  if (state === "left") return { look: "left", problem: "was shut down" };
  return { look: "suspect", problem: report === "no-answer" ? "did not respond" : "could not be reached" };
}
