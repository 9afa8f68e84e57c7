// Loaded once the mesh has a record of a former node.
import type { ReadonlyDocument } from "@pi-controller/document";
import type { KnownNodes } from "@pi-controller/feature";
import type { Finding, Problem } from "@pi-controller/feature/problems";
import { stillToDo } from "@pi-controller/feature/recovery";
import type { NodeId } from "@pi-controller/schema";
import { REPLACE_NODES } from "../contract/replacement.ts";
import { type FormerNode, isDone, PROBLEM_PREFIX } from "./records.ts";
import { successorsOf } from "./saved-data.ts";

/** A coordinator that was only cut off for a moment carries on. */
const INTERRUPTION_GRACE_MS = 5 * 60_000;

const ABOUT_REPLACEMENTS = {
  severity: "warning",
  page: "replacements",
  manual: "recipes/replace-a-card",
  right: REPLACE_NODES,
} as const;

type Trouble = Pick<Problem, "alert" | "remedy" | "text">;

export interface ReplacementProblemsComponents {
  readonly mesh: ReadonlyDocument;
  readonly nodes: KnownNodes;
  /** Whether this node is running the replacement of that one. */
  readonly isCoordinating: (oldNode: NodeId) => boolean;
}

/** Reports a failed, interrupted or doubled replacement until it is done, or the user has given it up. */
export class ReplacementProblems {
  readonly #components: ReplacementProblemsComponents;
  #records: readonly FormerNode[] = [];
  /** The old nodes' names. They outlast a deleted record, whose alert has yet to end. */
  readonly #names = new Set<string>();

  constructor(components: ReplacementProblemsComponents) {
    this.#components = components;
  }

  update(records: readonly FormerNode[]): void {
    this.#records = records;
    for (const { name } of records) this.#names.add(name);
  }

  findings(): Finding[] {
    return [...this.#names].map((name) => this.#findingOf(name));
  }

  #findingOf(name: string): Finding {
    const { isCoordinating, nodes } = this.#components;
    const key = PROBLEM_PREFIX + name;
    for (const former of this.#records.filter((each) => each.name === name)) {
      const trouble = this.#rivalryOf(former) ?? failureOf(former);
      if (trouble === undefined) continue;
      if (isCoordinating(former.node) || reporterOf(former, nodes) !== nodes.self) return { undecided: key };
      return { ...ABOUT_REPLACEMENTS, ...trouble, key, title: `The replacement of ${name} needs your help` };
    }
    return { key, recovery: `The replacement of ${name} no longer needs your help` };
  }

  #rivalryOf({ name, node }: FormerNode): Trouble | undefined {
    const { mesh, nodes } = this.#components;
    const rivals = successorsOf(mesh, node).filter((id) => nodes.all().includes(id));
    if (rivals.length < 2) return undefined;
    const names = rivals.map((id) => nodes.nameOf(id)).toSorted();
    return {
      text: `While the mesh was split, ${names.join(" and ")} have both taken over from it, so its devices, rules and jobs may run twice.`,
      remedy: `Revoke the node that is not wired like ${name}. To keep both, delete what they have twice, and run: pictl nodes replacements delete ${name}`,
      alert: { topic: "nodes", graceMs: 0 },
    };
  }
}

/** One running node reports a replacement: its coordinator, or else the new node, or else the first. */
function reporterOf({ node, progress }: FormerNode, nodes: KnownNodes): NodeId | undefined {
  const alive = nodes.all().filter((id) => id !== node && nodes.isAlive(id));
  const preferred = [progress?.coordinator ?? [], progress?.newNode ?? []].flat();
  return preferred.find((id) => alive.includes(id)) ?? alive.toSorted()[0];
}

function failureOf({ name, progress }: FormerNode): Trouble | undefined {
  if (progress === undefined || isDone(progress)) return undefined;
  const hasFailed = progress.coordinator === null;
  return {
    text: hasFailed ? stillToDo(progress.steps) : "It was interrupted, and cannot go on by itself.",
    remedy: `To see what each step needs, and continue with your password, open Nodes, Replace a node, or run: pictl nodes replace ${name}`,
    alert: { topic: "nodes", graceMs: hasFailed ? 0 : INTERRUPTION_GRACE_MS },
  };
}
