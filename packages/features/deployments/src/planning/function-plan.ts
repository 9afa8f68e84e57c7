import type { Calculation, Unit } from "../contract/plan.ts";
import { type Binding, type FunctionSpec, hasVolumes } from "../registry/model.ts";
import { roomSentence } from "./capacity.ts";
import { eligibleNodes, functionProblem } from "./eligibility.ts";
import {
  type Findings,
  type PlanCluster,
  type PlanFacts,
  type PlanNode,
  restriction,
  sortedNames,
} from "./facts.ts";
import { withFreeStorage } from "./free-storage.ts";
import { hostSentences } from "./host-plan.ts";
import { meets, sum } from "./probability.ts";
import { availabilityOf, growTo, ReplicaPool, reachAvailability, replicasOf } from "./replica-pool.ts";
import { ASSUMED_UPTIME } from "./uptime.ts";
import { newVolumeBytes, volumeNodes, volumeSentences } from "./volume-plan.ts";
import { againstTarget, counted, decimal, exactPercent, listed, percent, withUptimes } from "./wording.ts";

/** For a function that does not say how many requests a second one replica serves. */
export const ASSUMED_REPLICA_RPS = 100;
/** Without a maximum of its own, a function may scale to this many replicas, or to twice its minimum. */
const DEFAULT_MAX_REPLICAS = 10;
const MAX_FACTORS_SHOWN = 6;

export interface FunctionPlan extends Findings {
  readonly calculation: Calculation;
  /** By cluster. */
  readonly units: ReadonlyMap<string, Unit["functions"][number]>;
  /** The nodes that the availability was calculated from. */
  readonly worstCase: readonly PlanNode[];
}

interface Site {
  readonly cluster: PlanCluster;
  readonly pool: ReplicaPool;
  /** See `Eligibility`. */
  readonly excluded: readonly string[];
  readonly eligible: readonly PlanNode[];
  /** The nodes that have the function's volumes. */
  readonly tiedTo: readonly string[];
  readonly warnings: readonly string[];
}

/**
 * Decides a function's replicas: at least one in each cluster, enough for the throughput, and enough for one to survive.
 *
 * @param holders the clusters that hold objects. A call on an object cannot go elsewhere, so each has to meet the target alone
 */
export function planFunction(
  facts: PlanFacts,
  declared: FunctionSpec,
  { clusters, holders }: { readonly clusters: readonly PlanCluster[]; readonly holders: readonly string[] },
): FunctionPlan {
  const { availability: target, minThroughputRps = 0 } = facts.request.requirements;
  const spec = hasVolumes(declared) ? { ...declared, minReplicas: 1, maxReplicas: 1 } : declared;
  const sites = clusters.map((cluster) => siteIn(cluster, facts, spec));
  const isOnObjects = holders.length > 0 && isCalledOnObjects(facts.request.class.bindings, spec);
  const serving = isOnObjects ? sites.filter(({ cluster }) => holders.includes(cluster.id)) : sites;
  const groups = isOnObjects ? serving.map((site) => [site]) : [serving];
  const obstacles = sites.flatMap((site) => placementObstacle(spec, site) ?? []);

  growTo(poolsOf(serving), replicasForThroughput(spec, minThroughputRps));
  for (const group of groups) reachAvailability(poolsOf(group), target);

  const explanation = [
    `${listed(sites.map(({ cluster, pool }) => `${counted(pool.replicas, "replica")} in ${cluster.id}`))}.`,
    ...(minThroughputRps > 0 ? [throughputSentence(spec, minThroughputRps)] : []),
    ...groups.map((group) => availabilitySentence(group, target, isOnObjects)),
    ...sites.flatMap(exclusionSentence),
    ...volumeSentences(
      spec,
      sites.flatMap(({ tiedTo }) => tiedTo),
    ),
    ...hostSentences(spec, clusters),
  ];
  const availability = Math.min(...groups.map((group) => availabilityOf(poolsOf(group))));
  const shortfalls = [
    ...groups.flatMap((group) => availabilityShortfall(spec, group, target) ?? []),
    ...throughputShortfall(spec, serving, minThroughputRps),
  ];
  return {
    calculation: {
      subject: `Function ${spec.key}`,
      replicas: replicasOf(poolsOf(sites)),
      availability,
      explanation,
    },
    units: new Map(sites.map((site) => [site.cluster.id, unitOf(facts, spec, site)])),
    worstCase: serving.flatMap(({ pool }) => pool.worstCase),
    warnings: sites.flatMap(({ warnings }) => warnings),
    obstacles,
    // The calculation for a function that cannot be placed would only distract.
    shortfalls: obstacles.length > 0 ? [] : shortfalls,
  };
}

