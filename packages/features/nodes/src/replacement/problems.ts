// Loaded once the mesh has a record of a former node.
import type { KnownNodes } from "@pi-controller/feature";
import type { Finding, Problem } from "@pi-controller/feature/problems";
import { stillToDo } from "@pi-controller/feature/recovery";
import type { NodeId } from "@pi-controller/schema";
import { REPLACE_NODES } from "../contract/replacement.ts";
import { type FormerNode, isDone, PROBLEM_PREFIX } from "./records.ts";

/** Enough for the new node to restart, and continue by itself. */
const INTERRUPTION_GRACE_MS = 5 * 60_000;

export interface ReplacementProblemsComponents {
  readonly nodes: KnownNodes;
  /** Whether this node is running the replacement of that one. */
  readonly isCoordinating: (oldNode: NodeId) => boolean;
}

/** Reports a failed or interrupted replacement until it is done, or the user has given it up. */
export class ReplacementProblems {
  readonly #components: ReplacementProblemsComponents;
  #unfinished: readonly FormerNode[] = [];
  /** The old nodes' names. They outlast a deleted record, whose alert has yet to end. */
  readonly #names = new Set<string>();

  constructor(components: ReplacementProblemsComponents) {
    this.#components = components;
  }

  update(records: readonly FormerNode[]): void {
    this.#unfinished = records.filter(({ progress }) => progress !== undefined && !isDone(progress));
    for (const { name } of records) this.#names.add(name);
  }

  findings(): Finding[] {
    return [...this.#names].map((name) => this.#findingOf(name));
  }

  #findingOf(name: string): Finding {
    const { isCoordinating, nodes } = this.#components;
    const key = PROBLEM_PREFIX + name;
    const former = this.#unfinished.find((each) => each.name === name);
    if (former === undefined)
      return { key, recovery: `The replacement of ${name} no longer needs your help` };
    if (isCoordinating(former.node) || reporterOf(former, nodes) !== nodes.self) return { undecided: key };
    return problemOf(former);
  }
}

/** One running node reports a replacement: its coordinator, or else the new node, or else the first. */
function reporterOf({ node, progress }: FormerNode, nodes: KnownNodes): NodeId | undefined {
  const alive = nodes.all().filter((id) => id !== node && nodes.isAlive(id));
  const preferred = [progress?.coordinator ?? [], progress?.newNode ?? []].flat();
  return preferred.find((id) => alive.includes(id)) ?? alive.toSorted()[0];
}

function problemOf({ name, progress }: FormerNode): Problem {
  const hasFailed = progress?.coordinator === null;
  return {
    key: PROBLEM_PREFIX + name,
    severity: "warning",
    title: `The replacement of ${name} needs your help`,
    text: hasFailed ? stillToDo(progress.steps) : "It was interrupted, and cannot go on by itself.",
    remedy: `To see what each step needs, and continue with your password, open Nodes, Replace a node, or run: pictl nodes replace ${name}`,
    page: "replacements",
    manual: "recipes/replace-a-card",
    right: REPLACE_NODES,
    alert: { topic: "nodes", graceMs: hasFailed ? 0 : INTERRUPTION_GRACE_MS },
  };
}
