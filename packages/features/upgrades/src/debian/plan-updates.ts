import { batchesOf, concurrently, inBatches, type OperationPlan, type Step } from "@pi-controller/operations";
import type { NodeId } from "@pi-controller/schema";
import { MAY_UPDATE, type NodeUpdatesView, UPGRADE_SUBJECT } from "../contract/index.ts";
import { fail, MAX_BATCHED_NODES, namesOf, remarksOn, simulationRemarks, titleFor } from "../plan-upgrade.ts";
import type { ClustersPort } from "./components.ts";
import { type InstallInput, UPDATE_ACTIONS, UPDATE_KIND } from "./records.ts";

export interface UpdatePlanOptions extends InstallInput {
  readonly nodes: readonly NodeUpdatesView[];
  /** Whether the user has named the nodes, and so chosen their order. */
  readonly keepsOrder: boolean;
  readonly batchSize?: number | undefined;
  readonly maxFailures?: number | undefined;
  /** The node that makes the plan. */
  readonly self: NodeId;
  readonly protectedNodes: ReadonlySet<NodeId>;
  readonly clusters: Pick<ClustersPort, "planRestart">;
  /** Unix time in ms. */
  readonly nowMs: number;
}

/** The most turns in one operation, which has to end within 12 hours. */
export const MAX_UPDATE_TURNS = 50;
/** For this long, a node whose check has found nothing is left out, and so is not drained for nothing. */
const FRESH_MS = 2 * 3_600_000;

export const UPDATE_SUBJECT = { type: "mesh", id: UPGRADE_SUBJECT } as const;

/**
 * Plans an operation in which all nodes download their updates, and then install them in turns.
 *
 * @throws MeshError FAILED_PRECONDITION, with the reason, if no node has anything to do
 */
export function updatePlan(options: UpdatePlanOptions): OperationPlan {
  const { batchSize = 1, clusters, keepsOrder, nodes, restart, self, window } = options;
  const able = nodes.filter(({ obstacle }) => obstacle === null);
  const away = able.filter(({ isAlive }) => !isAlive);
  const due = able.filter((node) => node.isAlive && !isUpToDate(node, options));
  // A cluster can spare only one node at a time.
  const isAlone = ({ id }: NodeUpdatesView) => id === self || clusters.planRestart(id) !== undefined;
  const tolerated = toleratedFailures(due, options);
  const ordered = (keepsOrder ? due : inOrder(due, self, tolerated)).slice(0, MAX_BATCHED_NODES);
  const batches = batchesOf(ordered, { batchSize, isAlone }).slice(0, MAX_UPDATE_TURNS);
  const chosen = batches.flat();
  const leftOut = remarksOn({ nodes, away, later: due.length - chosen.length });
  if (nodes.length === 0) fail("No node has these labels");
  if (chosen.length === 0) {
    const reason = able.length > away.length ? "There are no updates to install." : "No node can be updated.";
    fail([reason, ...leftOut].join(" "));
  }
  const turns = chosen.map((node, index) => {
    const { before = [], after = [], remarks = [] } = clusters.planRestart(node.id) ?? {};
    const own = (name: keyof typeof UPDATE_ACTIONS, title: string, input = {}): Step => ({
      id: `${name}.${index + 1}`,
      node: node.id,
      action: UPDATE_ACTIONS[name],
      input,
      title: titleFor([node], title),
    });
    const restarts = restart && !options.protectedNodes.has(node.id);
    return {
      node,
      download: own("download", `Download the updates for ${node.name}`),
      steps: [
        ...before,
        own("install", `Install the updates on ${node.name}`, { restart: restarts, window }),
        ...(restarts ? [own("restart", `Restart ${node.name} if it needs it`)] : []),
        ...after,
      ],
      isDrained: before.length > 0,
      remarks: restarts ? remarks : [],
    };
  });
  const isAnyDrained = turns.some(({ isDrained }) => isDrained);
  return {
    kind: UPDATE_KIND,
    title: titleFor(
      chosen,
      `Install Debian's updates on ${chosen.length === 1 ? namesOf(chosen) : `${chosen.length} nodes`}`,
    ),
    subject: UPDATE_SUBJECT,
    steps: inBatches([
      concurrently(turns.map(({ download }) => download)),
      ...batches.map((batch) => turns.filter(({ node }) => batch.includes(node)).map(({ steps }) => steps)),
    ]),
    remarks: [
      ...generalRemarks(chosen, options, tolerated),
      ...(isAnyDrained ? ["Nodes of a cluster are drained before their update."] : []),
      ...new Set(turns.flatMap(({ remarks }) => remarks)),
      ...leftOut,
    ].map((remark) => remark.slice(0, 500)),
    access: MAY_UPDATE,
    // Only a drain can be undone.
    onFailure: isAnyDrained ? "undo" : "keep",
    ...(tolerated > 0 && { tolerance: { nodes: tolerated, trial: UPDATE_ACTIONS.install } }),
  };
}