function siteIn(cluster: PlanCluster, { images, request }: PlanFacts, spec: FunctionSpec): Site {
  const tiedTo = volumeNodes(request, spec, cluster);
  const suitable = eligibleNodes(cluster, (node) =>
    tiedTo.length > 0 && !tiedTo.includes(node.name)
      ? `the volumes are on ${listed(tiedTo)}`
      : functionProblem(spec, images.get(spec.image), node),
  );
  const bytes = newVolumeBytes(request, spec, cluster);
  const need = { subject: `Function ${spec.key}`, bytesOn: () => bytes, minNodes: 1 };
  const { excluded, nodes, warnings } = withFreeStorage(suitable, need);
  return { cluster, excluded, tiedTo, warnings, eligible: nodes, pool: new ReplicaPool(spec, nodes) };
}

function poolsOf(sites: readonly Site[]): ReplicaPool[] {
  return sites.map(({ pool }) => pool);
}

function namesOf(sites: readonly Site[]): string {
  return listed(sites.map(({ cluster }) => cluster.id));
}

export function isCalledOnObjects(bindings: readonly Binding[], { key }: FunctionSpec): boolean {
  return bindings.some(({ functionKey, isStateless }) => functionKey === key && !isStateless);
}

function replicasForThroughput(
  { replicaThroughputRps = ASSUMED_REPLICA_RPS }: FunctionSpec,
  rps: number,
): number {
  return Math.ceil(rps / replicaThroughputRps - 1e-9);
}

function unitOf(
  { images, previous, request }: PlanFacts,
  spec: FunctionSpec,
  { cluster, pool, tiedTo }: Site,
): Unit["functions"][number] {
  const { availability, minThroughputRps } = request.requirements;
  const mayBeIdle = spec.minReplicas === 0 && !availability && !minThroughputRps;
  const maxReplicas = spec.maxReplicas ?? Math.max(DEFAULT_MAX_REPLICAS, 2 * pool.replicas);
  // Kubernetes does not know these conditions, and would use any node that joins later.
  const { disk, minMemoryBytes, powerMilliwatts } = spec.placement;
  const isSelective = [disk, minMemoryBytes, powerMilliwatts].some((each) => each !== undefined);
  const allowed = isSelective ? sortedNames(pool.nodes) : restriction(pool.nodes, cluster);
  // The volumes already tie the replica to their node, and a different restriction would only restart it.
  const before = previous?.plan.units
    .find((unit) => unit.cluster === cluster.id)
    ?.functions.find(({ name }) => name === spec.name)?.nodes;
  const kept = before && tiedTo.every((node) => before.includes(node)) ? before : null;
  return {
    name: spec.name,
    image: images.get(spec.image)?.pinnedReference ?? spec.image,
    replicas: mayBeIdle ? 0 : pool.replicas,
    maxReplicas: Math.max(pool.replicas, Math.min(maxReplicas, pool.limit)),
    nodes: tiedTo.length > 0 ? kept : allowed,
  };
}

