import type { Calculation, Unit } from "../contract/plan.ts";
import {
  ENGINES,
  engineFor,
  MIN_VOLUME_BYTES,
  majorityOf,
  refuseStoreChange,
  STORE_REPLICA_COUNTS,
  type StoreEngine,
  type StoreLayout,
} from "../store/engines.ts";
import { eligibleNodes, imageProblem, volumesDisk } from "./eligibility.ts";
import {
  type Findings,
  type PlanCluster,
  type PlanFacts,
  type PlanNode,
  restriction,
  uptimesOf,
} from "./facts.ts";
import { withFreeStorage } from "./free-storage.ts";
import { majorityUp, meets, upDistribution } from "./probability.ts";
import { ASSUMED_UPTIME } from "./uptime.ts";
import {
  againstTarget,
  counted,
  decimal,
  exactPercent,
  listed,
  mebibytes,
  percent,
  withUptimes,
} from "./wording.ts";

/** Strong consistency is replicated wherever the nodes allow it, even without an availability target. */
const MIN_ETCD_REPLICAS = 3;

type PlannedStore = Omit<NonNullable<Unit["store"]>, "partitions">;

export interface StorePlan extends Findings {
  readonly store: PlannedStore;
  readonly calculation: Calculation;
  /** The nodes that the availability was calculated from. */
  readonly worstCase: readonly PlanNode[];
}

/** A number of replicas, on the nodes that remain when the `dropped` least reliable ones are ruled out. */
interface Sizing {
  readonly replicas: number;
  readonly dropped: number;
  readonly availability: number;
}

/**
 * Finds the fewest replicas of which a majority is up often enough, and rules out as few nodes as that takes. Unlike a
 * function, a store can get worse with more replicas.
 *
 * @param uptimes ascending
 * @param counts the allowed numbers of replicas, ascending
 * @returns the best sizing if none meets the target; undefined if there are too few nodes
 */
export function sizeStore(
  uptimes: readonly number[],
  { counts, mayDrop, target }: { counts: readonly number[]; mayDrop: boolean; target: number | undefined },
): Sizing | undefined {
  const sizings = counts
    .filter((replicas) => replicas <= uptimes.length)
    .flatMap((replicas) =>
      Array.from({ length: mayDrop ? uptimes.length - replicas + 1 : 1 }, (_, dropped) => ({
        replicas,
        dropped,
        availability: majorityUp(uptimes.slice(dropped, dropped + replicas)),
      })),
    );
  return (
    sizings.find(({ availability }) => meets(availability, target)) ??
    sizings.toSorted((a, b) => b.availability - a.availability)[0]
  );
}

