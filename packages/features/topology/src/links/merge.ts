import type { NodeId } from "@pi-controller/schema";
import type { Link, LinkView, SurveyedNode } from "../contract/index.ts";
import type { Report } from "./report.ts";

interface End {
  readonly node: SurveyedNode;
  readonly view: LinkView | null;
}

/**
 * Combines the reports of the two ends of each link. A node is trusted only about its own end.
 *
 * @returns one link for each pair that is connected or should be, in the order of `nodes`
 */
export function mergeReports(nodes: readonly SurveyedNode[], reports: ReadonlyMap<NodeId, Report>): Link[] {
  const ranked = new Map(nodes.map((node, rank) => [node.id, { node, rank }]));
  const pairs = new Map<number, [End, End]>();
  for (const [rank, node] of nodes.entries()) {
    for (const { peer, ...view } of reports.get(node.id) ?? []) {
      const other = ranked.get(peer);
      if (other === undefined || other.rank === rank) continue;
      const key = Math.min(rank, other.rank) * nodes.length + Math.max(rank, other.rank);
      const own = { node, view };
      const far = { node: other.node, view: null };
      pairs.set(key, rank < other.rank ? [own, far] : [pairs.get(key)?.[0] ?? far, own]);
    }
  }
  return [...pairs].sort(([one], [other]) => one - other).flatMap(([, ends]) => linkOf(ends) ?? []);
}

function linkOf([one, other]: readonly [End, End]): Link | undefined {
  const state = stateOf([one, other]);
  if (state === undefined) return undefined;
  const [from, to] = state === "one-way" && reach(other) > reach(one) ? [other, one] : [one, other];
  return { from: from.node.id, to: to.node.id, state, forward: from.view, backward: to.view };
}

/** @returns undefined for a connection that the other end denies: it has just opened or closed, or was made up */
function stateOf(ends: readonly [End, End]): Link["state"] | undefined {
  const says = (state: LinkView["state"]) => ends.some(({ view }) => view?.state === state);
  if (ends.some(({ node }) => isDown(node))) return "offline";
  if (!says("connected") && !says("inbound-only")) return says("unreachable") ? "broken" : "connecting";
  if (ends.some(({ node, view }) => node.report === "answered" && view === null)) return undefined;
  if (says("unreachable") || says("inbound-only")) return "one-way";
  return says("connecting") ? "connecting" : "up";
}

/** Ranks how well an end reaches the other. An end that did not report has at least opened the connection. */
function reach({ view }: End): number {
  if (view === null || view.state === "connected") return 2;
  return view.state === "inbound-only" ? 1 : 0;
}

function isDown({ report, state }: SurveyedNode): boolean {
  return (state === "dead" || state === "left") && (report === "no-answer" || report === "not-asked");
}
