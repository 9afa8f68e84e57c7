import type { Feature } from "@pi-controller/feature";
import { formatKubeconfig, parseKubeconfig, withKube } from "@pi-controller/kube";
import { type CallContext, implement } from "@pi-controller/procedures";
import { backgroundService, rendezvousOrder, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { clustersBackupPart } from "./backup-part.ts";
import { changeProcedures } from "./change-clusters.ts";
import {
  type ClusterView,
  clusterKubeconfig,
  getCluster,
  listClusterNodes,
  listClusters,
} from "./contract/index.ts";
import { Directory } from "./directory.ts";
import { isCordoned, isUp, listKubeNodes } from "./kube/kube-nodes.ts";
import { ClusterMaintenance } from "./maintenance.ts";
import { readHostFacts, readKubeconfig, readKubeNodes } from "./node-procedures.ts";
import { ownKubeNode } from "./own-kube-node.ts";
import type { ClustersComponents, ClustersOptions, ClustersPorts } from "./ports.ts";
import { type ClusterKey, type ClusterRecord, type KubeNodeRecord } from "./records.ts";
import { healthTeller, tellHealthOnJoining } from "./status/kube-node-watch.ts";
import { answerQuestions } from "./steps/answer-questions.ts";
import { clusterSteps } from "./steps/index.ts";
import { K3S_PORTS } from "./survey/find-obstacles.ts";
import { startUpkeep } from "./upkeep/index.ts";
import { reachableUrl } from "./views/api-urls.ts";
import { clusterView } from "./views/cluster-view.ts";
import { seenClusters } from "./views/seen-clusters.ts";

/** What a server that cannot be asked now, or is of an older version, ends with: another one knows the same. */
const AWAY: ReadonlySet<string> = new Set(["UNAVAILABLE", "DEADLINE_EXCEEDED", "UNIMPLEMENTED"]);

export interface Clusters
  extends Required<Pick<Feature, "procedures" | "actions" | "services" | "backupParts">> {
  /** What this node is in its cluster. */
  readonly ownNode: {
    /** @returns undefined until Kubernetes has called it ready for the first time, and when it is in none */
    get(): Pick<KubeNodeRecord, "cluster" | "kubeName" | "role"> | undefined;
    /** Calls back when that may have changed. */
    observe(listener: () => void): Unsubscribe;
  };
  /** Shows a problem of another feature as drift of this node, so that its cluster is `degraded`; undefined clears it. */
  reportProblem(problem: string | undefined): void;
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
  readonly maintenance: ClusterMaintenance;
  /** The cluster that this node has to back up. One server does that for each cluster; all other nodes get undefined. */
  readonly clusterToBackUp: () =>
    | (ClusterKey & { readonly version: string; readonly record: ClusterRecord })
    | undefined;
}

/** Kubernetes clusters of the mesh's nodes. */
export function clustersFeature(
  peer: Omit<ClustersComponents, keyof ClustersPorts>,
  ports: ClustersPorts,
  options: ClustersOptions,
): Clusters {
  const { calls, documents, host, operations } = peer;
  const { self } = peer.nodes;
  const directory = new Directory(peer);
  const see = seenClusters({ ...peer, directory });
  const own = ownKubeNode(peer);
  const parts = { ...peer, ...ports, own };
  let reportedProblem: string | undefined;
  const components = { ...parts, tellHealth: healthTeller(parts, () => reportedProblem) };

  const view = async (record: ClusterRecord, context: CallContext): Promise<ClusterView> => {
    const operation = runningOn(record.id);
    const nodes = directory.nodesOf(record);
    return clusterView({ record, nodes, seen: await see(record, operation, context), operation });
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
    ...changeProcedures({ ...components, ...options, directory, view }),
    implement(clusterKubeconfig, async ({ id, via }, context) => {
      const servers = directory.serversOf(directory.get(id)).map(({ record }) => record);
      const server = reachableUrl(servers, via);
      if (server === undefined) throw noServer(id);
      const text = await askServer(id, (node) => calls.call(readKubeconfig, { node, id }, context));
      return formatKubeconfig(id, { ...parseKubeconfig(text), server });
    }),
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
    backupParts: [clustersBackupPart(documents.mesh)],
    clusterToBackUp() {
      const record = directory.clusterOf(self);
      // What changes a cluster may have stopped K3s.
      if (record === undefined || runningOn(record.id) !== undefined) return undefined;
      const alive = directory.serversOf(record).filter(({ isAlive }) => isAlive);
      const servers = alive.map((server) => server.record.node);
      const { id, uid, version } = record;
      const [first] = rendezvousOrder(`${uid}\0`, servers);
      return first === self ? { id, uid, version, record } : undefined;
    },
    ownNode: {
      get() {
        const record = own.get();
        return record?.state === "member" ? record : undefined;
      },
      observe: (listener) => own.observe(listener),
    },
    reportProblem(problem) {
      if (problem === reportedProblem) return;
      reportedProblem = problem;
      void components.tellHealth();
    },
    place() {
      const cluster = directory.clusterOf(self);
      return cluster && { cluster, nodes: directory.nodesOf(cluster).map(({ record }) => record) };
    },
    nodesOf: (cluster) =>
      directory
        .nodesOf(cluster)
        .map(({ record }) => record)
        .filter(({ state }) => state === "member"),
    askServer,
    maintenance: new ClusterMaintenance({ ...peer, directory }),
    procedures,
    actions: clusterSteps(components),
    services: [
      backgroundService("clusters", (subscriptions) =>
        subscriptions.add(
          ...answerQuestions(components),
          tellHealthOnJoining(components),
          ...startUpkeep({ ...components, directory }, (id) => runningOn(id) !== undefined),
        ),
      ),
    ],
  };

  /** Has one server after the other asked until one answers. */
  async function askServer<T>(id: string, ask: (node: NodeId) => Promise<T>): Promise<T> {
    for (const { isAlive, record } of directory.serversOf(directory.get(id))) {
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

  /** @throws MeshError FAILED_PRECONDITION when this node is no server of that cluster */
  function demandOwnServer(id: string): ClusterRecord {
    const record = directory.clusterOf(self);
    const node = record && directory.nodesOf(record).find((it) => it.record.node === self);
    if (record?.id === id && node?.record.role === "server") return record;
    throw new MeshError("FAILED_PRECONDITION", `This node is not a server of cluster ${id}`);
  }
}

function noServer(id: string): MeshError {
  return new MeshError("UNAVAILABLE", `No server of cluster ${id} is answering`);
}
