// What the rules of the mesh are now, and what they will be once their nodes have applied the latest edits.
import type { Waiting } from "@pi-controller/feature/resources";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { type Change, digestOfSpec, fingerprintOf, specOfChange, targetsOf, wantedAt } from "./change.ts";
import type { PendingChange, RuleSpec } from "./contract/index.ts";
import { wasSavedBeforehand, wasSentDirectly } from "./migrations/older-nodes.ts";
import type { RulesContext } from "./ports.ts";
import {
  type Copies,
  currentSpec,
  latestFirst,
  type PlacedRule,
  type PlacedSpec,
  publishedAt,
  withoutPlacement,
} from "./published.ts";

type Components = Pick<RulesContext, "documents">;

/** Everything that this node knows about one name. */
export interface RuleState {
  readonly name: string;
  /** The store's revision, on which the next edit builds. */
  readonly revision: string;
  /** The latest that this node has verified. A node may have changed the rule since, without an edit. */
  readonly change: Change | undefined;
  /** The nodes that have not applied that change. */
  readonly waiting: readonly Waiting[];
  /** The copies that the nodes have published. */
  readonly running: readonly PlacedRule[];
  /** The copies as they will be once all nodes have applied the change. Empty if the rule does not exist. */
  readonly intended: readonly PlacedRule[];
}

/** See `NodeBehaviour.isSettledAt`. */
export function isSettledAt(components: Components, change: Change, node: NodeId): boolean {
  if (wasSavedBeforehand(change, node)) return true;
  const copy = publishedAt(components, node, change.name);
  if (copy?.revision !== change.replaces[node]) return wasSentDirectly(change, node);
  return (
    change.isCancellation === true &&
    fingerprintOf(copy?.spec) === fingerprintOf(wantedAt(change, node, copy?.spec))
  );
}

/** See `RuleState.intended`. */
export function intendedOf(
  components: Components,
  { change, running, waiting }: Pick<RuleState, "change" | "running" | "waiting">,
): readonly PlacedRule[] {
  if (change === undefined) return running;
  // A rule that a node has failed to stop is still running, and must not look otherwise.
  const isStop = change.action === "delete" || change.action === "disable";
  const expected = waiting.filter(({ state }) => !isStop || state === "pending").map(({ node }) => node);
  return [
    ...running.filter(({ node }) => !expected.includes(node)),
    ...expected.flatMap((node) => intendedAt(components, change, node) ?? []),
  ];
}

function intendedAt(components: Components, change: Change, node: NodeId): PlacedRule | undefined {
  const { action, author, name, rule, savedAt } = change;
  const copy = publishedAt(components, node, name);
  const spec = wantedAt(change, node, copy?.spec);
  if (spec === undefined) return undefined;
  return {
    node,
    spec,
    author: action === "disable" ? (copy?.author ?? author) : author,
    updatedAt: savedAt,
    revision: "pending",
    followsZone: (rule ?? copy)?.followsZone,
    signed: spec.enabled && rule !== undefined ? change.signed : undefined,
  };
}

/** What the nodes that have not applied the latest change have published. */
export function awaitedCopies(components: Components, { name, waiting }: RuleState): PlacedRule[] {
  return waiting.flatMap(({ node }) => {
    const copy = publishedAt(components, node, name);
    return copy === undefined ? [] : [{ ...copy, node }];
  });
}

/** Undefined once all nodes have applied the change. */
export function pendingOf(
  nodes: Pick<RulesContext["nodes"], "nameOf">,
  { change, running, waiting }: Pick<RuleState, "change" | "running" | "waiting">,
): PendingChange | undefined {
  if (change === undefined || waiting.length === 0) return undefined;
  // An edit of a rule that is being disabled must not hide that a node still runs the rule.
  const disables = running.some(
    ({ node, spec }) =>
      spec.enabled &&
      waiting.some((each) => each.node === node) &&
      wantedAt(change, node, spec)?.enabled === false,
  );
  return {
    change: change.action === "update" && disables ? "disable" : change.action,
    since: change.savedAt,
    nodes: waiting.map((each) => ({ ...each, name: nodes.nameOf(each.node) })),
  };
}

/** For entity tags. It follows the text, so that it also changes with an edit that has left no record, and not when a node applies one. */
export function revisionOf(state: RuleState): string {
  return digestOfSpec(withoutPlacement(copiesOf(state)[0].spec)).slice(0, 16);
}

/** @throws MeshError NOT_FOUND */
export function copiesOf({ intended, name }: Pick<RuleState, "intended" | "name">): Copies {
  const [latest, ...others] = latestFirst(intended);
  if (latest === undefined) throw notFound(name);
  return [latest, ...others];
}

/** The text of the latest change, unless a node has since been given another one without a record. */
export function verifiedTextOf({ change, intended }: RuleState): PlacedSpec | undefined {
  const spec = change && specOfChange(change);
  if (change === undefined || spec === undefined) return undefined;
  const isCurrent = intended.every(
    (copy) => targetsOf(change).includes(copy.node) && fingerprintOf(copy.spec) === fingerprintOf(spec),
  );
  return isCurrent ? spec : undefined;
}

/** Like `verifiedTextOf`, but as users see the rule. */
export function verifiedSpecOf(state: RuleState, meshZone: string | undefined): RuleSpec | undefined {
  const spec = verifiedTextOf(state);
  return spec && withoutPlacement(currentSpec({ ...state.change?.rule, spec }, meshZone));
}

export function notFound(name: string): MeshError {
  return new MeshError("NOT_FOUND", `There is no rule named ${name}`);
}
