// The handlers that adopt and detach clusters, loaded on first use.
import { type KubeClient, KubeError, withKube } from "@pi-controller/kube";
import type { OperationPlan } from "@pi-controller/operations";
import type { CallContext } from "@pi-controller/procedures";
import { fieldError, MeshError, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import type {
  AdoptableCluster,
  adoptCluster,
  ClusterChange,
  detachCluster,
  PlannedNode,
  removeClusterNode,
} from "../contract/index.ts";
import { type ClusterRecord, savedBindingsCollection } from "../records.ts";
import { signRemovalNotice } from "../removal-notices.ts";
import type { AdoptionComponents } from "./components.ts";
import { chooseCluster, findForeignNodes } from "./find-clusters.ts";
import { listClaimingPodsOn, listClusterUse, surveyCluster } from "./kube-survey.ts";
import {
  type ClusterUse,
  type ForeignCluster,
  readClaimingPods,
  readClusterUse,
  surveyForeignCluster,
} from "./node-procedures.ts";
import { planAdoption } from "./plan-adoption.ts";
import { planDetachment } from "./plan-detachment.ts";
import { planAdoptedRemoval } from "./plan-removal.ts";

export async function listAdoptable(
  components: AdoptionComponents,
  context: CallContext,
): Promise<{ items: AdoptableCluster[] }> {
  const { clusters } = await findForeignNodes(components, context);
  const items = Array.from(clusters, ([authority, nodes]) => ({
    authority,
    cluster: components.directory.all().find(({ adopted }) => adopted?.authority === authority)?.id ?? null,
    nodes: nodes.map(({ k3s, name, node }) => ({ node, name, role: k3s.role })),
  }));
  return { items };
}

/** @throws MeshError ALREADY_EXISTS; NOT_FOUND; INVALID_ARGUMENT naming `from`; FAILED_PRECONDITION; UNAVAILABLE */
export async function adopt(
  components: AdoptionComponents,
  { description, dryRun, from, id }: z.output<typeof adoptCluster.input>,
  context: CallContext,
): Promise<ClusterChange> {
  const { calls, clock, directory, documents, newId } = components;
  const existing = directory.find(id);
  if (existing !== undefined && existing.adopted === undefined) {
    throw new MeshError("ALREADY_EXISTS", `The name ${id} is already taken`);
  }
  const found = await findForeignNodes(components, context);
  const { authority, nodes } = chooseCluster(found, { existing, from, clusters: directory.all() });
  const members = existing === undefined ? [] : directory.nodesOf(existing);
  const servers = [
    ...members
      .filter(({ isAlive, record }) => isAlive && record.role === "server")
      .map(({ record }) => record),
    ...nodes.filter(({ k3s }) => k3s.role === "server" && k3s.kubeName !== null),
  ].map(({ node }) => node);
  if (servers.length === 0) {
    const message = `No server of the cluster of ${nodes[0]?.name} is in the mesh and up: install Pi-Controller on a server that also runs pods, or start it`;
    throw new MeshError("FAILED_PRECONDITION", message);
  }
  const { answer: cluster, node: server } = await askAny(servers, (node) =>
    calls.call(surveyForeignCluster, { node }, context),
  );
  const createdAt = new Date(clock.now()).toISOString();
  const saved = documents.mesh.collection(savedBindingsCollection).get(cluster.identity);
  const planned = planAdoption({
    identity: { id, uid: newId(), description, createdAt, createdBy: context.requester.userName },
    existing,
    authority,
    nodes,
    members: members.map(({ record }) => record),
    cluster,
    restoringServer: saved && server,
    unasked: found.unasked,
  });
  return carryOut(components, planned, dryRun, context);
}

/** @throws MeshError NOT_FOUND; FAILED_PRECONDITION for a cluster that the mesh has created */
export async function detach(
  components: AdoptionComponents,
  { deleteObjects, dryRun, id }: z.output<typeof detachCluster.input>,
  context: CallContext,
): Promise<ClusterChange> {
  const { calls, directory, nodes } = components;
  const record = directory.get(id);
  if (record.adopted === undefined) {
    const message = `Cluster ${id} was created by Pi-Controller, not adopted: to remove it, run pictl clusters delete ${id}`;
    throw new MeshError("FAILED_PRECONDITION", message);
  }
  const members = directory.membersOf(record);
  const servers = members.filter(({ isAlive, role }) => isAlive && role === "server").map(({ node }) => node);
  // A cluster that is gone for good must be detachable too.
  const asked = await askAny(servers, (node) => calls.call(readClusterUse, { node, id }, context)).catch(
    (error: unknown) => {
      if (error instanceof MeshError && error.code === "UNAVAILABLE") return undefined;
      throw error;
    },
  );
  const server = asked && { node: asked.node, use: asked.answer };
  const plan = planDetachment({ record, members, server, self: nodes.self, deleteObjects });
  return carryOut(components, { record, plan, nodes: [] }, dryRun, context);
}

/** Lets go of one node. @throws MeshError NOT_FOUND; INVALID_ARGUMENT naming `deleteVolumes`; FAILED_PRECONDITION; UNAVAILABLE */
export async function removeNode(
  components: AdoptionComponents,
  { deleteVolumes, dryRun, id, node }: z.output<typeof removeClusterNode.input>,
  context: CallContext,
): Promise<ClusterChange> {
  const { calls, directory } = components;
  if (deleteVolumes === true) {
    const message = "must be left out, because Pi-Controller does not change the K3s of an adopted cluster";
    throw fieldError("Invalid request: deleteVolumes", "deleteVolumes", message);
  }
  const record = directory.get(id);
  const members = directory.membersOf(record);
  const leaving = directory.memberOf(record, node);
  const { isAlive, kubeName } = leaving;
  // Even those whose API is down, so that a check which gets no answer refuses the removal.
  const servers = members
    .filter((member) => member.isAlive && member.role === "server" && member.node !== node)
    .map((member) => member.node);
  const asked =
    isAlive && servers.length > 0
      ? await askAny(servers, (server) =>
          calls.call(readClaimingPods, { node: server, id, kubeName }, context),
        )
      : undefined;
  const notice = isAlive || dryRun ? undefined : await signRemovalNotice(directory.recordOf(node), context);
  const cluster = { id, uid: record.uid };
  const removal = planAdoptedRemoval({ cluster, members, leaving, pods: asked?.answer ?? [], notice });
  const pins = await components.impactRemarks(
    { cluster: id, change: "detach", kubeNames: [kubeName] },
    context,
  );
  const plan = { ...removal, remarks: [...removal.remarks, ...pins] };
  return carryOut(components, { record, plan, nodes: [] }, dryRun, context);
}

/** Runs on a server that may not be adopted yet. */
export function surveyOwnCluster(components: AdoptionComponents): Promise<ForeignCluster> {
  return withOwnApi(components, () => components.host.foreignKubeconfig(), surveyCluster);
}

/** Runs on a server. */
export function readOwnUse(components: AdoptionComponents, id: string): Promise<ClusterUse> {
  return asServerOf(components, id, listClusterUse);
}

/** Runs on a server. */
export function readPodsOn(components: AdoptionComponents, id: string, kubeName: string): Promise<string[]> {
  return asServerOf(components, id, (kube) => listClaimingPodsOn(kube, kubeName));
}

function asServerOf<T>(
  components: AdoptionComponents,
  id: string,
  work: (kube: KubeClient) => Promise<T>,
): Promise<T> {
  const { directory, host, nodes } = components;
  if (directory.clusterOf(nodes.self)?.id !== id) {
    throw new MeshError("UNAVAILABLE", `This node is not a server of cluster ${id}`);
  }
  return withOwnApi(components, () => host.kubeconfig(), work);
}

function withOwnApi<T>(
  { nodes }: AdoptionComponents,
  kubeconfig: () => Promise<string>,
  work: (kube: KubeClient) => Promise<T>,
): Promise<T> {
  return withKube({ kubeconfig }, work).catch((error: unknown) => {
    if (!(error instanceof KubeError || error instanceof MeshError)) throw error;
    const message = `The server ${nodes.nameOf(nodes.self)} is not ready: ${error.message}`;
    // A server that refuses a request, as while it is busy, must not pass for one that is gone.
    const hasRefused = error instanceof KubeError && error.status >= 400 && error.status < 500;
    throw new MeshError(hasRefused ? "ABORTED" : "UNAVAILABLE", message, { cause: error });
  });
}

/** Asks one server after another. @throws MeshError UNAVAILABLE, as the last one did; any other error of `ask` */
async function askAny<T>(
  [node, ...others]: readonly NodeId[],
  ask: (node: NodeId) => Promise<T>,
): Promise<{ readonly node: NodeId; readonly answer: T }> {
  if (node === undefined) throw new MeshError("UNAVAILABLE", "No server of the cluster is up");
  try {
    return { node, answer: await ask(node) };
  } catch (error) {
    if (others.length > 0 && error instanceof MeshError && error.code === "UNAVAILABLE")
      return askAny(others, ask);
    throw error;
  }
}

interface Planned {
  readonly record: ClusterRecord;
  readonly nodes: readonly PlannedNode[];
  readonly plan: OperationPlan;
}

async function carryOut(
  { operations }: AdoptionComponents,
  { nodes, plan, record }: Planned,
  dryRun: boolean,
  context: CallContext,
): Promise<ClusterChange> {
  const problems = nodes.flatMap(({ findings, name }) =>
    findings
      .filter(({ kind }) => kind === "problem")
      .map(({ advice, message }) => `${name}: ${message}. ${advice}`),
  );
  const canStart = problems.length === 0;
  if (!dryRun && !canStart) throw new MeshError("FAILED_PRECONDITION", problems.join("\n"));
  const operation = dryRun ? operations.preview(plan, context) : await operations.start(plan, context);
  const { id: cluster, version } = record;
  return {
    cluster,
    version,
    datastore: record.datastore,
    nodes: [...nodes],
    volumes: [],
    canStart,
    operation,
  };
}
