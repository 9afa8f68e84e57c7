// Everything that a plan depends on. `planner.ts` gathers it, so that the rest of planning is pure.
import type { UploadedImage } from "@pi-controller/kube/images";
import type { Board } from "@pi-controller/schema";
import type { MeasuredDisk } from "../ports.ts";
import type { DeploymentRequest } from "../registry/model.ts";
import type { Revision } from "../registry/revisions.ts";
import type { ClusterInspection } from "./node-procedures.ts";
import type { Uptime } from "./uptime.ts";

export interface NodePins {
  /** BCM numbers of the header's pins that no bus uses and nobody else holds. */
  readonly free: readonly number[];
  readonly i2cBuses: readonly number[];
  /** Bus and chip select, such as `0.1`. */
  readonly spiDevices: readonly string[];
  /** What others leave of the board's power budget: Infinity if it has none. */
  readonly milliwattsLeft: number;
}

export interface PlanNode extends Uptime {
  /** Its name in Kubernetes. */
  readonly name: string;
  readonly isAlive: boolean;
  readonly isServer: boolean;
  /** Undefined until the node has described its board. */
  readonly board: Pick<Board, "architecture" | "cpuCores" | "memoryBytes" | "storage"> | undefined;
  readonly dataDisk?: MeasuredDisk | undefined;
  /** Undefined if the node did not answer, or the deployment needs no pin, bus or power. */
  readonly pins: NodePins | undefined;
  /** The space for new volumes. Undefined if the node did not answer, or the deployment has no volumes or store. */
  readonly freeStorageBytes?: number | undefined;
}

export interface PlanCluster {
  readonly id: string;
  readonly nodes: readonly PlanNode[];
  /** Undefined if no server answered, or the request has neither volumes nor a host. */
  readonly inspection?: ClusterInspection | undefined;
}

export interface PlanFacts {
  readonly request: DeploymentRequest;
  /** All clusters of the mesh. Only those that the plan may use need to list their nodes. */
  readonly clusters: readonly PlanCluster[];
  /** By image reference, as written in the request or `ENGINES`. Omits images that were not uploaded. */
  readonly images: ReadonlyMap<string, UploadedImage>;
  /** By host name, its owner, such as `the deployment shop`. */
  readonly takenHosts: ReadonlyMap<string, string>;
  /** From `baseRevision`; undefined for a new deployment. */
  readonly previous: Pick<Revision, "plan" | "request"> | undefined;
  /** An undo must not be refused because the nodes have become less reliable, so its shortfalls are only warnings. */
  readonly isUndo: boolean;
}

/** Sentences for the user. */
export interface Findings {
  readonly warnings?: readonly string[];
  /** Requirements that the nodes cannot meet. */
  readonly shortfalls?: readonly string[];
  /** Reasons why it cannot run at all. */
  readonly obstacles?: readonly string[];
}

/**
 * The revision that a new plan builds on. That is the latest, unless it has no store and the request wants one again: the
 * objects are still where the last store was.
 *
 * @param history oldest first
 */
export function baseRevision<T extends Pick<Revision, "request">>(
  history: readonly T[],
  request: DeploymentRequest,
): T | undefined {
  const lastWithStore = history.findLast((revision) => revision.request.class.state !== null);
  return (request.class.state === null ? undefined : lastWithStore) ?? history.at(-1);
}

export function leastReliableFirst(nodes: readonly PlanNode[]): PlanNode[] {
  return nodes.toSorted((a, b) => a.uptime - b.uptime || (a.name < b.name ? -1 : 1));
}

export function uptimesOf(nodes: readonly PlanNode[]): number[] {
  return nodes.map(({ uptime }) => uptime);
}

/** The names that a unit restricts its replicas to; null if `allowed` is the whole cluster. */
export function restriction(allowed: readonly PlanNode[], cluster: PlanCluster): string[] | null {
  return allowed.length === cluster.nodes.length ? null : sortedNames(allowed);
}

export function sortedNames(nodes: readonly PlanNode[]): string[] {
  return nodes.map(({ name }) => name).sort();
}
