// Chooses the template for a change of a cluster, and checks that the cluster and its nodes can take it.
import { isDeepStrictEqual } from "node:util";
import type { OperationPlan } from "@pi-controller/operations";
import type { CallContext } from "@pi-controller/procedures";
import { fieldError, MeshError } from "@pi-controller/schema";
import type { ClusterDirectory } from "../cluster-directory.ts";
import { type ClusterCreation, NO_TEMPLATE } from "../contract/index.ts";
import { readHostFacts } from "../node-procedures.ts";
import type { ClusterMember } from "../plans/members.ts";
import { planRollout, type RolloutMember } from "../plans/roll-out-template.ts";
import { type ClusterRecord, type ClusterTemplate, disabledIn } from "../records.ts";
import type { NodeComponents } from "../steps/run-k3s.ts";
import { ingressFindings, ingressPortsOf } from "../survey/ingress-ports.ts";
import type { ViewedNode } from "../views/cluster-view.ts";
import { differences } from "./differences.ts";
import { clusterTemplateOf, flannelBackendOf, refuseFixedChanges } from "./fixed-settings.ts";
import { startupFiles } from "./node-files.ts";
import { EMPTY_TEMPLATE } from "./template.ts";
import type { Revision, TemplateStore } from "./template-store.ts";

export interface PlanningComponents extends Pick<NodeComponents, "calls" | "nodes" | "templates"> {
  readonly directory: ClusterDirectory;
}

/** @returns the fields of a new cluster's record that follow from its template. @throws MeshError if it cannot be used */
export async function templateForCreation(
  components: PlanningComponents,
  { network, template: name = NO_TEMPLATE }: Pick<ClusterCreation, "network" | "template">,
  context: CallContext,
): Promise<{ readonly template?: ClusterTemplate; readonly flannelBackend: typeof network.flannelBackend }> {
  const asked = network.flannelBackend;
  if (name === NO_TEMPLATE) return { flannelBackend: asked };
  const store = await components.templates();
  await store.fetch([name], context);
  const latest = store.latest(name);
  const flannelBackend = flannelBackendOf(latest.template) ?? asked;
  // A request that names no backend has the default.
  if (asked !== flannelBackend && asked !== "vxlan") {
    const field = "network.flannelBackend";
    throw fieldError(
      `Invalid request: ${field}`,
      field,
      `must be ${flannelBackend}, as in the template ${name}`,
    );
  }
  return { template: clusterTemplateOf(latest), flannelBackend };
}

/**
 * The template that a cluster had when it was backed up, or else today's revision of it.
 *
 * @throws MeshError FAILED_PRECONDITION if it is gone, or no longer fits the cluster's data
 */
export async function templateForRestore(
  components: PlanningComponents,
  saved: ClusterRecord,
  context: CallContext,
): Promise<{ readonly template?: ClusterTemplate; readonly remarks: readonly string[] }> {
  const { template } = saved;
  if (template === undefined) return { remarks: [] };
  const store = await components.templates();
  await store.fetch([template.name], context, saved.id);
  if (store.find(template) !== undefined) return { template, remarks: [] };
  const { name } = template;
  if (!store.all().some((each) => each.name === name)) {
    const advice = "restore the part cluster-templates of a backup, or apply its file again";
    throw new MeshError("FAILED_PRECONDITION", `Cluster ${saved.id} needs the template ${name}: ${advice}`);
  }
  const latest = store.latest(name);
  refuseFixedChanges(saved, latest);
  const remark = `The cluster gets the template ${name} as it is now, because the backup's revision of it is gone.`;
  return { template: clusterTemplateOf(latest), remarks: [remark] };
}

/** @throws MeshError FAILED_PRECONDITION if new nodes could not get the cluster's template */
export async function checkTemplateForJoining(
  components: PlanningComponents,
  { id, template }: ClusterRecord,
): Promise<void> {
  if (template === undefined) return;
  const store = await components.templates();
  if (store.mayBeHeld(template) || store.find(template) !== undefined) return;
  const message = `The revision of the template ${template.name} that cluster ${id} uses is gone: first roll out a template`;
  throw new MeshError("FAILED_PRECONDITION", message);
}

/** Plans the rollout of a template's latest revision. @throws MeshError NOT_FOUND, FAILED_PRECONDITION */
export async function planTemplateChange(
  components: PlanningComponents,
  record: ClusterRecord,
  name: string,
  context: CallContext,
): Promise<OperationPlan> {
  const { directory } = components;
  const store = await components.templates();
  const nodes = directory.nodesOf(record);
  const inUse = [record, ...nodes.map((each) => each.record)].flatMap(({ template }) => template?.name ?? []);
  await store.fetch([name, ...inUse], context, record.id);
  const next = name === NO_TEMPLATE ? undefined : store.latest(name);
  refuseFixedChanges(record, next);
  const to = next && clusterTemplateOf(next);
  const members = directory.membersOf(record).map((member): RolloutMember => {
    const viewed = nodes.find((each) => each.record.node === member.node) as ViewedNode;
    return { ...member, template: viewed.record.template, needs: needsOf(store, viewed, next) };
  });
  const before = (record.template && store.find(record.template)?.template) ?? EMPTY_TEMPLATE;
  const changes = differences(before, next?.template ?? EMPTY_TEMPLATE);
  const plan = planRollout({ record, members, to, differences: changes });
  const alive = members.filter(({ isAlive }) => isAlive);
  if (ingressPortsOf(disabledIn(record)).length === 0)
    await requireIngressPorts(components, alive, disabledIn({ ...record, template: to }), context);
  return plan;
}

function needsOf(
  store: TemplateStore,
  { health, record: { role, template } }: ViewedNode,
  next: Revision | undefined,
): RolloutMember["needs"] {
  if (health?.hasChangedTemplateFiles === true) return "restart";
  if (template?.revision === next?.revision) return "nothing";
  const before = template === undefined ? EMPTY_TEMPLATE : store.find(template)?.template;
  const after = startupFiles(next?.template ?? EMPTY_TEMPLATE, role);
  return before !== undefined && isDeepStrictEqual(startupFiles(before, role), after) ? "files" : "restart";
}

/** @throws MeshError FAILED_PRECONDITION if turning Traefik on would cut off a program */
async function requireIngressPorts(
  { calls }: PlanningComponents,
  members: readonly ClusterMember[],
  disabled: readonly string[],
  context: CallContext,
): Promise<void> {
  if (ingressPortsOf(disabled).length === 0) return;
  const answers = members.map(async ({ name, node }) => {
    const { busyPorts } = await calls.call(readHostFacts, { node }, context);
    return ingressFindings(busyPorts, disabled).map(
      ({ advice, message }) => `${name}: ${message}. ${advice}`,
    );
  });
  const problems = (await Promise.all(answers)).flat();
  if (problems.length > 0) throw new MeshError("FAILED_PRECONDITION", problems.join("\n"));
}
