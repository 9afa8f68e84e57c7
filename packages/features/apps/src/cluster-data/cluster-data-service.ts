import {
  answerRequest,
  askPeer,
  type IncomingRequest,
  type PeerInput,
  type PeerOutput,
} from "@pi-controller/mesh";
import type { Service } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { KEEPER_REQUEST, keeperClient } from "../backup/keeper-client.ts";
import { openSharedMethod } from "../backup/methods.ts";
import { meshTargetFor } from "../backup/place.ts";
import type { AppsComponents } from "../components.ts";
import { volumeNameSchema } from "../contract/index.ts";
import type { KeeperService } from "../node/keeper-service.ts";
import { Tasks } from "../node/tasks.ts";
import { ClusterBackups } from "./cluster-backups.ts";
import type { DataBackups } from "./port.ts";
import { storedBackups } from "./stored-backups.ts";

type OpenRequest = PeerInput<typeof openSharedMethod>;

export interface ClusterDataService extends Service {
  readonly backups: DataBackups;
  /** Answers `openSharedMethod`. */
  answer(request: IncomingRequest): Promise<Uint8Array>;
}

/** This node's part in the backups of apps in clusters, as their source and as their keeper. */
export function clusterDataService(components: AppsComponents, keeper: KeeperService): ClusterDataService {
  const { network, newId, nodes, ports } = components;
  const tasks = new Tasks(components);
  const grantFor = async ({ app, volume }: OpenRequest, from: NodeId) => {
    if (volume === undefined) return ports.clusters.backupGrantFor(app, from);
    const isOwn =
      volumeNameSchema.safeParse(app).success && ports.clusters.clusterOf(from) === volume.cluster;
    return isOwn ? { keeper: null, target: null } : undefined;
  };
  const openHere = async (
    request: OpenRequest,
    from: NodeId,
  ): Promise<PeerOutput<typeof openSharedMethod>> => {
    const grant = await grantFor(request, from);
    if (grant === undefined)
      throw new MeshError("PERMISSION_DENIED", "The cluster does not let that node store backups here");
    const target = grant.keeper === null ? (meshTargetFor(components, [from])?.id ?? null) : grant.target;
    return keeper.use().openShared({ ...request, target, writer: from }, newId());
  };
  const backups = new ClusterBackups({
    ...components,
    transfers: keeper.transfers,
    meshTarget: () => meshTargetFor(components, [nodes.self]),
    standbyFor: (target, node) => components.ports.backups.standbyFor(target, node),
    substitutes: () => ports.backups.substitutes(),
    keeper: { lend: (id) => keeper.use().lend(id), adopt: (...request) => keeper.use().adopt(...request) },
    keepers: {
      ...keeperClient(network, async () => keeper.use()),
      openShared(node, app, volume) {
        const request = { app, ...(volume && { volume }) };
        return node === nodes.self
          ? openHere(request, node)
          : askPeer(network, node, openSharedMethod, request, KEEPER_REQUEST);
      },
    },
    backupsOf: (name) => storedBackups(components, name),
    runTask: (task, signal) => tasks.run(task, { signal }),
  });
  return {
    name: "backups of apps in clusters",
    backups,
    answer: ({ from, payload }) =>
      answerRequest(openSharedMethod, payload, (request) => openHere(request, from)),
    start: async () => undefined,
    stop: async () => tasks.stop(),
  };
}
