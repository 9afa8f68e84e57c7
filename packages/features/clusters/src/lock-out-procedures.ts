// The handlers that lock other machines out of a cluster, loaded on first use.

import { withKube } from "@pi-controller/kube";
import type { OperationPlan } from "@pi-controller/operations";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import { askServer } from "./ask-server.ts";
import type { ClusterChange, removeUnknownNode, rotateClusterTokens } from "./contract/index.ts";
import { describeKubeFailure } from "./kube/kube-nodes.ts";
import { listUnknownNodes } from "./node-procedures.ts";
import { planUnknownRemoval } from "./plans/remove-nodes.ts";
import { planRotation } from "./plans/rotate-tokens.ts";
import type { ClustersComponents } from "./ports.ts";
import type { ClusterRecord } from "./records.ts";
import { findStrays, type StrayComponents } from "./upkeep/stray-nodes.ts";

type Components = Pick<ClustersComponents, "calls" | "host" | "nodes" | "operations"> & StrayComponents;

export async function rotateTokens(
  components: Components,
  { dryRun, id }: z.infer<typeof rotateClusterTokens.input>,
  context: CallContext,
): Promise<ClusterChange> {
  const { calls, directory } = components;
  const record = directory.get(id);
  const plan = planRotation(record, directory.membersOf(record));
  // Fails before anything has changed if a server or its API is down.
  for (const { record: server } of directory.serversOf(record)) {
    await calls.call(listUnknownNodes, { node: server.node, id }, context);
  }
  return start(components, { record, plan, dryRun }, context);
}

export async function removeUnknown(
  components: Components,
  { dryRun, id, name }: z.infer<typeof removeUnknownNode.input>,
  context: CallContext,
): Promise<ClusterChange> {
  const { calls, directory } = components;
  const record = directory.get(id);
  const { server, unknown } = await askServer(directory, id, async (node) => ({
    server: node,
    unknown: await calls.call(listUnknownNodes, { node, id }, context),
  }));
  if (unknown.includes(name))
    return start(components, { record, plan: planUnknownRemoval(record, name, server), dryRun }, context);
  if (directory.membersOf(record).some(({ kubeName }) => kubeName === name))
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${name} is a node of cluster ${id}: remove it with pictl clusters remove-node`,
    );
  throw new MeshError("NOT_FOUND", `Cluster ${id} has no unknown node called ${name}`);
}

/** Runs on a server. Includes former members that could not be removed yet. */
export async function listUnknown(components: Components, id: string): Promise<string[]> {
  const { directory, host, nodes } = components;
  const cluster = directory.clusterOf(nodes.self);
  const name = nodes.nameOf(nodes.self);
  if (cluster?.id !== id) throw new MeshError("UNAVAILABLE", `${name} is not a server of cluster ${id}`);
  const strays = await withKube(host, (kube) => findStrays(components, kube, cluster)).catch(
    (error: unknown) => {
      throw new MeshError("UNAVAILABLE", `The server ${name} is not ready: ${describeKubeFailure(error)}`, {
        cause: error,
      });
    },
  );
  return strays.map(({ node }) => node.metadata.name);
}

async function start(
  { operations }: Components,
  {
    dryRun,
    plan,
    record,
  }: { readonly record: ClusterRecord; readonly plan: OperationPlan; readonly dryRun: boolean },
  context: CallContext,
): Promise<ClusterChange> {
  const { datastore, id: cluster, version } = record;
  const operation = dryRun ? operations.preview(plan, context) : await operations.start(plan, context);
  return { cluster, version, datastore, nodes: [], volumes: [], canStart: true, operation };
}
