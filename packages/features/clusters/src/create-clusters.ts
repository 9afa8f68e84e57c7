import type { Documents } from "@pi-controller/document";
import type { Host } from "@pi-controller/hosts";
import { formatKubeconfig, parseKubeconfig, withKube } from "@pi-controller/kube";
import type { Operations, StepAction } from "@pi-controller/operations";
import { type CallContext, type Implementation, implement, type Procedures } from "@pi-controller/procedures";
import {
  type Clock,
  type Logger,
  type Random,
  rendezvousOrder,
  type Service,
  type Unsubscribe,
} from "@pi-controller/runtime";
import { MeshError, type NodeId, parseInput } from "@pi-controller/schema";
import { ChangeClusters } from "./change-clusters.ts";
import {
  addClusterNodes,
  type ClusterView,
  clusterKubeconfig,
  createCluster,
  deleteCluster,
  getCluster,
  listClusterNodes,
  listClusters,
  removeClusterNode,
  restoreCluster,
  updateCluster,
  upgradeCluster,
} from "./contract/index.ts";
import { Directory } from "./directory.ts";
import { isCordoned, isUp, listKubeNodes } from "./kube/kube-nodes.ts";
import { readHostFacts, readKubeconfig, readKubeNodes } from "./node-procedures.ts";
import type { ClusterBackups, K3sReleases, MeshNodesPort } from "./ports.ts";
import {
  type ClusterKey,
  type ClusterRecord,
  clusterRecordSchema,
  clustersCollection,
  type KubeNodeRecord,
  kubeNodesCollection,
} from "./records.ts";
import { KubeNodeWatch } from "./status/kube-node-watch.ts";
import { answerQuestions } from "./steps/answer-questions.ts";
import { OwnKubeNode } from "./steps/components.ts";
import { clusterSteps } from "./steps/index.ts";
import { K3S_PORTS } from "./survey/find-obstacles.ts";
import { reachableUrl } from "./views/api-urls.ts";
import { clusterView } from "./views/cluster-view.ts";
import { SeenClusters } from "./views/seen-clusters.ts";

/** What a server that cannot be asked now, or is of an older version, ends with: another one knows the same. */
const AWAY: ReadonlySet<string> = new Set(["UNAVAILABLE", "DEADLINE_EXCEEDED", "UNIMPLEMENTED"]);

export interface ClustersComponents {
  readonly host: Host;
  readonly releases: K3sReleases;
  /** Once the peer is put together. */
  readonly backups: () => ClusterBackups;
  readonly nodes: MeshNodesPort;
  readonly documents: Pick<Documents, "mesh" | "own" | "node">;
  readonly operations: Operations;
  /** Asks other nodes what only they can tell. */
  readonly calls: Pick<Procedures, "call">;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** A new ULID. */
  readonly newId: () => string;
}

export interface ClustersOptions {
  /** When this program was built, in ms since 1970. */
  readonly buildDateMs: number;
}

export interface Clusters {
  readonly procedures: readonly Implementation[];
  /** What operations on clusters have this node do. */
  readonly actions: readonly StepAction[];
  /** Watches this node, and answers those that join. */
  readonly service: Service;
  /** What this node is in its cluster. */
  readonly ownNode: {
    /** @returns undefined until Kubernetes has called it ready for the first time, and when it is in none */
    get(): Pick<KubeNodeRecord, "cluster" | "kubeName" | "role"> | undefined;
    /** Calls back when that may have changed. */
    observe(listener: () => void): Unsubscribe;
  };
  /** The cluster that this node is in or joins, and all nodes of it. */
  place():
    | {
        readonly cluster: ClusterRecord;
        readonly nodes: readonly Pick<KubeNodeRecord, "node" | "role" | "address">[];
      }
    | undefined;
  /** Nodes that Kubernetes has called ready, those that are away among them. */
  nodesOf(cluster: ClusterKey): readonly Pick<KubeNodeRecord, "node" | "kubeName">[];
  /** Has a server of a cluster answer, whichever is there. @throws MeshError NOT_FOUND; UNAVAILABLE; what `ask` throws */
  askServer<T>(id: string, ask: (node: NodeId) => Promise<T>): Promise<T>;
  /** What is agreed of clusters, for backups. Which nodes a cluster has is for those to say. */
  readonly saved: {
    collect(): readonly ClusterRecord[];
    /** The cluster whose data this node has to save: one of its servers does so for all. Undefined for the others. */
    inTurn(): (ClusterKey & { readonly version: string; readonly record: ClusterRecord }) | undefined;
    /** @throws MeshError INVALID_ARGUMENT for what are no records of clusters */
    putBack(records: readonly unknown[]): Promise<void>;
  };
}

