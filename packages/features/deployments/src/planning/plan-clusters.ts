import type { Plan, Unit } from "../contract/plan.ts";
import { ENGINES } from "../store/engines.ts";
import { overcommitment } from "./capacity.ts";
import { claimsDevices, isAssumedSsd } from "./eligibility.ts";
import {
  type Findings,
  leastReliableFirst,
  type PlanCluster,
  type PlanFacts,
  type PlanNode,
} from "./facts.ts";
import { isCalledOnObjects, planFunction } from "./function-plan.ts";
import { planHosts } from "./host-plan.ts";
import { currentHolders, planPartitions } from "./partitions.ts";
import { planStore, type StorePlan } from "./store-plan.ts";
import { planVolumes } from "./volume-plan.ts";
import { listed } from "./wording.ts";

/** A plan is stored with every revision, so it lists only this many nodes. */
const MAX_NODES_LISTED = 12;

interface ObjectsPlan extends Findings {
  /** The cluster of each partition, by its number. */
  readonly holders: readonly string[];
  /** By cluster. */
  readonly stores: ReadonlyMap<string, StorePlan>;
}

/** Plans a deployment on the given clusters, in that order. @param clusters not empty */
export function planClusters(facts: PlanFacts, clusters: readonly PlanCluster[]): Omit<Plan, "summary"> {
  const objects = planObjects(facts, clusters);
  const { holders, stores } = objects;
  const functions = facts.request.functions.map((spec) => planFunction(facts, spec, { clusters, holders }));
  const parts = [...functions, ...stores.values()];
  const units = clusters.map(({ id }): Unit => {
    const store = stores.get(id)?.store;
    const partitions = holders.flatMap((holder, partition) => (holder === id ? [partition] : []));
    return {
      cluster: id,
      functions: functions.flatMap((plan) => plan.units.get(id) ?? []),
      store: store === undefined ? null : { ...store, partitions },
    };
  });
  const general: Findings = {
    warnings: generalWarnings(facts, clusters, units),
    shortfalls: clusters.flatMap((cluster) => overcommitment(facts.request.functions, units, cluster)),
  };
  const findings: Findings[] = [
    objects,
    planVolumes(facts, clusters),
    planHosts(facts, clusters),
    ...parts,
    general,
  ];
  const all = (kind: keyof Findings): string[] => findings.flatMap((each) => each[kind] ?? []);
  return {
    units,
    availability: Math.min(1, ...parts.map(({ calculation }) => calculation.availability)),
    calculations: parts.map(({ calculation }) => calculation),
    nodes: nodesOf(clusters, new Set(parts.flatMap(({ worstCase }) => worstCase))),
    warnings: [...all("warnings"), ...(facts.isUndo ? all("shortfalls") : [])],
    obstacles: [...all("obstacles"), ...(facts.isUndo ? [] : all("shortfalls"))],
  };
}

function planObjects(facts: PlanFacts, clusters: readonly PlanCluster[]): ObjectsPlan {
  const { state } = facts.request.class;
  if (state === null) {
    const warnings = currentHolders(facts).map(
      (cluster) =>
        `The class no longer has state. Its objects stay on their volumes in ${cluster}, but cannot be read.`,
    );
    return { holders: [], stores: new Map(), warnings };
  }
  const options = clusters
    .map((cluster) => ({ cluster, plan: planStore(facts, cluster, state.consistency) }))
    .map((option) => ({ ...option, isCapable: canHoldObjects(facts, option.cluster, option.plan) }));
  const capable = options.filter(({ isCapable }) => isCapable);
  // If no cluster is suitable, the obstacles of the one that comes closest are the most helpful.
  const closest = options.toSorted(
    (a, b) => b.plan.calculation.availability - a.plan.calculation.availability,
  );
  const idsOf = (some: typeof options): string[] => some.map(({ cluster }) => cluster.id);
  const partitions = planPartitions(
    facts,
    idsOf(options),
    idsOf(capable.length > 0 ? capable : closest.slice(0, 1)),
  );
  const used = options.filter(({ cluster }) => partitions.holders.includes(cluster.id));
  return { ...partitions, stores: new Map(used.map(({ cluster, plan }) => [cluster.id, plan])) };
}

function canHoldObjects(facts: PlanFacts, cluster: PlanCluster, store: StorePlan): boolean {
  const { bindings } = facts.request.class;
  const alone = { clusters: [cluster], holders: [cluster.id] };
  const functions = facts.request.functions
    .filter((spec) => isCalledOnObjects(bindings, spec))
    .map((spec) => planFunction(facts, spec, alone));
  return [store, ...functions].every(
    ({ obstacles = [], shortfalls = [] }) => obstacles.length + shortfalls.length === 0,
  );
}

function generalWarnings(
  { images, request }: PlanFacts,
  clusters: readonly PlanCluster[],
  units: readonly Unit[],
): string[] {
  const references = [
    ...request.functions.map(({ image }) => image),
    ...units.flatMap(({ store }) => (store ? [ENGINES[store.engine].image] : [])),
  ];
  const missing = [...new Set(references)].filter((reference) => !images.has(reference));
  const nodes = clusters.flatMap((cluster) => cluster.nodes);
  const down = nodes.filter(({ isAlive }) => !isAlive).map(({ name }) => name);
  const wantsSsd = request.functions.some(({ placement }) => placement.disk === "ssd");
  const onUsb = nodes.filter((node) => wantsSsd && isAssumedSsd(node)).map(({ name }) => name);
  return [
    ...missing.map(
      (image) =>
        `Image ${image} was not uploaded. Nodes will pull it, and its architectures were not checked.`,
    ),
    ...(down.length > 0 ? [`The plan relies on nodes that are currently down: ${listed(down)}.`] : []),
    ...(onUsb.length > 0 ? [`The USB disk of ${listed(onUsb)} is assumed to be an SSD.`] : []),
    ...request.functions
      .filter(({ placement }) => placement.powerMilliwatts !== undefined && !claimsDevices(placement))
      .map(
        ({ key }) => `Function ${key} claims no pin or bus, so its power is checked now, but not reserved.`,
      ),
  ];
}

function nodesOf(clusters: readonly PlanCluster[], used: ReadonlySet<PlanNode>): Plan["nodes"] {
  return clusters
    .flatMap(({ id, nodes }) =>
      leastReliableFirst(nodes.filter((node) => used.has(node))).map(
        ({ basis, downMs, name, observedMs, uptime }) => ({
          name,
          cluster: id,
          uptime,
          basis,
          observedMs,
          downMs,
        }),
      ),
    )
    .slice(0, MAX_NODES_LISTED);
}