/** Plans the store that a cluster needs if it holds any of the class's objects. */
export function planStore(facts: PlanFacts, cluster: PlanCluster, consistency: string): StorePlan {
  const { images, request } = facts;
  const target = request.requirements.availability;
  const engine = engineFor(consistency);
  const image = images.get(ENGINES[engine].image);
  const existing = facts.previous?.plan.units.find((unit) => unit.cluster === cluster.id)?.store ?? undefined;
  const capable = eligibleNodes(cluster, (node) =>
    !ENGINES[engine].runsOnCard && isOnCard(node)
      ? `${engine} does not run on an SD card`
      : imageProblem(image, node),
  );
  const fixed = request.store.replicas ?? existing?.replicas;
  const counts = fixed === undefined ? countsFor(engine, capable.nodes.length) : [fixed];
  const sizeBytes = request.store.sizeBytes ?? existing?.sizeBytes ?? MIN_VOLUME_BYTES;
  const suitable = withFreeStorage(capable, {
    subject: "The store",
    bytesOn: (node) => (mayHaveVolume(node, existing) ? 0 : sizeBytes),
    minNodes: counts[0] ?? 1,
  });
  const candidates = keptNodes(suitable.nodes, existing);
  const sizing = sizeStore(uptimesOf(candidates), { counts, mayDrop: existing === undefined, target });
  const { availability = 0, dropped = 0, replicas = counts[0] ?? 1 } = sizing ?? {};
  const allowed = candidates.slice(dropped);
  const replicaNodes = sizing ? allowed.slice(0, replicas) : [];
  const servers = throughServers(cluster, availability, target);
  const worstCase = [...replicaNodes, ...servers.nodes];
  const store = {
    engine,
    image: image?.pinnedReference ?? ENGINES[engine].image,
    replicas,
    sizeBytes,
    nodes: restriction(allowed, cluster),
  };
  const unreliable = suitable.nodes.filter((node) => !allowed.includes(node)).map(({ name }) => name);
  const excluded = [
    ...suitable.excluded,
    ...(unreliable.length > 0 ? [`${listed(unreliable)} (not reliable enough)`] : []),
  ];
  const explanation = [
    `${counted(replicas, "replica")} of ${engine}, ${existing ? "as before" : "a number that cannot be changed later"}.`,
    ...(sizing
      ? [`${availabilitySentence(replicaNodes)} ${againstTarget(target)}`, ...servers.explanation]
      : []),
    ...(excluded.length > 0 ? [`Not on ${excluded.join("; ")}.`] : []),
  ];
  const calculation = {
    subject: `Store in ${cluster.id}`,
    replicas,
    availability: servers.availability,
    explanation,
  };
  const obstacle =
    obstacleOf(store, existing) ?? (sizing ? undefined : tooFewNodes(store, cluster, allowed, excluded));
  if (obstacle !== undefined) return { store, calculation, worstCase, obstacles: [obstacle] };

  const warnings = [...warningsOf(store, cluster, allowed), ...suitable.warnings, ...servers.warnings];
  if (target === undefined || meets(availability, target)) return { store, calculation, worstCase, warnings };
  const problem = `The store cannot reach ${exactPercent(target)} in ${cluster.id}: the best is ${percent(availability)}, with ${counted(replicas, "replica")}.`;
  const shortfall = `${problem} ${existing ? "An existing store cannot grow." : adviceFor(candidates, counts, fixed, target)}`;
  // Nothing can be done about an existing store, so it must not block an update that asks for no more than before.
  const isKnown =
    existing !== undefined && target <= (facts.previous?.request.requirements.availability ?? 0);
  return {
    store,
    calculation,
    worstCase,
    ...(isKnown ? { warnings: [...warnings, shortfall] } : { warnings, shortfalls: [shortfall] }),
  };
}

/**
 * Counts the cluster's servers, through which the gateway reaches objects. The product is a lower bound if servers hold
 * replicas too. Missing the target only because of them is a warning, since an app's own containers reach the store directly.
 *
 * @param ofReplicas the availability of the store itself
 */
function throughServers(cluster: PlanCluster, ofReplicas: number, target: number | undefined) {
  const nodes = cluster.nodes.filter(({ isServer }) => isServer);
  if (nodes.length === 0) return { nodes, availability: ofReplicas, explanation: [], warnings: [] };
  const availability = ofReplicas * majorityUp(uptimesOf(nodes));
  const explanation = [
    `Requests for objects also need ${majorityOf(nodes.length)} of the cluster's ${counted(nodes.length, "server")}, ` +
      `${withUptimes(nodes)}, which leaves at least ${percent(availability)}.`,
  ];
  const advice = nodes.length < 3 ? "Use a cluster with 3 servers" : "Use more reliable servers";
  const warnings =
    target !== undefined && meets(ofReplicas, target) && !meets(availability, target)
      ? [
          `Requests for objects in ${cluster.id} reach only ${percent(availability)}, not ${exactPercent(target)}, ` +
            `because they depend on its ${counted(nodes.length, "server")}. ${advice}.`,
        ]
      : [];
  return { nodes, availability, explanation, warnings };
}

function mayHaveVolume({ name }: PlanNode, existing: PlannedStore | undefined): boolean {
  return existing !== undefined && (existing.nodes?.includes(name) ?? true);
}

