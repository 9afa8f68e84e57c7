// The state of a template on each node, as users read it.
import type { NodeStatus } from "@pi-controller/feature/node-status";
import type { Problem } from "@pi-controller/feature/problems";
import type { NodeId } from "@pi-controller/schema";
import {
  DENIED_JOBS,
  inLabelSyntax,
  isDeniedJobs,
  labelText,
  type Template,
  type TemplateNode,
  type TemplateSpec,
} from "./contract/index.ts";
import type { TemplatesComponents } from "./ports.ts";
import { instancesAt } from "./records.ts";
import { isListed, type LabelChange } from "./targets.ts";

interface Subject {
  readonly name: string;
  /** Undefined after a deletion. */
  readonly spec: TemplateSpec | undefined;
  /** A node that has nothing to do counts as having applied it. */
  readonly statusAt: (node: NodeId) => NodeStatus;
  /** The labels that are signed with it. They count even if they are not stored, as in a dry run. */
  readonly confirmed: readonly LabelChange[];
}

const MAX_NAMED_NODES = 5;
const UNSIGNED = {
  state: "unsigned",
  problem: "No user has signed the last change of its labels. Check them, and save the template again",
} as const;

export function viewOf(
  { documents, labels, nodes }: Pick<TemplatesComponents, "documents" | "labels" | "nodes">,
  { confirmed, name, spec, statusAt }: Subject,
): Template {
  const entries = nodes.all().flatMap((node): TemplateNode[] => {
    const instances = instancesAt(documents, node, name);
    const hasLabels = spec !== undefined && isListed(inLabelSyntax(spec.labels), labels.labelsOf(node));
    const state = stateOf(statusAt(node), { hasLabels, isFollowing: instances !== undefined });
    if (state === undefined) return [];
    const confirms = confirmed
      .filter((each) => each.node === node)
      .map(({ key, value }) => labelText(key, value));
    const outcome =
      confirms.length === 0
        ? state
        : { ...(state.state === "unsigned" ? { state: "pending" as const } : state), confirms };
    const denial = hasLabels && isDeniedJobs(spec, node) && { problem: DENIED_JOBS };
    const view = {
      node,
      name: nodes.nameOf(node),
      ...denial,
      ...outcome,
      devices: [],
      rules: [],
      ...instances,
    };
    return [view.state === "applied" && view.edited !== undefined ? { ...view, state: "edited" } : view];
  });
  return {
    ...(spec ?? { name, labels: {}, devices: [], rules: [] }),
    ...(spec?.jobNodes && { jobNodes: spec.jobNodes.filter((node) => nodes.all().includes(node)) }),
    nodes: entries.sort((one, other) => one.name.localeCompare(other.name, "en", { numeric: true })),
  };
}

/** @returns undefined for a node that has nothing to do with the template */
function stateOf(
  status: NodeStatus,
  { hasLabels, isFollowing }: { readonly hasLabels: boolean; readonly isFollowing: boolean },
): Pick<TemplateNode, "problem" | "state"> | undefined {
  if (status.state !== "applied") return status;
  // A node that is up to date differs from the roster only if it has ignored a change of its labels.
  if (hasLabels !== isFollowing) return UNSIGNED;
  return isFollowing ? status : undefined;
}

/** One for the whole template, because one save confirms the labels of all its nodes. */
export function labelProblemsOf({ name, nodes }: Template): Problem[] {
  const unsigned = nodes.filter(({ state }) => state === "unsigned");
  if (unsigned.length === 0) return [];
  return [
    {
      ...warningAbout(name),
      key: `node template labels ${name}`,
      title: `The template ${name} ignores the labels of some nodes`,
      text: `No user has signed the last change of the labels of ${namesText(unsigned)}.`,
      remedy: "Check those labels, and save the template again.",
    },
  ];
}

/** A node that has another problem with the template is left out, because its labels may be forged. */
export function jobProblemsOf({ name, nodes }: Template): Problem[] {
  const denied = nodes.filter(({ problem }) => problem === DENIED_JOBS);
  if (denied.length === 0) return [];
  return [
    {
      ...warningAbout(name),
      key: `node template jobs ${name}`,
      title: `The template ${name} cannot run its jobs or commands on some nodes`,
      text: `Its jobNodes leave out ${namesText(denied)}.`,
      remedy: "Check those nodes, and add them to the template's jobNodes.",
    },
  ];
}

function warningAbout(name: string) {
  return {
    severity: "warning",
    page: "templates",
    manual: "guides/templates",
    right: { verb: "get", resource: "node-templates", name },
    isMeshWide: true,
  } as const;
}

function namesText(nodes: readonly TemplateNode[]): string {
  const others = nodes.length - MAX_NAMED_NODES;
  const named = nodes.slice(0, MAX_NAMED_NODES).map(({ name }) => name);
  return [...named, ...(others > 0 ? [`and ${others} more`] : [])].join(", ");
}
