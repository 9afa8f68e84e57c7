// How far the latest change of each rule has come, according to the nodes' documents.
import type { NodeStatus, NodeStatuses } from "@pi-controller/feature/node-status";
import type { NodeId } from "@pi-controller/schema";
import type { PendingChange } from "../contract/index.ts";
import { wasSavedBeforehand, wasSentDirectly } from "../migrations/older-nodes.ts";
import type { RulesContext } from "../ports.ts";
import { type Change, type PlacedRule, type PublishedRule, rulesCollection } from "../published.ts";
import { digestOfChange, fingerprintOf, targetsOf, wantedAt } from "./change.ts";

export interface ProgressComponents extends Pick<RulesContext, "documents" | "nodes"> {
  readonly statuses: Pick<NodeStatuses, "has" | "of">;
}

type Waiting = Exclude<NodeStatus, { state: "applied" }> & { readonly node: NodeId };

/** Everything that this node knows about one name. */
export interface RuleState {
  readonly name: string;
  /** The latest that this node has verified. An edit without a record may have followed it. */
  readonly change: Change | undefined;
  /** The nodes that have not applied that change. */
  readonly waiting: readonly Waiting[];
  /** The copies that the nodes have published. */
  readonly running: readonly PlacedRule[];
  /** The copies as they will be once all nodes have applied the change. Empty if the rule does not exist. */
  readonly intended: readonly PlacedRule[];
}

export function publishedAt(
  { documents }: Pick<RulesContext, "documents">,
  node: NodeId,
  name: string,
): PublishedRule | undefined {
  return documents.node(node).collection(rulesCollection).get(name);
}

export function statusAt(components: ProgressComponents, change: Change, node: NodeId): NodeStatus {
  const { name, replaces, version } = change;
  const { statuses } = components;
  const copy = publishedAt(components, node, name);
  const isConcerned =
    targetsOf(change).includes(node) || node in replaces || (copy !== undefined && statuses.has(node, name));
  if (!isConcerned || change.action === "keep" || wasSavedBeforehand(change, node))
    return { state: "applied" };
  const status = statuses.of(node, name, { version, digest: digestOfChange(change) });
  if (status.state !== "pending") return status;
  const isUntouched = copy?.revision === replaces[node];
  const isUnaffected =
    change.isCancellation === true &&
    fingerprintOf(copy?.spec) === fingerprintOf(wantedAt(change, node, copy?.spec));
  return (isUntouched ? isUnaffected : wasSentDirectly(change, node)) ? { state: "applied" } : status;
}

export function stateOf(
  components: ProgressComponents,
  { change, name, running }: Pick<RuleState, "change" | "name" | "running">,
): RuleState {
  if (change === undefined) return { name, change, running, intended: running, waiting: [] };
  const waiting = components.nodes.all().flatMap((node): Waiting[] => {
    const status = statusAt(components, change, node);
    return status.state === "applied" ? [] : [{ ...status, node }];
  });
  // A rule that a node has failed to stop is still running, and must not look otherwise.
  const isStop = change.action === "delete" || change.action === "disable";
  const expected = waiting.filter(({ state }) => !isStop || state === "pending").map(({ node }) => node);
  const intended = [
    ...running.filter(({ node }) => !expected.includes(node)),
    ...expected.flatMap((node) => intendedAt(components, change, node) ?? []),
  ];
  return { name, change, running, intended, waiting };
}

function intendedAt(components: ProgressComponents, change: Change, node: NodeId): PlacedRule | undefined {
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
    signed: spec.enabled ? rule : undefined,
  };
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
