import { marked, plainText } from "@pi-controller/cli-kit";
import { problemsText } from "@pi-controller/problems/cli";
import { membershipStateLabels } from "@pi-controller/schema";
import { standingJobsText } from "./job-status.ts";
import type { Status } from "./read-status.ts";

const LABEL_WIDTH = 18;

/** A summary of the mesh, followed by its problems. */
export function statusText(status: Status): string {
  const { answeredBy, clusters, emergencyStops, jobs, mesh, operations, problems, userName } = status;
  const summary = labelledLines({
    Mesh: `${mesh}, as ${userName} through ${answeredBy}`,
    Nodes: nodesText(status),
    Clusters:
      clusters &&
      listText(clusters.map(({ name, simulated, state }) => marked(`${name}: ${state}`, simulated))),
    "Emergency stops": emergencyStops && listText(emergencyStops),
    Operations: operations && listText(operations),
    Jobs: jobs && standingJobsText(jobs),
    Problems: problemCountText(status),
  });
  return problems?.length ? `${summary}\n${problemsText(problems)}` : summary;
}

export function listText(items: readonly string[]): string {
  return items.join(", ") || "none";
}

/** Leaves out the labels that have no text. */
function labelledLines(texts: Readonly<Record<string, string | null | undefined>>): string {
  return Object.entries(texts)
    .map(([label, text]) => (text ? `${`${label}:`.padEnd(LABEL_WIDTH)}${plainText(text)}\n` : ""))
    .join("");
}

function nodesText({ nodes, problems }: Status): string | null {
  if (nodes === null) return null;
  const alive = nodes.filter(({ state }) => state === "alive").length;
  const simulated = nodes.filter((node) => node.simulated).length;
  const count = `${alive} of ${nodes.length} alive${simulated === 0 ? "" : ` (${simulated} simulated)`}`;
  // The list of problems names the nodes that are away.
  const unlisted = nodes.filter(({ state }) => problems === null || state === "alive" || state === "suspect");
  const remarks = unlisted
    .filter(({ activity, state }) => activity !== undefined || state !== "alive")
    .map(({ activity, name, state }) => `${name}: ${activity ?? membershipStateLabels[state]}`);
  return [count, ...remarks].join("; ");
}

function problemCountText({ answeredBy, dismissedProblems, problems }: Status): string {
  if (problems === null) return `the list is not available from ${answeredBy}`;
  const count = problems.length === 0 ? "none" : String(problems.length);
  return dismissedProblems ? `${count} (${dismissedProblems} dismissed; see pictl problems --all)` : count;
}