/** None if a node has to be drained: it would stay so after a failure, while the next one of its cluster is drained too. */
function toleratedFailures(
  nodes: readonly NodeUpdatesView[],
  { clusters, maxFailures = 0 }: UpdatePlanOptions,
): number {
  return nodes.some(({ id }) => clusters.planRestart(id) !== undefined) ? 0 : maxFailures;
}

function isUpToDate(node: NodeUpdatesView, { nowMs, protectedNodes, restart }: UpdatePlanOptions): boolean {
  const isFresh = node.checkedAt !== null && nowMs - Date.parse(node.checkedAt) < FRESH_MS;
  const awaitsRestart = restart && node.restartReason !== null && !protectedNodes.has(node.id);
  return isFresh && node.pending === 0 && !hasFailed(node) && !awaitsRestart;
}

function hasFailed({ problem, unfinished }: NodeUpdatesView): boolean {
  return problem !== null || unfinished > 0;
}

/**
 * A node that has failed goes first, so that a bad update does not break one more node each time. Then comes the node that tries
 * the most updates. The user's own node goes last, so that its page stays available.
 *
 * @param tolerated up to this many nodes that have failed go last instead, since a failure of the first node stops all others
 */
function inOrder(
  nodes: readonly NodeUpdatesView[],
  self: NodeId,
  tolerated: number,
): readonly NodeUpdatesView[] {
  const failedRank = nodes.filter(hasFailed).length > tolerated ? -1 : 1;
  return nodes.toSorted(
    (a, b) =>
      failedRank * (Number(hasFailed(a)) - Number(hasFailed(b))) ||
      Number(a.id === self) - Number(b.id === self) ||
      b.pending - a.pending,
  );
}

function generalRemarks(
  nodes: readonly NodeUpdatesView[],
  { batchSize = 1, maxFailures = 0, protectedNodes, restart }: UpdatePlanOptions,
  tolerated: number,
): readonly string[] {
  const stop =
    tolerated > 0
      ? `The rest is stopped if the first node fails, if more than ${tolerated} fail in all, or if one stays down.`
      : `A node that fails stops the rest${maxFailures > 0 ? ", because some are in a cluster" : ""}.`;
  const spared = restart ? nodes.filter(({ id }) => protectedNodes.has(id)) : [];
  return [
    "There is no rollback: an update that breaks a node has to be repaired on that node.",
    ...simulationRemarks(nodes),
    nodes.length > 1 &&
      `${nodes[0]?.name} goes first, and the others follow ${batchSize === 1 ? "one" : `up to ${batchSize}`} at a time. ${stop}`,
    "Changed configuration files and held packages are kept. No package is removed, and Pi-Controller itself is not upgraded.",
    restart
      ? "A node restarts only if it needs to. Its outputs go to their safe states first, but nothing holds them there during the boot."
      : "No node is restarted. Outputs keep running, but updated services restart.",
    spared.length > 0 && `Protected, and not restarted: ${namesOf(spared)}.`,
  ].filter((remark) => remark !== false);
}
