// Rollouts on a virtual clock. The ports to the documents and to ClassRuntimes are in memory; each test controls what the
// pods do.
import { isDeepStrictEqual } from "node:util";
import type { Collection, CollectionDefinition, Transaction } from "@pi-controller/document";
import { memoryCollection } from "@pi-controller/document/simulated";
import { KubeError } from "@pi-controller/kube";
import { Emitter, seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import type { DeploymentStatus } from "../contract/status.ts";
import { type RequestChanges, sampleCluster, sampleFacts } from "../planning/facts.fixture.ts";
import { makePlan } from "../planning/make-plan.ts";
import { deploymentOf } from "../registry/history.ts";
import type { Deletion, Revision, StoredDeployment } from "../registry/revisions.ts";
import type { ClassRuntime } from "../runtime/class-runtime.ts";
import type { WantedRuntime } from "../runtime/leader-term.ts";
import type { RuntimeState } from "../runtime/status.ts";
import { deploymentStatus } from "./deployment-status.ts";
import { nextFallback } from "./revision-facts.ts";
import { Rollout, type RolloutComponents } from "./rollout.ts";
import { StatusReader } from "./status-reader.ts";
import type { ClusterReport } from "./unit-status.ts";

export const NAME = "hello";
const START_MS = 3_000;

function rethrow(error: unknown): never {
  throw error;
}

/** One cluster, with the servers `ID-1` and `ID-2`. The image `bad` crashes in it, `bad-in-ID` too, and `slow` never starts. */
export class TestCluster {
  readonly id: string;
  readonly #clock: VirtualClock;
  readonly #changes = new Emitter<ClassRuntime>(rethrow);
  runtime: ClassRuntime | undefined;
  /** The revision of each spec that was written. */
  readonly writes: number[] = [];
  objectDeletions = 0;
  /** Such as `retain` or `delete`, in order. */
  readonly volumeRequests: string[] = [];
  isStoreReplicaDown = false;
  #storeSecret: object | undefined;

  constructor(id: string, clock: VirtualClock) {
    this.id = id;
    this.#clock = clock;
  }

  get runtimes(): RolloutComponents["runtimes"] {
    return {
      get: () => this.runtime,
      observe: (listener) => this.#changes.on((runtime) => listener(runtime, this.runtime === undefined)),
      put: async (wanted) => this.put(wanted),
      delete: async () => this.remove(),
    };
  }

  get kube(): RolloutComponents["kube"] {
    return {
      get: async <T>() => (this.#storeSecret ?? rethrow(new KubeError(404, "not found"))) as T,
      merge: async <T>(_path: string, change: object) => {
        this.#storeSecret = change;
        return change as T;
      },
    };
  }

  get volumes(): RolloutComponents["volumes"] {
    return {
      retain: async () => void this.volumeRequests.push("retain"),
      delete: async () => void this.volumeRequests.push("delete"),
    };
  }

  deleteObjects(): void {
    this.objectDeletions++;
    this.#storeSecret = undefined;
  }

  put({ annotations = {}, name, namespace, spec }: WantedRuntime): ClassRuntime {
    const image = spec.functions[0]?.image;
    if (image === "invalid") throw new KubeError(422, "spec.functions[0].image is invalid");
    const isChanged = !isDeepStrictEqual(spec, this.runtime?.spec);
    const generation = (this.runtime?.metadata.generation ?? 0) + Number(isChanged);
    const metadata = {
      name,
      namespace,
      annotations,
      generation,
      uid: "",
      resourceVersion: "",
      creationTimestamp: "",
    };
    const runtime = { ...this.runtime, metadata, spec };
    this.#set(runtime);
    if (!isChanged) return runtime;
    this.writes.push(spec.revision);
    this.#storeSecret ??= { metadata: {} };
    const outcome = image === "bad" || image === `bad-in-${this.id}` ? "Degraded" : "Available";
    this.#clock.setTimer(
      () => this.runtime?.spec === spec && this.report(image === "slow" ? "Progressing" : outcome),
      START_MS,
    );
    return runtime;
  }

  remove(): void {
    const { runtime } = this;
    this.runtime = undefined;
    if (runtime) this.#changes.emit(runtime);
  }

  report(state: RuntimeState, reason = ""): void {
    if (this.runtime === undefined) return;
    const status = {
      state,
      reason,
      observedGeneration: this.runtime.metadata.generation,
      message: state === "Degraded" ? "web crashes" : "",
    };
    const counts = { replicas: 3, readyReplicas: 2 };
    const storeHealth = {
      state: "Degraded",
      reason: "NodeLost",
      message: "a store replica is down",
    } as const;
    const withStore = {
      ...storeHealth,
      store: { ...storeHealth, ...counts },
      functions: [{ key: "web", workload: "web", autoscaler: "none", ...status, ...counts } as const],
    };
    this.#set({ ...this.runtime, status: { ...status, ...(this.isStoreReplicaDown && withStore) } });
  }

  #set(runtime: ClassRuntime): void {
    const isSameSpec = isDeepStrictEqual(runtime.spec, this.runtime?.spec);
    this.runtime = isSameSpec && this.runtime ? { ...runtime, spec: this.runtime.spec } : runtime;
    this.#changes.emit(runtime);
  }
}

export class RolloutMesh {
  readonly clock = new VirtualClock();
  readonly clusters = new Map<string, TestCluster>();
  /** Such as `a revision.failed 2`. */
  readonly events: string[] = [];
  readonly dead = new Set<string>();
  entries: (Revision | Deletion)[] = [];
  documentWrites = 0;
  #deployment: StoredDeployment | undefined;
  readonly #changes = new Emitter<readonly string[]>(rethrow);
  readonly #collections = new Map<string, Collection<object>>();
  readonly #leaders = new Map<string, Rollout>();

