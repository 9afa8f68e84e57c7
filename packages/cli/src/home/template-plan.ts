// What a plan does to the nodes that follow templates.
import { type Caller, plainText } from "@pi-controller/cli-kit";
import { type Labels, MeshError, type NodeView } from "@pi-controller/schema";
import {
  droppedEntries,
  inLabelSyntax,
  isDeniedJobs,
  selectorText,
  setTemplate,
  type TemplateNode,
  type TemplateSpec,
} from "@pi-controller/templates/contract";
import { nodes as labelledNodes } from "./declared.ts";
import { type Plan, resultOf } from "./plan.ts";
import { requestFor, templates, templatesOf } from "./templates.ts";

export interface TemplateEffects {
  /** A line of the plan for each device and rule that nodes will delete. */
  readonly deletionsText: string;
  /** How many devices and rules that is, on all nodes together. */
  readonly deletions: number;
  /** Names each template's nodes, because saving it signs their labels, and those that stop following it. */
  readonly nodesText: string;
}

interface Deletion {
  readonly what: string;
  readonly nodes: readonly TemplateNode[];
}

/** @throws MeshError if the node would refuse a template for a lack of rights or room */
export async function templateEffects(
  mesh: Caller,
  plan: Plan,
  nodes: readonly NodeView[],
): Promise<TemplateEffects> {
  const { deletions: pruned, saves, unchanged } = plan.of(templates);
  const relabelled = new Map(plan.of(labelledNodes).saves.map(({ spec }) => [spec.name, spec.fields.labels]));
  const isAffected = relabelled.size + resultOf(plan.of(templates)).length + pruned.length > 0;
  const current = isAffected ? await templatesOf(mesh) : [];
  const followersOf = (template: string) =>
    (current.find(({ name }) => name === template)?.nodes ?? []).filter(
      ({ devices, rules }) => devices.length + rules.length > 0,
    );
  const inFile = [...saves, ...unchanged].map(({ spec }) => spec);
  const kept = current.filter(
    ({ isDeleted, name }) => isDeleted !== true && ![...inFile, ...pruned].some((each) => each.name === name),
  );
  const deletions = pruned.flatMap((before) => deletionsOf(before, undefined, followersOf(before.name)));
  const lines: string[] = [];
  for (const spec of [...inFile, ...kept]) {
    const present = namesWith(spec.labels, nodes, new Map());
    const future = namesWith(spec.labels, nodes, relabelled);
    const followers = followersOf(spec.name);
    const save = saves.find((each) => each.spec === spec);
    const changes = save !== undefined || present.join() !== future.join();
    if (future.length === 0 && (changes || inFile.includes(spec)))
      lines.push(`Warning: no node has the labels of template ${spec.name}: ${selectorText(spec.labels)}`);
    if (!changes) continue;
    const tried =
      save === undefined ? [] : await dryRun(mesh, requestFor(spec, save.before), pruned.length > 0);
    const label = (name: string): string => {
      const confirms = tried.find((each) => each.name === name)?.confirms;
      const isSignedByEdit = present.includes(name) !== future.includes(name);
      return confirms === undefined || isSignedByEdit
        ? name
        : `${name} (unsigned, you confirm ${confirms.join(", ")})`;
    };
    if (future.length > 0) lines.push(`Nodes of template ${spec.name}: ${future.map(label).join(", ")}`);
    const denied = nodes.filter(({ id, name }) => future.includes(name) && isDeniedJobs(spec, id));
    if (denied.length > 0)
      lines.push(
        `Warning: template ${spec.name} cannot run its jobs or commands on ${denied.map(({ name }) => name).join(", ")}. Check those nodes, and add them to its jobNodes.`,
      );
    const leaving = followers.map(({ name }) => name).filter((name) => !future.includes(name));
    if (leaving.length > 0)
      lines.push(
        `Warning: ${leaving.map(label).join(", ")} will stop following template ${spec.name}. Its outputs go off there, and its rules stop, except blocks.`,
      );
    // A node without the labels deletes nothing.
    const staying = followers.filter(({ name }) => future.includes(name));
    if (save?.before !== undefined) deletions.push(...deletionsOf(save.before, spec, staying));
  }
  return {
    deletionsText: textOf(
      deletions.map(({ nodes, what }) => `delete ${what} on ${nodes.map(({ name }) => name).join(", ")}`),
    ),
    deletions: deletions.reduce((sum, each) => sum + each.nodes.length, 0),
    nodesText: textOf(lines),
  };
}

/** @param relabelled by a node's id, the labels that replace its present ones */
function namesWith(
  selector: Labels,
  nodes: readonly NodeView[],
  relabelled: ReadonlyMap<string, Labels>,
): string[] {
  const wanted = Object.entries(inLabelSyntax(selector));
  return nodes
    .filter(({ id, labels }) => {
      const given = inLabelSyntax(relabelled.get(id) ?? labels);
      return wanted.every(([key, value]) => given[key] === value);
    })
    .map(({ name }) => name)
    .toSorted((one, other) => one.localeCompare(other, "en", { numeric: true }));
}

/** @param after undefined for a deleted template */
function deletionsOf(
  before: TemplateSpec,
  after: TemplateSpec | undefined,
  nodes: readonly TemplateNode[],
): Deletion[] {
  if (nodes.length === 0) return [];
  return droppedEntries(before, after).map((entry) => ({
    what: `${entry} of template ${before.name}`,
    nodes,
  }));
}

/** @param makesRoom whether the plan deletes a template first @returns the nodes, with the labels that saving would sign */
async function dryRun(mesh: Caller, spec: TemplateSpec, makesRoom: boolean): Promise<TemplateNode[]> {
  const hasCode = (error: unknown, ...codes: string[]) =>
    error instanceof MeshError && codes.includes(error.code);
  try {
    const { nodes } = await mesh.call(setTemplate, { ...spec, dryRun: true }).catch((error: unknown) => {
      // The plan has not seen the entries that would go, and so cannot ask about them.
      if (error instanceof MeshError && error.details.fields?.[0]?.field === "prune")
        throw new MeshError(
          "PERMISSION_DENIED",
          `The file deletes entries of template ${spec.name}. That needs the right to list node-templates`,
        );
      // Its entries may read devices that the plan has yet to create. `checkTemplates` knows those.
      if (!hasCode(error, "INVALID_ARGUMENT", "FAILED_PRECONDITION")) throw error;
      return mesh.call(setTemplate, { name: spec.name, labels: spec.labels, prune: true, dryRun: true });
    });
    return nodes;
  } catch (error) {
    if (makesRoom && hasCode(error, "RESOURCE_EXHAUSTED")) return [];
    throw error;
  }
}

function textOf(lines: readonly string[]): string {
  return lines.map((line) => `${plainText(line)}\n`).join("");
}
