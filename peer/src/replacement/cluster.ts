import {
  addClusterNodes,
  clusterRoleSchema,
  KEYS_THAT_STAY,
  rotateClusterTokens,
} from "@pi-controller/clusters/contract";
import type { Handover, HandoverRequest, Task } from "@pi-controller/nodes";
import { MeshError, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { HandoverComponents } from "./components.ts";

const placeSchema = z.object({
  cluster: z.object({ id: z.string(), uid: z.string() }),
  role: clusterRoleSchema,
  kubeName: z.string(),
  interface: z.string().optional(),
  /** Includes the old node, if it was one. */
  servers: z.array(nodeIdSchema),
});
type Place = z.infer<typeof placeSchema>;
type Components = Pick<HandoverComponents, "calls" | "clusters" | "nodes">;

/** Gives the new node the old one's role. The cluster's operations first take the revoked node out of etcd and Kubernetes. */
export function clusterHandover(components: Components): Handover<Place> {
  const { calls, clusters, nodes } = components;
  return {
    name: "cluster",
    schema: placeSchema,
    // A server that joins after a failed rotation may get a token that no longer opens the data.
    isOrdered: true,
    save(node) {
      const record = clusters.recordOf(node);
      return record && placeSchema.parse({ ...record, servers: serversOf(components, record.cluster.id) });
    },
    async tasks(request, place) {
      if (place === undefined || clusters.find(place.cluster.id) === undefined) return [];
      const { call, newNode, oldName, oldNode, stolen } = request;
      const { id } = place.cluster;
      const noServer = serversOf(components, id).some((node) => node !== oldNode)
        ? undefined
        : `${id} has no server without ${oldName}. Restore it from its backup with pictl clusters restore ${id}, or delete it`;
      const tasks: Task[] = [];
      if (stolen && place.role === "server") {
        const run = async (): Promise<string> =>
          (await calls.call(rotateClusterTokens, { id }, call)).operation.id;
        tasks.push({
          key: "tokens",
          title: `Replace the tokens of cluster ${id}`,
          subject: id,
          problem: noServer,
          run,
        });
      }
      if (roleIn(components, id, newNode) !== undefined)
        return noServer === undefined ? tasks : [...tasks, restoreTask(id, noServer)];
      const joining = { node: newNode, role: place.role, interface: place.interface };
      tasks.push({
        key: "join",
        title: `Join cluster ${id} as ${place.role === "server" ? "a server" : "an agent"}`,
        subject: id,
        problem: noServer ?? (await obstacleToJoining(components, request, place)),
        run: async () => (await calls.call(addClusterNodes, { id, nodes: [joining] }, call)).operation.id,
      });
      return tasks;
    },
    remarks({ newNode, oldName, oldNode, stolen }, place) {
      if (place === undefined) return [];
      const { cluster, role, servers } = place;
      const alive = servers.filter((node) => node !== oldNode && nodes.isAlive(node)).length;
      const hasLostMajority = alive > 0 && alive <= servers.length / 2;
      const staysAgent =
        role === "server" && alive > 0 && roleIn(components, cluster.id, newNode) === "agent";
      return [
        `Kubernetes volumes that were stored only on ${oldName} are lost. Restore their apps from their backups.`,
        ...(hasLostMajority
          ? [
              `Cluster ${cluster.id} has lost its majority. No node can join until you have run pictl clusters recover ${cluster.id}.`,
            ]
          : []),
        ...(staysAgent
          ? [`The new node stays an agent of cluster ${cluster.id}, which will have one server fewer.`]
          : []),
        ...(stolen && role === "server" ? KEYS_THAT_STAY : []),
      ];
    },
  };
}

/** Keeps the replacement open. Only the user can restore a cluster, because that needs the emergency kit. */
function restoreTask(id: string, problem: string): Task {
  const run = (): Promise<never> => Promise.reject(new MeshError("FAILED_PRECONDITION", problem));
  return { key: "restore", title: `Restore cluster ${id}`, subject: id, problem, run };
}

function roleIn({ clusters }: Components, id: string, node: string): Place["role"] | undefined {
  return clusters.find(id)?.nodes.find((member) => member.node === node)?.role;
}

function serversOf({ clusters }: Components, id: string): string[] {
  return (clusters.find(id)?.nodes ?? []).filter(({ role }) => role === "server").map(({ node }) => node);
}

async function obstacleToJoining(
  { calls, nodes }: Components,
  { call, keepName, newNode, oldName, oldNode, stolen }: HandoverRequest,
  place: Place,
): Promise<string | undefined> {
  const isPlan = nodes.all().includes(oldNode);
  const name = isPlan && !keepName ? oldName : nodes.nameOf(newNode);
  if (stolen && name === place.kubeName)
    return `The stolen card's certificate stays valid for the name ${name} in Kubernetes: give the new node another name`;
  if (!isPlan) return undefined;
  try {
    // As an agent, because no server can be added while the old one still counts.
    const trial = [{ node: newNode, role: "agent" as const, interface: place.interface }];
    const change = await calls.call(
      addClusterNodes,
      { id: place.cluster.id, nodes: trial, dryRun: true },
      call,
    );
    const finding = change.nodes.flatMap(({ findings }) => findings).find(({ kind }) => kind === "problem");
    return finding && [finding.message, finding.advice].filter(Boolean).join(". ");
  } catch (error) {
    if (error instanceof MeshError) return error.message;
    throw error;
  }
}