function placementObstacle(spec: FunctionSpec, { cluster, excluded, pool }: Site): string | undefined {
  if (pool.nodes.length === 0) {
    return `No node of ${cluster.id} can run function ${spec.key}: ${excluded.join("; ") || "none is ready"}.`;
  }
  if (pool.replicas <= pool.limit) return undefined;
  return `Function ${spec.key} requests ${counted(pool.replicas, "replica")}, but ${cluster.id} has room for ${pool.limit}. ${roomSentence(spec, pool.nodes)}`;
}

function throughputSentence(spec: FunctionSpec, rps: number): string {
  const each = spec.replicaThroughputRps ?? `an assumed ${ASSUMED_REPLICA_RPS}`;
  const needed = counted(replicasForThroughput(spec, rps), "replica");
  return `Throughput: ${rps} requests a second, at ${each} per replica, need ${needed}.`;
}

function availabilitySentence(
  group: readonly Site[],
  target: number | undefined,
  isOnObjects: boolean,
): string {
  const nodes = group.flatMap(({ pool }) => pool.worstCase);
  const heading = isOnObjects ? `Availability for objects in ${namesOf(group)}` : "Availability";
  if (nodes.length === 0) return `${heading}: none, because no node can run it.`;
  const result = percent(availabilityOf(poolsOf(group)));
  const factors = nodes.slice(0, MAX_FACTORS_SHOWN).map(({ uptime }) => decimal(1 - uptime));
  const product = [...factors, ...(nodes.length > MAX_FACTORS_SHOWN ? ["…"] : [])].join(" × ");
  return (
    `${heading}: one replica must be up. At worst it runs on ${withUptimes(nodes)}, which gives 1 − ${product} = ${result}. ` +
    againstTarget(target)
  );
}

function exclusionSentence({ eligible, excluded, pool }: Site): string[] {
  const dropped = eligible.filter((node) => !pool.nodes.includes(node)).map(({ name }) => name);
  const phrases = [
    ...excluded,
    ...(dropped.length > 0 ? [`${listed(dropped)} (too unreliable for the target)`] : []),
  ];
  return phrases.length === 0 ? [] : [`Not on ${phrases.join("; ")}.`];
}

function availabilityShortfall(
  spec: FunctionSpec,
  group: readonly Site[],
  target: number | undefined,
): string | undefined {
  const best = availabilityOf(poolsOf(group));
  if (target === undefined || meets(best, target)) return undefined;
  const problem = `Function ${spec.key} cannot reach ${exactPercent(target)} in ${namesOf(group)}: the best is ${percent(best)}.`;
  if (target >= 1) return `${problem} No number of nodes gives 100%.`;
  if (hasVolumes(spec))
    return `${problem} Its volumes limit it to one replica. Lower the target, or keep its data in objects.`;
  const more = Math.ceil(Math.log((1 - target) / (1 - best)) / Math.log(1 - ASSUMED_UPTIME) - 1e-6);
  const isCapped = group.every(({ pool }) => pool.replicas === spec.maxReplicas);
  const help = isCapped
    ? `Allow more than ${counted(spec.maxReplicas ?? 0, "replica")} per cluster`
    : `Add ${counted(more, "node")} that can run it`;
  return `${problem} ${help}, or lower the target.`;
}

function throughputShortfall(spec: FunctionSpec, serving: readonly Site[], rps: number): string[] {
  const needed = replicasForThroughput(spec, rps);
  if (replicasOf(poolsOf(serving)) >= needed) return [];
  const most = sum(serving.map(({ pool }) => pool.limit));
  const isCapped = serving.every(({ pool }) => pool.limit === spec.maxReplicas);
  const nodes = serving.flatMap(({ pool }) => pool.nodes);
  const uncap = hasVolumes(spec)
    ? "Its volumes limit it to one replica. Keep its data in objects"
    : "Allow more replicas";
  const help = isCapped ? uncap : `${roomSentence(spec, nodes)} Add nodes`;
  return [
    `Function ${spec.key} needs ${counted(needed, "replica")} for ${rps} requests a second, but can have only ${most} in ` +
      `${namesOf(serving)}. ${help}, lower the throughput, or set a higher replica_throughput_rps.`,
  ];
}
