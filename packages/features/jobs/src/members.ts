import { labelMatcher } from "@pi-controller/roster";
import { rendezvousOrder } from "@pi-controller/runtime";
import type { NodeId, NodeView } from "@pi-controller/schema";
import type { Placement } from "./contract/spec.ts";
import { isStanding, type JobDefinition, MAX_CUSTODIANS } from "./model/definition.ts";
import type { NodeFacts } from "./model/placement.ts";
import type { SchedulerContext } from "./ports.ts";

type MembersContext = Pick<SchedulerContext, "membership" | "nodes" | "roster">;

/** The nodes of the mesh, as the scheduler sees them. */
export class Members {
  readonly #context: MembersContext;

  constructor(context: MembersContext) {
    this.#context = context;
  }

  named(id: NodeId): { readonly id: NodeId; readonly name: string } {
    return { id, name: this.#context.nodes.nameOf(id) };
  }

  /** A suspect node counts as present, so that a brief outage moves no jobs. */
  isPresent(node: NodeId): boolean {
    const state = this.#context.membership.stateOf(node);
    return state === "alive" || state === "suspect";
  }

  /** All members, sorted by name. */
  facts(): NodeFacts[] {
    const members = new Set(this.#context.nodes.all());
    return this.#context.roster
      .all()
      .filter(({ id }) => members.has(id))
      .map(factsOf);
  }

  /** @throws MeshError NOT_FOUND in the moments before this node has entered the roster */
  ownFacts(): NodeFacts {
    return factsOf(this.#context.roster.get(this.#context.nodes.self).value);
  }

  /** The nodes that a placement names or selects now; none if it leaves the choice open. */
  targetsOf(placement: Placement): NodeId[] {
    if (placement.kind === "nodes") return placement.nodes;
    if (placement.kind === "anywhere" || placement.kind === "cluster") return [];
    return this.facts()
      .filter((node) => placement.kind === "all" || node.hasLabels(placement.selector))
      .map(({ id }) => id);
  }

  /** The nodes that each run a job, in the order in which they take turns. */
  targetsOfJob(job: JobDefinition): readonly NodeId[] {
    return isStanding(job) ? this.targetsOf(job.spec.placement) : job.targets;
  }

  /** The members that are present, in an order that all peers agree on and that differs for each job. */
  inOrderFor(jobId: string): readonly NodeId[] {
    const present = this.#context.nodes.all().filter((node) => this.isPresent(node));
    return rendezvousOrder(`${jobId}/custody/`, present);
  }

  /** The other members, in the order in which they are chosen to remember this node's runs of a schedule. */
  witnessOrderFor(jobId: string): readonly NodeId[] {
    const { nodes } = this.#context;
    const others = nodes.all().filter((node) => node !== nodes.self);
    return rendezvousOrder(`${jobId}/witnesses/${nodes.self}/`, others);
  }

  /** The nodes that ensure that a job runs. The targets of a standing job need none. */
  custodiansOf(job: JobDefinition): readonly NodeId[] {
    if (!isStanding(job)) return job.custodians;
    return job.spec.placement.kind === "anywhere" ? this.inOrderFor(job.id).slice(0, MAX_CUSTODIANS) : [];
  }
}

function factsOf(node: NodeView): NodeFacts {
  const sample = node.metrics.value;
  return {
    id: node.id,
    name: node.name,
    board: node.board,
    cpuUsage: sample?.cpuUsage ?? null,
    freeMemoryBytes: sample === null ? null : sample.memoryTotalBytes - sample.memoryUsedBytes,
    hasLabels: (selector) => labelMatcher(selector, "selector")(node),
  };
}
