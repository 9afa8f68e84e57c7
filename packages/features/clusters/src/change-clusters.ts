// The handlers that change clusters, loaded on first use. Each plans an operation from the machines' current state, and starts it.
import type { OperationPlan } from "@pi-controller/operations";
import { type CallContext, demand } from "@pi-controller/procedures";
import { fieldError, MeshError, mainSiteOf, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import { chooseVirtualAddress, OFFER_AT_CREATION, remarksOnFailover } from "./access/virtual-address.ts";
import type { ClusterDirectory } from "./cluster-directory.ts";
import {
  type addClusterNodes,
  type ClusterChange,
  type ClusterNodeRequest,
  type ClusterView,
  type createCluster,
  type deleteCluster,
  type drainClusterNode,
  type PlannedNode,
  type PlannedVolume,
  type ReleaseArchitecture,
  releaseArchitectures,
  type removeClusterNode,
  type restoreCluster,
  type setClusterTemplate,
  type updateCluster,
  type upgradeCluster,
} from "./contract/index.ts";
import { readHostFacts } from "./node-procedures.ts";
import { planAddition } from "./plans/add-nodes.ts";
import { planCreation, planRestore } from "./plans/create-cluster.ts";
import { planDrain } from "./plans/drain-node.ts";
import type { ClusterMember } from "./plans/members.ts";
import { planDeletion, planRemoval } from "./plans/remove-nodes.ts";
import { planUpgrade } from "./plans/upgrade-cluster.ts";
import { remarksOnVolumes } from "./plans/volume-remarks.ts";
import type { ClusterImpact, ClustersComponents, ClustersOptions } from "./ports.ts";
import {
  adoptedClusterSchema,
  adoptedClustersCollection,
  type ClusterRecord,
  clusterRecordSchema,
  clustersCollection,
} from "./records.ts";
import { signRemovalNotice } from "./removal-notices.ts";
import { chooseRanges, remarksOnRanges } from "./survey/address-ranges.ts";
import { type Candidate, type ChosenRole, chooseRoles } from "./survey/choose-roles.ts";
import { CLOCK_TOLERANCE_MS, needsRestart } from "./survey/find-obstacles.ts";
import { findVolumes } from "./survey/find-volumes.ts";
import { type Joining, withBlockedPorts } from "./survey/firewalls.ts";
import { checkNewClusterVersion, remarksOnVersion } from "./survey/k3s-version.ts";
import { medianTime, planNodes } from "./survey/plan-nodes.ts";
import { rolloutFindings, withTemplateFindings } from "./survey/template-needs.ts";
import {
  checkTemplateForJoining,
  type PlanningComponents,
  planTemplateChange,
  templateForCreation,
  templateForRestore,
} from "./templates/plan-template.ts";

type InputOf<Definition extends { readonly input: z.ZodType }> = z.infer<Definition["input"]>;

interface ChangeComponents
  extends ClustersComponents,
    ClustersOptions,
    Pick<PlanningComponents, "templates"> {
  readonly directory: ClusterDirectory;
  readonly view: (record: ClusterRecord, context: CallContext) => Promise<ClusterView>;
}

interface Planned {
  readonly record: ClusterRecord;
  readonly nodes: readonly PlannedNode[];
  readonly plan: OperationPlan;
  /** The volumes on the nodes from which the plan removes K3s. */
  readonly volumes?: readonly PlannedVolume[];
  readonly impact?: Omit<ClusterImpact, "cluster"> | undefined;
}

interface Surveyed {
  readonly candidates: readonly Candidate[];
  readonly architectures: ReadonlySet<ReleaseArchitecture>;
  readonly nowMs: number;
  /** Nodes whose clocks are right. */
  readonly timeFrom: readonly NodeId[];
  /** Nodes with K3s left over from an earlier cluster, which is removed first. */
  readonly withLeftovers: readonly NodeId[];
}

export async function create(
  components: ChangeComponents,
  input: InputOf<typeof createCluster>,
  context: CallContext,
): Promise<ClusterChange> {
  const { clock, directory, newId, releases } = components;
  const { dryRun, nodes: requests, template: _, version: wanted, virtualAddress: address, ...asked } = input;
  const leftOver = directory.find(asked.id);
  if (leftOver !== undefined && !directory.isLeftOver(leftOver)) {
    throw new MeshError("ALREADY_EXISTS", `The name ${asked.id} is already taken`);
  }
  const virtualAddress =
    address === undefined ? undefined : await chooseVirtualAddress(components, { address, dryRun }, context);
  const survey = await surveyMachines(components, requests, context);
  const version = wanted ?? (await releases.newest([...survey.architectures]));
  checkNewClusterVersion(version);
  if (wanted !== undefined) await releases.check(wanted, [...survey.architectures]);
  const { roles, datastore } = chooseRoles(survey.candidates);
  if (![...roles.values()].some(({ role }) => role === "server")) {
    throw invalidNodes("must include a server, or a node without a role");
  }
  const ranges = chooseRanges(
    asked.network,
    survey.candidates.map(({ facts }) => facts),
  );
  const { flannelBackend, template } = await templateForCreation(components, input, context);
  const record: ClusterRecord = {
    ...asked,
    ...(template && { template }),
    network: { ...asked.network, ...ranges, flannelBackend },
    uid: newId(),
    version,
    datastore,
    createdAt: new Date(clock.now()).toISOString(),
    createdBy: context.requester.userName,
  };
  const planned = planNodes(survey.candidates, roles, { ...survey, ...record, use: "create" });
  const creation = planCreation({ ...survey, record, leftOver, nodes: planned, virtualAddress });
  const plan = withRemarks(creation, [
    ...remarksOnVersion(version),
    ...remarksOnRanges(asked.network, ranges),
    ...(virtualAddress === undefined ? remarksOnFailover(components, planned, [], OFFER_AT_CREATION) : []),
  ]);
  const volumes = await volumesOn(components, survey.withLeftovers, { id: record.id }, context);
  const nodes = await checkJoining(components, record, { ...survey, planned }, context);
  return carryOut(components, { record, nodes, plan, volumes }, dryRun, context);
}

/** Creates the cluster again from a backup, replacing whatever is left of it. */
export async function restore(
  components: ChangeComponents,
  { backup, dryRun, id, kitKey, nodes: requests }: InputOf<typeof restoreCluster>,
  context: CallContext,
): Promise<ClusterChange> {
  const { directory, newId, releases } = components;
  const backups = components.backups();
  const saved = backups.find(id, backup);
  const key = await backups.unlock(saved.id, kitKey, context);
  const former = directory.find(id);
  const described = clusterRecordSchema.safeParse(saved.record).data ?? former;
  if (described === undefined) {
    const message = `The settings of cluster ${id} are unknown: restore a backup that was made by this mesh`;
    throw new MeshError("FAILED_PRECONDITION", message);
  }
  const { specialSettings = [] } = adoptedClusterSchema.safeParse(saved.record).data?.adopted ?? {};
  if (specialSettings.length > 0) {
    const message = `Cluster ${id} was adopted with settings that its data needs (${specialSettings.join(", ")}): download the backup, and restore it with K3s' own commands`;
    throw new MeshError("FAILED_PRECONDITION", message, { manual: "reference/clusters#adopted-clusters" });
  }
  const members = former === undefined ? [] : directory.membersOf(former);
  if (members.length > 0) demand(context.requester, { verb: "delete", resource: "clusters", name: id });
  const survey = await surveyMachines(components, requests, context, former);
  const { version } = described;
  await releases.check(version, [...survey.architectures]);
  const { datastore: chosen, roles } = chooseRoles(survey.candidates);
  // K3s cannot migrate from etcd back to SQLite.
  const datastore = (saved.datastore ?? described.datastore) === "etcd" ? "etcd" : chosen;
  const { remarks, template } = await templateForRestore(components, described, context);
  const record: ClusterRecord = { ...described, ...(template && { template }), id, uid: newId(), datastore };
  const planned = planNodes(survey.candidates, roles, { ...survey, ...record, use: "restore" });
  const first = planned.find(({ role }) => role === "server");
  if (first === undefined) throw invalidNodes("must include a server, or a node without a role");
  const plan = planRestore({
    ...survey,
    record,
    former,
    members,
    nodes: planned,
    first,
    saved,
    timeZone: components.timeZone(),
  });
  const volumes = await volumesOn(
    components,
    [...onlineNodes(members), ...survey.withLeftovers],
    { id },
    context,
  );
  const nodes = await checkJoining(components, record, { ...survey, planned }, context);
  if (!dryRun) await backups.give(saved.id, key, first.node, context);
  return carryOut(
    components,
    {
      record,
      nodes,
      plan: withRemarks(plan, [
        ...remarks,
        ...remarksOnVersion(version),
        ...remarksOnFailover(components, nodes),
      ]),
      volumes,
      impact: members.length > 0 ? { change: "restore" } : undefined,
    },
    dryRun,
    context,
  );
}

export async function update(
  components: ChangeComponents,
  { id, description }: InputOf<typeof updateCluster>,
  context: CallContext,
): Promise<ClusterView> {
  const { directory, documents, view } = components;
  directory.get(id);
  const changed = await documents.mesh.transact((transaction) => {
    const created = transaction.get(clustersCollection, id);
    const adopted = transaction.get(adoptedClustersCollection, id);
    if (created !== undefined) transaction.put(clustersCollection, id, { ...created, description });
    else if (adopted !== undefined)
      transaction.put(adoptedClustersCollection, id, { ...adopted, description });
    const record = created ?? adopted;
    return record && { ...record, description };
  });
  if (changed !== undefined) return view(changed, context);
  throw new MeshError("ABORTED", `Cluster ${id} is still being created: try again in a moment`);
}

export async function remove(
  components: ChangeComponents,
  { id, deleteVolumes = false, dryRun }: InputOf<typeof deleteCluster>,
  context: CallContext,
): Promise<ClusterChange> {
  const { directory, nodes } = components;
  const record = directory.get(id);
  const { self } = nodes;
  const selfName = nodes.nameOf(self);
  const members = directory.membersOf(record);
  const plan = planDeletion({ record, members, self, selfName, deleteVolumes });
  const volumes = await volumesOn(components, onlineNodes(members), { id, deleteVolumes }, context);
  const impact = { change: "delete" } as const;
  return carryOut(components, { record, nodes: [], plan, volumes, impact }, dryRun, context);
}

export async function upgrade(
  components: ChangeComponents,
  { id, version, dryRun }: InputOf<typeof upgradeCluster>,
  context: CallContext,
): Promise<ClusterChange> {
  const { boardOf, clock, directory, releases } = components;
  const record = directory.get(id);
  const members = directory.membersOf(record);
  const snapshot = snapshotName(clock, `before-${version.replaceAll(/[^a-z0-9]+/g, "-")}`);
  const plan = withRemarks(
    planUpgrade({ record, members, to: version, snapshot }),
    remarksOnVersion(version),
  );
  const known = new Set(members.map(({ node }) => boardOf(node)?.architecture));
  const architectures = releaseArchitectures.filter((it) => known.has(it));
  await releases.check(version, architectures);
  const kubeNames = members
    .map(({ kubeName }) => kubeName)
    .filter((kubeName) => plan.steps.some((step) => step.id === `drain.${kubeName}`));
  const impact = kubeNames.length > 0 ? ({ change: "drain", kubeNames } as const) : undefined;
  return carryOut(components, { record: { ...record, version }, nodes: [], plan, impact }, dryRun, context);
}

export async function setTemplate(
  components: ChangeComponents,
  { id, template, dryRun }: InputOf<typeof setClusterTemplate>,
  context: CallContext,
): Promise<ClusterChange> {
  const record = components.directory.get(id);
  const plan = await planTemplateChange(components, record, template, context);
  const nodes = await rolloutFindings(components, record, template, context);
  return carryOut(components, { record, nodes, plan }, dryRun, context);
}

export async function addNodes(
  components: ChangeComponents,
  { id, nodes: requests, dryRun }: InputOf<typeof addClusterNodes>,
  context: CallContext,
): Promise<ClusterChange> {
  const { clock, directory, releases } = components;
  const record = directory.get(id);
  const members = directory.membersOf(record);
  const survey = await surveyMachines(components, requests, context);
  await releases.check(record.version, [...survey.architectures]);
  await checkTemplateForJoining(components, record);
  const roles = new Map(
    survey.candidates.map(({ node, role }): [NodeId, ChosenRole] => [
      node,
      role === undefined
        ? { role: "agent", reason: "Runs pods: the cluster has enough servers" }
        : { role, reason: "Chosen by you" },
    ]),
  );
  const planned = planNodes(survey.candidates, roles, {
    ...survey,
    ...record,
    use: "join",
    serverAddress:
      directory.nodesOf(record).find((it) => it.record.role === "server")?.record.address ?? undefined,
    // A second server needs a shared datastore.
    datastore: "etcd",
    site: mainSiteOf(members.map(({ node }) => components.siteOf(node))),
    takenKubeNames: new Set(members.map(({ kubeName }) => kubeName)),
  });
  const snapshot = snapshotName(clock, "before-etcd");
  const addition = planAddition({ ...survey, record, members, nodes: planned, snapshot });
  const plan = withRemarks(addition, remarksOnFailover(components, planned, members));
  const volumes = await volumesOn(components, survey.withLeftovers, { id }, context);
  const nodes = await checkJoining(components, record, { ...survey, planned }, context);
  return carryOut(components, { record, nodes, plan, volumes }, dryRun, context);
}

export async function removeNode(
  components: ChangeComponents,
  input: InputOf<typeof removeClusterNode>,
  context: CallContext,
): Promise<ClusterChange> {
  const { directory } = components;
  const { id, node, deleteVolumes = false, dryRun, drainTimeoutMs } = input;
  const record = directory.get(id);
  const members = directory.membersOf(record);
  const leaving = directory.memberOf(record, node);
  const needsNotice = !leaving.isAlive && !dryRun;
  const notice = needsNotice ? await signRemovalNotice(directory.recordOf(node), context) : undefined;
  const volumes = await volumesOn(components, onlineNodes([leaving]), { id, deleteVolumes }, context);
  const plan = planRemoval({ record, members, leaving, drainTimeoutMs, deleteVolumes, notice });
  const impact = { change: "remove", kubeNames: [leaving.kubeName] } as const;
  return carryOut(components, { record, nodes: [], plan, volumes, impact }, dryRun, context);
}

export function drainNode(
  components: ChangeComponents,
  { id, node, drainTimeoutMs, dryRun, ignoreUnmanaged }: InputOf<typeof drainClusterNode>,
  context: CallContext,
): Promise<ClusterChange> {
  const { directory } = components;
  const record = directory.get(id);
  const member = directory.memberOf(record, node);
  const plan = planDrain({
    cluster: id,
    members: directory.membersOf(record),
    member,
    timeoutMs: drainTimeoutMs,
    ignoreUnmanaged,
  });
  const impact = { change: "drain", kubeNames: [member.kubeName] } as const;
  return carryOut(components, { record, nodes: [], plan, impact }, dryRun, context);
}

/** Adds the findings that need a cluster's template, or the other nodes. */
async function checkJoining(
  components: ChangeComponents,
  record: ClusterRecord,
  nodes: Pick<Joining, "candidates" | "planned">,
  context: CallContext,
): Promise<readonly PlannedNode[]> {
  const joining = { ...nodes, members: components.directory.nodesOf(record), network: record.network };
  return withTemplateFindings(
    components,
    record,
    await withBlockedPorts(components, joining, context),
    context,
  );
}

function volumesOn(
  components: ChangeComponents,
  nodes: readonly NodeId[],
  { id, deleteVolumes = false }: { readonly id: string; readonly deleteVolumes?: boolean },
  context: CallContext,
): Promise<readonly PlannedVolume[]> {
  return findVolumes(components, { id, nodes, action: deleteVolumes ? "delete" : "keep" }, context);
}

/** Starts the planned operation, or only previews it in a dry run. */
async function carryOut(
  { deviceRemarks, impactRemarks, operations }: ChangeComponents,
  { impact, record, nodes, volumes = [], ...planned }: Planned,
  dryRun: boolean,
  context: CallContext,
): Promise<ClusterChange> {
  const restarting = nodes.filter(({ findings }) => needsRestart(findings)).map(({ node }) => node);
  const devices = restarting.length === 0 ? [] : await deviceRemarks(restarting, "restart", context);
  const affected =
    impact === undefined ? [] : await impactRemarks({ ...impact, cluster: record.id }, context);
  const plan = withRemarks(planned.plan, [...devices, ...affected, ...remarksOnVolumes(volumes)]);
  const problems = nodes.flatMap(({ name, findings }) =>
    findings
      .filter(({ kind }) => kind === "problem")
      .map(({ message, advice }) => `${name}: ${message}.${advice === null ? "" : ` ${advice}`}`),
  );
  const { id: cluster, version, datastore } = record;
  const shown = {
    cluster,
    version,
    datastore,
    nodes: [...nodes],
    volumes: [...volumes],
    canStart: problems.length === 0,
  };
  if (dryRun) return { ...shown, operation: operations.preview(plan, context) };
  if (problems.length > 0) throw new MeshError("FAILED_PRECONDITION", problems.join("\n"));
  return { ...shown, operation: await operations.start(plan, context) };
}

export function snapshotName(clock: ChangeComponents["clock"], prefix: string): string {
  const time = new Date(clock.now()).toISOString().slice(0, 19);
  return `${prefix}-${time.replaceAll(/[^0-9]/g, "")}`;
}

/** Inspects all machines in parallel. @param former a cluster whose nodes count as free. @throws MeshError for unusable nodes */
async function surveyMachines(
  { buildDateMs, calls, clock, directory, nodes, siteOf }: ChangeComponents,
  requests: readonly ClusterNodeRequest[],
  context: CallContext,
  former?: ClusterRecord,
): Promise<Surveyed> {
  const seen = new Set<NodeId>();
  for (const [index, { node }] of requests.entries()) {
    const name = nodes.nameOf(node);
    const cluster = directory.clusterOf(node);
    if (!nodes.all().includes(node))
      throw invalidNodes(`must be the id of a node that runs Pi-Controller, not ${node}`, index);
    if (seen.has(node)) throw invalidNodes(`${name} is listed twice`, index);
    if (cluster !== undefined && cluster.uid !== former?.uid)
      throw invalidNodes(`${name} is already in cluster ${cluster.id}`, index);
    if (!nodes.isAlive(node))
      throw new MeshError("UNAVAILABLE", `${name} is down: start it, or leave it out`, {
        reason: "NODE_DOWN",
      });
    seen.add(node);
  }
  const candidates = await Promise.all(
    requests.map(async ({ node, role, interface: chosen }): Promise<Candidate> => {
      const name = nodes.nameOf(node);
      const facts = await calls.call(readHostFacts, { node }, context);
      return { node, role, facts, name, site: siteOf(node), interface: chosen };
    }),
  );
  const nowMs = medianTime([clock.now(), ...candidates.map(({ facts }) => facts.nowMs)], buildDateMs);
  if (nowMs === undefined) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      "No node has the correct time, which certificates need: connect a node to a time server, or set its clock",
      { manual: "concepts/clocks" },
    );
  }
  const timeFrom = candidates
    .filter(({ facts }) => Math.abs(facts.nowMs - nowMs) <= CLOCK_TOLERANCE_MS)
    .map(({ node }) => node);
  const architectures = new Set(candidates.map(({ facts }) => facts.architecture));
  const withLeftovers = candidates
    .filter(({ facts }) => facts.k3s.state !== "removed" && facts.k3s.state !== "foreign")
    .map(({ node }) => node);
  return { candidates, architectures, nowMs, timeFrom, withLeftovers };
}

function onlineNodes(members: readonly ClusterMember[]): readonly NodeId[] {
  return members.filter(({ isAlive }) => isAlive).map(({ node }) => node);
}

function withRemarks(plan: OperationPlan, remarks: readonly string[]): OperationPlan {
  return { ...plan, remarks: [...plan.remarks, ...remarks] };
}

function invalidNodes(message: string, index?: number): MeshError {
  const field = index === undefined ? "nodes" : `nodes[${index}].node`;
  return fieldError(`Invalid request: ${field}`, field, message);
}
