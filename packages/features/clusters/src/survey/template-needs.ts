// Checks machines for what a cluster's template needs of them.
import type { CallContext } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import { NO_TEMPLATE, type NodeFinding, type PlannedNode } from "../contract/index.ts";
import { readLonghornFacts } from "../node-procedures.ts";
import type { ClusterRecord } from "../records.ts";
import type { PlanningComponents } from "../templates/plan-template.ts";
import { settingsFor, type Template } from "../templates/template.ts";
import { withSnapshotter } from "./file-system.ts";
import { finding } from "./find-obstacles.ts";
import { type LonghornUse, longhornFindings, longhornIn } from "./longhorn.ts";

/** Adds the findings that follow from a cluster's template to the nodes that are about to join. */
export async function withTemplateFindings(
  components: PlanningComponents,
  { id, template: reference }: ClusterRecord,
  nodes: readonly PlannedNode[],
  context: CallContext,
): Promise<readonly PlannedNode[]> {
  if (reference === undefined) return nodes;
  const store = await components.templates();
  if (store.find(reference) === undefined) await store.fetch([reference.name], context, id);
  const template = store.find(reference)?.template;
  if (template !== undefined) return checkNodes(components, template, nodes, context);
  const message = `It was not checked against the template ${reference.name}, because no node that stores it answered`;
  return nodes.map((node) => ({ ...node, findings: [...node.findings, finding("warning", message)] }));
}

/**
 * Checks a cluster's running nodes before a rollout, whose plan must already have fetched the template.
 *
 * @returns only the nodes with findings
 */
export async function rolloutFindings(
  components: PlanningComponents,
  cluster: ClusterRecord,
  name: string,
  context: CallContext,
): Promise<readonly PlannedNode[]> {
  if (name === NO_TEMPLATE) return [];
  const { directory, nodes, templates } = components;
  const running = directory
    .nodesOf(cluster)
    .filter(({ record }) => nodes.isAlive(record.node))
    .map(({ record }): PlannedNode => {
      const { node, kubeName, role, reason } = record;
      return {
        node,
        name: nodes.nameOf(node),
        kubeName,
        role,
        reason,
        interface: record.interface,
        findings: [],
      };
    });
  const checked = await checkNodes(components, (await templates()).latest(name).template, running, context);
  return checked.filter(({ findings }) => findings.length > 0);
}

function checkNodes(
  components: PlanningComponents,
  template: Template,
  nodes: readonly PlannedNode[],
  context: CallContext,
): Promise<readonly PlannedNode[]> {
  const longhorn = longhornIn(template.manifests);
  const checked = nodes.map(async (node) => ({
    ...node,
    findings: [
      ...node.findings.map((it) => withSnapshotter(it, settingsFor(template, node.role)["snapshotter"])),
      ...flannelFindings(template, node),
      ...(longhorn === undefined ? [] : await checkLonghorn(components, node.node, longhorn, context)),
    ],
  }));
  return Promise.all(checked);
}

/** A template's settings override those in `config.yaml`. */
function flannelFindings(template: Template, node: PlannedNode): readonly NodeFinding[] {
  const name = settingsFor(template, node.role)["flannel-iface"];
  if (node.interface === undefined || name === undefined || name === node.interface) return [];
  const message = `The template sends pods' traffic over another interface than the chosen ${node.interface}`;
  return [finding("warning", message, "Remove flannel-iface from the template.")];
}

async function checkLonghorn(
  { calls }: PlanningComponents,
  node: NodeId,
  use: LonghornUse,
  context: CallContext,
): Promise<readonly NodeFinding[]> {
  return longhornFindings(await calls.call(readLonghornFacts, { node }, context), use);
}
