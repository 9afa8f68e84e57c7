import { KubeError, withKube } from "@pi-controller/kube";
import { type CallContext, type Implementation, implement } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import { adoptionProcedures, refusingAdopted } from "./adoption/procedures.ts";
import type { ClusterDirectory } from "./cluster-directory.ts";
import {
  addClusterNodes,
  type ClusterView,
  clusterKubeconfig,
  createCluster,
  deleteCluster,
  drainClusterNode,
  getCluster,
  listClusterNodes,
  listClusters,
  recoverCluster,
  removeClusterNode,
  removeUnknownNode,
  restoreCluster,
  rotateClusterTokens,
  setClusterTemplate,
  updateCluster,
  upgradeCluster,
} from "./contract/index.ts";
import { cordonProcedures } from "./cordon-procedures.ts";
import { isCordoned, isUp, listKubeNodes } from "./kube/kube-nodes.ts";
import type { ServerAccess } from "./kube/server-access.ts";
import {
  findBlockedPorts,
  listUnknownNodes,
  readHostFacts,
  readKubeconfig,
  readKubeNodes,
  readLonghornFacts,
  readServerCondition,
  readVolumes,
} from "./node-procedures.ts";
import type { ClustersComponents, ClustersOptions } from "./ports.ts";
import type { ClusterRecord } from "./records.ts";
import type { RemovalNotices } from "./removal-notices.ts";
import { runningOperation } from "./running-operation.ts";
import type { NodeComponents } from "./steps/run-k3s.ts";
import { seenClusters } from "./views/seen-clusters.ts";

export interface ClusterProceduresComponents extends ClustersComponents, Pick<NodeComponents, "templates"> {
  readonly access: ServerAccess;
  readonly directory: ClusterDirectory;
  readonly notices: RemovalNotices;
}

const lockOut = () => import("./lock-out-procedures.ts");
const changes = () => import("./change-clusters.ts");
const recovery = () => import("./recovery/recover-cluster.ts");

export function clusterProcedures(
  components: ClusterProceduresComponents,
  options: ClustersOptions,
): readonly Implementation[] {
  const { directory, operations } = components;
  const see = seenClusters(components);
  const view = async (
    record: ClusterRecord,
    context: CallContext,
    maxAgeMs?: number,
  ): Promise<ClusterView> => {
    const operation = runningOperation(operations, record.id);
    const nodes = directory.nodesOf(record);
    const seen = await see(record, operation, context, maxAgeMs);
    const viewed = { record, nodes, seen, operation, machines: components.roster.all() };
    if (record.adopted !== undefined) return (await import("./adoption/adopted-view.ts")).adoptedView(viewed);
    return (await import("./views/cluster-view.ts")).clusterView(viewed);
  };
  const changing = { ...components, ...options, view };
  const general = [
    implement(listClusters, async (_, context) => ({
      items: await Promise.all(directory.all().map((record) => view(record, context))),
    })),
    implement(getCluster, ({ id }, context) => view(directory.get(id), context)),
    implement(listClusterNodes, async ({ id }, context) => ({
      items: (await view(directory.get(id), context)).nodes,
    })),
    implement(createCluster, async (input, call) => (await changes()).create(changing, input, call)),
    implement(restoreCluster, async (input, call) => (await changes()).restore(changing, input, call)),
    implement(recoverCluster, async (input, call) => (await recovery()).recover(components, input, call)),
    implement(updateCluster, async (input, call) => (await changes()).update(changing, input, call)),
    implement(deleteCluster, async (input, call) => (await changes()).remove(changing, input, call)),
    implement(upgradeCluster, async (input, call) => (await changes()).upgrade(changing, input, call)),
    implement(setClusterTemplate, async (input, call) =>
      (await changes()).setTemplate(changing, input, call),
    ),
    implement(addClusterNodes, async (input, call) => (await changes()).addNodes(changing, input, call)),
    implement(removeClusterNode, async (input, call) => {
      const isAdopted = directory.find(input.id)?.adopted !== undefined;
      return (await (isAdopted ? import("./adoption/handlers.ts") : changes())).removeNode(
        changing,
        input,
        call,
      );
    }),
    implement(drainClusterNode, async (input, call) => (await changes()).drainNode(changing, input, call)),
    implement(rotateClusterTokens, async (input, call) =>
      (await lockOut()).rotateTokens(components, input, call),
    ),
    implement(removeUnknownNode, async (input, call) =>
      (await lockOut()).removeUnknown(components, input, call),
    ),
    implement(listUnknownNodes, async ({ id }) => (await lockOut()).listUnknown(components, id)),
    ...cordonProcedures({ ...components, freshView: (record, context) => view(record, context, 0) }),
    implement(clusterKubeconfig, async (input, call) =>
      (await import("./access/user-kubeconfig.ts")).userKubeconfig(components, input, call),
    ),
  ];
  return [
    ...refusingAdopted(directory, general),
    ...adoptionProcedures(components),
    ...ownNodeProcedures(components),
  ];
}

/** The internal procedures through which other peers read from this node's machine. */
function ownNodeProcedures(components: ClusterProceduresComponents): readonly Implementation[] {
  const { directory, host } = components;
  const { self } = components.nodes;
  /** @throws MeshError FAILED_PRECONDITION if this node is not a server of that cluster */
  const requireOwnServer = (id: string): ClusterRecord => {
    const record = directory.clusterOf(self);
    const node = record && directory.nodesOf(record).find((each) => each.record.node === self);
    if (record?.id === id && node?.record.role === "server") return record;
    throw new MeshError("FAILED_PRECONDITION", `This node is not a server of cluster ${id}`);
  };
  return [
    implement(readHostFacts, async () => host.facts((await import("./survey/find-obstacles.ts")).K3S_PORTS)),
    implement(findBlockedPorts, async ({ targets }) =>
      (await import("./survey/firewalls.ts")).blockedPorts(components, targets),
    ),
    implement(readLonghornFacts, () => host.longhornFacts()),
    implement(readServerCondition, async ({ id }) =>
      (await recovery()).ownCondition(components, requireOwnServer(id)),
    ),
    implement(readVolumes, async () => [...(await host.k3sVolumes())]),
    implement(readKubeNodes, async ({ id }) => {
      const { network } = requireOwnServer(id);
      const nodes = await withKube(host, listKubeNodes).catch((error: unknown) => {
        // K3s may still be starting. The caller then asks another server.
        throw error instanceof KubeError
          ? new MeshError("UNAVAILABLE", error.message, { cause: error })
          : error;
      });
      return nodes.map((node) => ({
        kubeName: node.metadata.name,
        isReady: isUp(node, network),
        isCordoned: isCordoned(node),
        version: node.status?.nodeInfo?.kubeletVersion ?? null,
      }));
    }),
    implement(readKubeconfig, async ({ id }) => {
      requireOwnServer(id);
      return host.kubeconfig();
    }),
  ];
}
