// The server's side of giving a refused agent a new token.
import { defineCollection } from "@pi-controller/document";
import { withKube } from "@pi-controller/kube";
import { NO_INPUT, type PeerOutput, peerMethod, serveMethod } from "@pi-controller/mesh";
import type { Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId, nodeIdSchema, nodeNameSchema } from "@pi-controller/schema";
import * as z from "zod";
import { findKubeNode, isReady, listKubeNodes } from "../kube/kube-nodes.ts";
import { type ClusterKey, clusterKeySchema } from "../records.ts";
import { agentTokens } from "../steps/answer-questions.ts";
import { NODE_LABEL } from "../survey/node-labels.ts";
import type { UpkeepComponents } from "./components.ts";

export const agentTokenMethod = peerMethod({
  name: "clusters.agent-token",
  input: NO_INPUT,
  /** The token is a secret. */
  output: z.object({ url: z.url(), token: z.string().max(512) }),
});
export type AgentToken = PeerOutput<typeof agentTokenMethod>;

/**
 * Agents that this server has seen in Kubernetes: key `kube-agents/<id>` of its own document. Any node can claim to be a member,
 * and `kubectl delete node` deletes the only other proof.
 */
export const admittedAgentsCollection = defineCollection({
  name: "kube-agents",
  backup: { omitted: "derived" },
  schema: z.object({ node: nodeIdSchema, cluster: clusterKeySchema, kubeName: nodeNameSchema }),
});

/** On a server: records new agents, and forgets those that have left. Asks Kubernetes only when there is a new one. */
export async function recordAgents(components: UpkeepComponents, { id, uid }: ClusterKey): Promise<void> {
  const admitted = components.documents.own.collection(admittedAgentsCollection);
  const agents = agentsOf(components, { id, uid });
  for (const { cluster, kubeName, node } of admitted.all()) {
    const stays = cluster.uid === uid && agents.some((it) => it.node === node && it.kubeName === kubeName);
    if (!stays) await admitted.delete(node);
  }
  const added = agents.filter(({ node }) => admitted.get(node) === undefined);
  if (added.length === 0) return;
  const kubeNodes = await withKube(components.host, listKubeNodes);
  for (const { kubeName, node } of added) {
    const known = kubeNodes.find(({ metadata }) => metadata.name === kubeName);
    if (known?.metadata.labels?.[NODE_LABEL] !== node) continue;
    await admitted.put(node, { node, cluster: { id, uid }, kubeName });
  }
}

function agentsOf({ directory }: UpkeepComponents, cluster: ClusterKey) {
  return directory
    .nodesOf(cluster)
    .map(({ record }) => record)
    .filter(({ role, state }) => role === "agent" && state === "member");
}

/** Answers agents that ask for a new token: only admitted ones, and only while Kubernetes does not report them as ready. */
export function serveAgentTokens(components: UpkeepComponents): Unsubscribe {
  const { documents, host, network, own } = components;
  const tokenFor = agentTokens(components);
  return serveMethod(network, agentTokenMethod, (_input, { from }) => answer(from));

  async function answer(from: NodeId): Promise<AgentToken> {
    const agent = documents.own.collection(admittedAgentsCollection).get(from);
    const server = agent && own.get(agent.cluster);
    if (
      agent === undefined ||
      server?.role !== "server" ||
      !agentsOf(components, agent.cluster).some(({ node }) => node === from)
    ) {
      throw new MeshError(
        "PERMISSION_DENIED",
        "This node is not a server, or the caller is not an agent of its cluster",
      );
    }
    const known = await withKube(host, (kube) => findKubeNode(kube, agent.kubeName));
    if (known !== undefined && (isReady(known) || known.metadata.labels?.[NODE_LABEL] !== from)) {
      throw new MeshError("ALREADY_EXISTS", `The cluster already has a node called ${agent.kubeName}`);
    }
    return { url: `https://${server.address}:6443`, token: await tokenFor(agent.cluster) };
  }
}
