// Turns the nodes' reports into one list, whatever the order in which they arrived.
import type { Problem } from "@pi-controller/feature/problems";
import type { NodeId } from "@pi-controller/schema";
import { SEVERITIES } from "./contract/index.ts";
import { problemId } from "./records.ts";

export interface ReportedProblem extends Problem {
  /** Left out for a mesh-wide problem. */
  readonly node?: NodeId;
  /** Stands for the missing report of a node. */
  readonly isGap?: true;
}

/** A problem, with all the nodes that report it. */
export interface Entry extends Omit<ReportedProblem, "node"> {
  readonly id: string;
  readonly nodes: readonly NodeId[];
}

export interface Group extends Entry {
  readonly effects: readonly Entry[];
}

export function byUrgency(a: Problem, b: Problem): number {
  return SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity) || compare(a.title, b.title);
}

/** Merges the problems that several nodes report alike. */
export function mergeReports(reported: readonly ReportedProblem[]): Entry[] {
  const entries = new Map<string, Entry>();
  const ordered = reported.toSorted((a, b) => byUrgency(a, b) || compare(a.node ?? "", b.node ?? ""));
  for (const { node, ...problem } of ordered) {
    const id = problemId(problem);
    const entry = entries.get(id) ?? { ...problem, id, nodes: [] };
    entries.set(id, node === undefined ? entry : { ...entry, nodes: [...entry.nodes, node] });
  }
  return [...entries.values()];
}

/** Puts each problem under its root cause, which becomes as severe as its worst effect. */
export function groupByCause(entries: readonly Entry[]): Group[] {
  const byKey = Map.groupBy(entries, ({ key }) => key);
  const causeOf = (effect: Entry): Entry | undefined =>
    effect.causes?.flatMap((key) => likelyCause(byKey.get(key) ?? [], effect) ?? [])[0];
  const byRoot = Map.groupBy(entries.toSorted(byUrgency), (entry) => rootCause(entry, causeOf));
  return [...byRoot].map(([root, members]) => ({
    ...root,
    severity: (members[0] ?? root).severity,
    effects: members.filter((member) => member !== root),
  }));
}

/** Prefers a problem of the same node. One whose key names nothing, such as `disk`, explains nothing on other nodes. */
function likelyCause(candidates: readonly Entry[], effect: Entry): Entry | undefined {
  return (
    candidates.find(({ nodes }) => nodes.some((node) => effect.nodes.includes(node))) ??
    candidates.find(({ key, nodes }) => key.includes(" ") || nodes.length === 0)
  );
}

/** Follows the causes until one has no cause, or is reached a second time. */
function rootCause(entry: Entry, causeOf: (effect: Entry) => Entry | undefined): Entry {
  const visited = new Set<Entry>();
  let current = entry;
  while (!visited.has(current)) {
    visited.add(current);
    current = causeOf(current) ?? current;
  }
  return current;
}

/** Unlike `localeCompare`, this gives the same order on every node. */
function compare(a: string, b: string): number {
  return Number(a > b) - Number(a < b);
}