function isOnCard(node: PlanNode): boolean {
  return volumesDisk(node) === "sd-card";
}

function countsFor(engine: StoreEngine, nodes: number): readonly number[] {
  const least = engine === "etcd" && nodes >= MIN_ETCD_REPLICAS ? MIN_ETCD_REPLICAS : 1;
  return STORE_REPLICA_COUNTS.filter((count) => count >= least);
}

/** An existing store keeps every node that may hold a volume. It gains those that are no less reliable, or that it needs. */
function keptNodes(nodes: readonly PlanNode[], existing: PlannedStore | undefined): readonly PlanNode[] {
  if (!existing?.nodes) return nodes;
  const firstKept = nodes.findIndex(({ name }) => existing.nodes?.includes(name));
  return nodes.slice(Math.max(0, Math.min(firstKept, nodes.length - existing.replicas)));
}

function obstacleOf(store: PlannedStore, existing: PlannedStore | undefined): string | undefined {
  if (!STORE_REPLICA_COUNTS.includes(store.replicas)) {
    return `A store can have ${STORE_REPLICA_COUNTS.join(", ")} replicas, but not ${store.replicas}.`;
  }
  const refusal = existing && refuseStoreChange(layoutOf(existing), layoutOf(store));
  return refusal && `${refusal}.`;
}

function layoutOf({ engine, replicas, sizeBytes }: PlannedStore): StoreLayout {
  return { engine, replicas, size: mebibytes(sizeBytes) };
}

function tooFewNodes(
  store: PlannedStore,
  cluster: PlanCluster,
  allowed: readonly PlanNode[],
  excluded: readonly string[],
): string {
  const others = excluded.length > 0 ? ` It cannot use ${excluded.join("; ")}.` : "";
  return `The store needs ${counted(store.replicas, "node")} in ${cluster.id}, but has ${allowed.length}.${others}`;
}

function availabilitySentence(nodes: readonly PlanNode[]): string {
  const uptimes = uptimesOf(nodes);
  const majority = majorityOf(nodes.length);
  const terms = upDistribution(uptimes).map((chance, up) => `${decimal(chance)} (${up} up)`);
  return (
    `Availability: ${majority} of ${nodes.length} must be up. At worst it runs on ${withUptimes(nodes)}, ` +
    `which gives ${terms.slice(majority).join(" + ")} = ${percent(majorityUp(uptimes))}.`
  );
}

function warningsOf(
  { engine, replicas }: PlannedStore,
  cluster: PlanCluster,
  nodes: readonly PlanNode[],
): string[] {
  const cards = nodes.filter(isOnCard).map(({ name }) => name);
  return [
    ...(replicas === 1
      ? [`The store in ${cluster.id} has one replica, so its objects are lost if that node's disk fails.`]
      : []),
    ...(cards.length > 0
      ? [
          `The store may run on the SD card of ${listed(cards)}, which ${engine} can wear out with frequent writes.`,
        ]
      : []),
  ];
}

function adviceFor(
  nodes: readonly PlanNode[],
  counts: readonly number[],
  fixed: number | undefined,
  target: number,
): string {
  const isEnough = (more: number, allowed: readonly number[]): boolean => {
    const uptimes = [...uptimesOf(nodes), ...Array.from({ length: more }, () => ASSUMED_UPTIME)].sort(
      (a, b) => a - b,
    );
    return meets(sizeStore(uptimes, { counts: allowed, mayDrop: true, target })?.availability ?? 0, target);
  };
  if (fixed !== undefined && isEnough(0, STORE_REPLICA_COUNTS))
    return "Let the planner choose the number of store replicas.";
  const mostReplicas = Math.max(...counts);
  const more = Array.from({ length: mostReplicas }, (_, index) => index + 1).find((count) =>
    isEnough(count, counts),
  );
  return more === undefined
    ? "Use more reliable nodes, or lower the target."
    : `Add ${counted(more, "node")} that can run it, or lower the target.`;
}
