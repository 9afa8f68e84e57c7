// The state of a template on each node, and what is wrong with it.
import type { NodeStatuses } from "@pi-controller/feature/node-status";
import type { Problem } from "@pi-controller/feature/problems";
import type { NodeId } from "@pi-controller/schema";
import { inLabelSyntax, labelText, type Template, type TemplateNode } from "./contract/index.ts";
import type { LabelsPort, TemplatesContext } from "./ports.ts";
import { instancesCollection, type TemplateRecord } from "./records.ts";
import { isExcluded, isListed, isVouchedFor, type LabelChange } from "./targets.ts";
import { specOf, stampOf } from "./template.ts";

export interface ProgressComponents extends Pick<TemplatesContext, "documents" | "membership" | "nodes"> {
  readonly labels: Pick<LabelsPort, "labelsOf">;
  readonly statuses: NodeStatuses;
}

const MAX_NAMED_NODES = 5;
const UNSIGNED = {
  state: "unsigned",
  problem: "No user has signed the last change of its labels. Check them, and save the template again",
} as const;

/** @param confirmed the labels that are signed with it. They count even if they are not stored, as in a dry run */
export function viewOf(
  components: ProgressComponents,
  record: TemplateRecord,
  confirmed: readonly LabelChange[] = [],
): Template {
  const { documents, nodes } = components;
  const { content, name } = record;
  const entries = nodes.all().flatMap((node): TemplateNode[] => {
    const instances = documents.node(node).collection(instancesCollection).get(name);
    const state = stateAt(components, record, node, instances !== undefined);
    if (state === undefined) return [];
    const confirms = confirmed
      .filter((each) => each.node === node)
      .map(({ key, value }) => labelText(key, value));
    const outcome =
      confirms.length === 0
        ? state
        : { ...(state.state === "unsigned" ? { state: "pending" as const } : state), confirms };
    const view = { node, name: nodes.nameOf(node), ...outcome, devices: [], rules: [], ...instances };
    return [view.state === "applied" && view.edited !== undefined ? { ...view, state: "edited" } : view];
  });
  return {
    ...(specOf(record) ?? { name, labels: {}, devices: [], rules: [] }),
    ...(content === null && { isDeleted: true }),
    nodes: entries.sort((one, other) => one.name.localeCompare(other.name, "en", { numeric: true })),
  };
}

/** @returns undefined for a node that has nothing to do with the template */
function stateAt(
  { labels, statuses }: ProgressComponents,
  record: TemplateRecord,
  node: NodeId,
  isFollowing: boolean,
): Pick<TemplateNode, "problem" | "state"> | undefined {
  const spec = specOf(record);
  const status = statuses.of(node, record.name, stampOf(record));
  if (spec === undefined) return isFollowing ? status : undefined;
  const selector = inLabelSyntax(spec.labels);
  const own = labels.labelsOf(node);
  if (!isListed(selector, own)) {
    if (!isFollowing) return undefined;
    if (status.state !== "applied") return status;
    return isExcluded(selector, own) ? { state: "pending" } : UNSIGNED;
  }
  // Only the node knows the labels on its card.
  const mayFollow = isFollowing ? !isExcluded(selector, own) : isVouchedFor(selector, own);
  return mayFollow || status.state === "failed" ? status : UNSIGNED;
}

/** One for the whole template, because a wrong entry fails on all its nodes. */
export function problemsOf({ name, nodes }: Template): Problem[] {
  const faulty = nodes.filter(({ problem }) => problem !== undefined);
  if (faulty.length === 0) return [];
  const named = faulty.slice(0, MAX_NAMED_NODES).map((node) => `${node.name}: ${node.problem}.`);
  const others = faulty.length - named.length;
  return [
    {
      key: `template ${name}`,
      severity: "warning",
      title: `Some nodes cannot apply the template ${name}`,
      text: [...named, ...(others > 0 ? [`There are ${others} more.`] : [])].join(" "),
      remedy: "Correct the template, or remove the cause on those nodes. They try again by themselves.",
      page: "templates",
      manual: "guides/templates",
      right: { verb: "get", resource: "node-templates", name },
      isMeshWide: true,
    },
  ];
}
