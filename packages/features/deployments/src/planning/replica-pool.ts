// Calculates a function's replica count. Replicas spread over distinct nodes, and the scheduler may pick the least reliable
// ones.
import type { FunctionSpec } from "../registry/model.ts";
import { MAX_REPLICAS } from "../runtime/spec.ts";
import { roomOn } from "./capacity.ts";
import { type PlanNode, uptimesOf } from "./facts.ts";
import { anyUp, meets, sum } from "./probability.ts";

/** The replicas of one function in one cluster, while they are being planned. */
export class ReplicaPool {
  readonly #spec: FunctionSpec;
  #nodes: readonly PlanNode[];
  replicas: number;

  /** @param nodes those that can run the function, least reliable first */
  constructor(spec: FunctionSpec, nodes: readonly PlanNode[]) {
    this.#spec = spec;
    this.#nodes = nodes;
    this.replicas = Math.max(1, spec.minReplicas ?? 1);
  }

  /** The nodes that replicas may use, least reliable first. */
  get nodes(): readonly PlanNode[] {
    return this.#nodes;
  }

  /** The nodes that hold a replica if the scheduler picks as badly as it can. */
  get worstCase(): readonly PlanNode[] {
    return this.#nodes.slice(0, this.replicas);
  }

  /** The most replicas that the function allows and the nodes can hold. */
  get limit(): number {
    return Math.min(this.#spec.maxReplicas ?? MAX_REPLICAS, this.#capacityOf(this.#nodes));
  }

  /** The uptime of the node that another replica would add to the worst case; 0 if there is none. */
  get nextUptime(): number {
    return this.replicas < this.limit ? (this.#nodes[this.replicas]?.uptime ?? 0) : 0;
  }

  /** Rules out the least reliable node, if better ones have room for its replica. @returns whether it did */
  dropWorstNode(): boolean {
    const [worst, ...rest] = this.#nodes;
    const isBetterFree = rest.slice(this.replicas - 1).some(({ uptime }) => uptime > (worst?.uptime ?? 1));
    if (!isBetterFree || this.#capacityOf(rest) < this.replicas) return false;
    this.#nodes = rest;
    return true;
  }

  #capacityOf(nodes: readonly PlanNode[]): number {
    return sum(nodes.map((node) => roomOn(this.#spec, node).replicas));
  }
}

/** The probability that at least one replica of these pools is up, at worst. */
export function availabilityOf(pools: readonly ReplicaPool[]): number {
  return anyUp(uptimesOf(pools.flatMap(({ worstCase }) => worstCase)));
}

export function replicasOf(pools: readonly ReplicaPool[]): number {
  return sum(pools.map(({ replicas }) => replicas));
}

/** Adds replicas, each to the cluster with the fewest per node, until there are `total` or none has room. */
export function growTo(pools: readonly ReplicaPool[], total: number): void {
  const load = ({ nodes, replicas }: ReplicaPool): number => (replicas + 1) / nodes.length;
  while (replicasOf(pools) < total) {
    const [pool] = pools.filter(({ limit, replicas }) => replicas < limit).sort((a, b) => load(a) - load(b));
    if (pool === undefined) return;
    pool.replicas++;
  }
}

/**
 * Adds replicas, each where it helps most, until the target is met. When no more are allowed, it rules out unreliable nodes.
 * If the target is out of reach, the pools end at the best availability that they can have.
 */
export function reachAvailability(pools: readonly ReplicaPool[], target: number | undefined): void {
  const worstUptime = ({ nodes }: ReplicaPool): number => nodes[0]?.uptime ?? 1;
  while (!meets(availabilityOf(pools), target)) {
    const [best] = pools.toSorted((a, b) => b.nextUptime - a.nextUptime || a.replicas - b.replicas);
    if (best !== undefined && best.nextUptime > 0) best.replicas++;
    else if (!pools.toSorted((a, b) => worstUptime(a) - worstUptime(b)).some((pool) => pool.dropWorstNode()))
      return;
  }
}