export function createClusters(components: ClustersComponents, options: ClustersOptions): Clusters {
  const { calls, documents, host, operations } = components;
  const directory = new Directory(components);
  const seen = new SeenClusters({ ...components, directory });
  const changes = new ChangeClusters({ ...components, ...options, directory });
  const watch = new KubeNodeWatch(components);
  const own = new OwnKubeNode(components);
  let unsubscribe: Unsubscribe | undefined;

  const view = async (record: ClusterRecord, context: CallContext): Promise<ClusterView> => {
    const operation = runningOn(record.id);
    const nodes = directory.nodesOf(record);
    return clusterView({ record, nodes, seen: await seen.see(record, operation, context), operation });
  };
  const runningOn = (cluster: string) =>
    (["running", "undoing"] as const)
      .flatMap((state) => operations.list({ subject: cluster, state, limit: 10 }).items)
      .find(({ subject }) => subject.type === "cluster");

  const procedures = [
    implement(listClusters, async (_, context) => ({
      items: await Promise.all(directory.all().map((record) => view(record, context))),
    })),
    implement(getCluster, ({ id }, context) => view(directory.get(id), context)),
    implement(listClusterNodes, async ({ id }, context) => ({
      items: (await view(directory.get(id), context)).nodes,
    })),
    implement(createCluster, (input, context) => changes.create(input, context)),
    implement(restoreCluster, (input, context) => changes.restore(input, context)),
    implement(updateCluster, async ({ id, description }, context) => {
      directory.get(id);
      const changed = await documents.mesh.transact((transaction) => {
        const record = transaction.get(clustersCollection, id);
        if (record === undefined) return undefined;
        transaction.put(clustersCollection, id, { ...record, description });
        return { ...record, description };
      });
      if (changed !== undefined) return view(changed, context);
      throw new MeshError("ABORTED", `Cluster ${id} is still being created: try again in a moment`);
    }),
    implement(deleteCluster, (input, context) => changes.delete(input, context)),
    implement(upgradeCluster, (input, context) => changes.upgrade(input, context)),
    implement(addClusterNodes, (input, context) => changes.addNodes(input, context)),
    implement(removeClusterNode, (input, context) => changes.removeNode(input, context)),
    implement(clusterKubeconfig, ({ id, via }, context) => kubeconfigFor(id, via, context)),
    implement(readHostFacts, () => host.facts(K3S_PORTS)),
    implement(readKubeNodes, async ({ id }) => {
      const { network } = demandOwnServer(id);
      const nodes = await withKube(host, listKubeNodes);
      return nodes.map((node) => ({
        kubeName: node.metadata.name,
        isReady: isUp(node, network),
        isCordoned: isCordoned(node),
        version: node.status?.nodeInfo?.kubeletVersion ?? null,
      }));
    }),
    implement(readKubeconfig, async ({ id }) => {
      demandOwnServer(id);
      return host.kubeconfig();
    }),
  ];
  return {
    saved: {
      collect: () => documents.mesh.collection(clustersCollection).all(),
      inTurn() {
        const { self } = components.nodes;
        const record = directory.clusterOf(self);
        // What changes a cluster may have stopped K3s.
        if (record === undefined || runningOn(record.id) !== undefined) return undefined;
        const servers = serversOf(record.id).filter(({ isAlive }) => isAlive);
        const [first] = rendezvousOrder(
          `${record.uid}\0`,
          servers.map((server) => server.record.node),
        );
        return first === self
          ? { id: record.id, uid: record.uid, version: record.version, record }
          : undefined;
      },
      putBack: (records) =>
        documents.mesh.transact((transaction) => {
          for (const each of records) {
            const record = parseInput(clusterRecordSchema, each, "cluster");
            transaction.put(clustersCollection, record.id, record);
          }
        }),
    },
    ownNode: {
      get() {
        const record = own.get();
        return record?.state === "member" ? record : undefined;
      },
      observe: (listener) => documents.own.collection(kubeNodesCollection).observe(() => listener()),
    },
    place() {
      const cluster = directory.clusterOf(components.nodes.self);
      return cluster && { cluster, nodes: directory.nodesOf(cluster).map(({ record }) => record) };
    },
    nodesOf: (cluster) =>
      directory
        .nodesOf(cluster)
        .map(({ record }) => record)
        .filter(({ state }) => state === "member"),
    askServer,
    procedures,
    actions: clusterSteps({ ...components, tellHealth: () => watch.tell() }),
    service: {
      name: "clusters",
      async start() {
        unsubscribe = answerQuestions(components);
        await watch.start();
      },
      async stop() {
        await watch.stop();
        unsubscribe?.();
      },
    },
  };

  async function kubeconfigFor(id: string, via: string | undefined, context: CallContext): Promise<string> {
    const server = reachableUrl(
      serversOf(id).map(({ record }) => record),
      via,
    );
    if (server === undefined) throw noServer(id);
    const text = await askServer(id, (node) => calls.call(readKubeconfig, { node, id }, context));
    return formatKubeconfig(id, { ...parseKubeconfig(text), server });
  }

  /** Has one server after the other asked until one answers. */
  async function askServer<T>(id: string, ask: (node: NodeId) => Promise<T>): Promise<T> {
    for (const { isAlive, record } of serversOf(id)) {
      if (!isAlive) continue;
      try {
        return await ask(record.node);
      } catch (error) {
        const isAway = error instanceof MeshError && AWAY.has(error.code);
        if (!isAway) throw error;
      }
    }
    throw noServer(id);
  }

  /** @throws MeshError NOT_FOUND */
  function serversOf(id: string) {
    return directory
      .nodesOf(directory.get(id))
      .filter(({ record }) => record.role === "server" && record.state === "member");
  }

  /** @throws MeshError FAILED_PRECONDITION when this node is no server of that cluster */
  function demandOwnServer(id: string): ClusterRecord {
    const record = directory.clusterOf(components.nodes.self);
    const own = record && directory.nodesOf(record).find((it) => it.record.node === components.nodes.self);
    if (record?.id === id && own?.record.role === "server") return record;
    throw new MeshError("FAILED_PRECONDITION", `This node is not a server of cluster ${id}`);
  }
}

function noServer(id: string): MeshError {
  return new MeshError("UNAVAILABLE", `No server of cluster ${id} is answering`);
}