  static async start(ids: readonly string[]): Promise<RolloutMesh> {
    const mesh = new RolloutMesh();
    for (const id of ids) mesh.clusters.set(id, new TestCluster(id, mesh.clock));
    for (const id of ids) await mesh.lead(`${id}-1`);
    return mesh;
  }

  get status(): DeploymentStatus {
    const deployment = this.#deployment ?? rethrow(new Error("Nothing is deployed"));
    return deploymentStatus(deployment, this.#reports());
  }

  /** The revision in each cluster; 0 for none. */
  get revisions(): number[] {
    return [...this.clusters.values()].map(({ runtime }) => runtime?.spec.revision ?? 0);
  }

  cluster(id: string): TestCluster {
    return this.clusters.get(id) ?? rethrow(new Error(`No cluster ${id}`));
  }

  run(seconds: number): Promise<void> {
    return this.clock.advance(seconds * 1_000);
  }

  deploy(image: string, changes: RequestChanges = {}): void {
    const ids = [...this.clusters.keys()];
    const facts = sampleFacts(
      ids.map((id) => sampleCluster(id, [0.99])),
      { targetClusters: ids, web: { image }, ...changes },
    );
    const fallback = nextFallback(this.#deployment?.revisions.at(-1), this.#reports(), this.clock.now());
    const content = { request: facts.request, plan: makePlan(facts), fallback };
    this.publish([...this.entries, { ...this.#nextEntry(), kind: "revision", ...content }]);
  }

  delete(deletesObjects: boolean, deletesVolumes?: true): void {
    this.publish([
      ...this.entries,
      { ...this.#nextEntry(), kind: "deletion", deletesObjects, deletesVolumes },
    ]);
  }

  /** Replaces the signed records. */
  publish(entries: (Revision | Deletion)[]): void {
    this.entries = entries;
    this.#deployment = deploymentOf(NAME, entries);
    this.#changes.emit([NAME]);
  }

  /** Starts a term on a server, whether or not the other one has ended its own. */
  async lead(node: string): Promise<void> {
    await this.#leaders.get(node)?.stop();
    this.dead.delete(node);
    const cluster = this.cluster(node.slice(0, -2));
    const deleteObjects = async (): Promise<void> => cluster.deleteObjects();
    const { kube, runtimes, volumes } = cluster;
    const components = { ...this.#components(node), kube, runtimes, volumes, deleteObjects };
    const rollout = new Rollout(components, { id: cluster.id, uid: cluster.id });
    this.#leaders.set(node, rollout);
    await rollout.start();
  }

  /** Stops a server at once: what it has not published yet is lost. */
  async kill(node: string): Promise<void> {
    this.dead.add(node);
    await this.#leaders.get(node)?.stop();
    this.#leaders.delete(node);
  }

  /** Drops everything that the servers have published. */
  loseStatuses(): void {
    this.#collections.clear();
  }

  #reports(): ClusterReport[] {
    return new StatusReader(this.#components("observer")).reports(NAME);
  }

  #nextEntry(): Omit<Deletion, "deletesObjects" | "kind"> {
    const number = this.entries.length + 1;
    return {
      name: NAME,
      number,
      id: `id-${number}`,
      version: number,
      createdBy: "ada",
      createdAtMs: this.clock.now(),
    };
  }

  #collection<T extends object>(node: string, { name }: CollectionDefinition<T>): Collection<T> {
    const collection = this.#collections.get(`${node}/${name}`) ?? memoryCollection<object>();
    this.#collections.set(`${node}/${name}`, collection);
    return collection as Collection<T>;
  }

  #transaction(node: string): Transaction {
    return {
      get: (definition, id) => this.#collection(node, definition).get(id),
      all: (definition) => this.#collection(node, definition).all(),
      delete: (definition, id) => void this.#collection(node, definition).delete(id),
      put: (definition, id, value) => {
        const collection = this.#collection(node, definition);
        if (isDeepStrictEqual(collection.get(id), definition.schema.parse(value))) return;
        this.documentWrites++;
        void collection.put(id, definition.schema.parse(value));
      },
    };
  }

  #components(self: string): Omit<RolloutComponents, "deleteObjects" | "kube" | "runtimes" | "volumes"> {
    const serversOf = (id: string): string[] => [`${id}-1`, `${id}-2`];
    const document = (node: string) => ({
      collection: <T extends object>(definition: CollectionDefinition<T>) =>
        this.#collection(node, definition),
      transact: async <R>(change: (transaction: Transaction) => R) =>
        this.dead.has(node) ? rethrow(new Error("killed")) : change(this.#transaction(node)),
    });
    return {
      clock: this.clock,
      random: seededRandom(1),
      logger: silentLogger,
      documents: { own: document(self), node: document },
      nodes: { self },
      membership: {
        all: () => [...this.clusters.keys()].flatMap(serversOf),
        stateOf: (node) => (this.dead.has(node) ? "dead" : "alive"),
        observe: () => () => undefined,
      },
      clusters: { names: () => [...this.clusters.keys()] },
      findCluster: (id) =>
        this.clusters.has(id)
          ? { id, uid: id, nodes: serversOf(id).map((node) => ({ node, kubeName: node, role: "server" })) }
          : undefined,
      deployments: {
        all: () => (this.#deployment ? [this.#deployment] : []),
        get: () => this.#deployment,
        observe: (listener) => this.#changes.on(listener),
      },
      events: {
        emit: (type, { data }) => {
          const { cluster, revision, state } = data as { cluster: string; revision?: number; state?: string };
          this.events.push(
            [cluster, type.replace("deployments.", ""), state ?? revision ?? ""].join(" ").trim(),
          );
        },
      },
    };
  }
}
