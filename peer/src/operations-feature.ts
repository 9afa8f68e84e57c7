// The procedures, problems and metrics of operations. They are assembled here, because their pages belong to many features.
import type { Feature, MeshContext } from "@pi-controller/feature";
import { nodeProblemKey, type Problem } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import { type OperationView, operationProcedures } from "@pi-controller/operations";
import { POWER_SUBJECT } from "@pi-controller/power/contract";
import { isGone } from "@pi-controller/procedures";
import { HOUR_MS } from "@pi-controller/schema";
import { DEBIAN_FAILURE_KEY, DEBIAN_UPDATE_KIND } from "@pi-controller/upgrades";
import { collectOperationMetrics } from "./operation-metrics.ts";

type Context = Pick<MeshContext, "membership" | "now" | "operations" | "roster">;

/** Generous, because one step may upgrade all of Debian. A node that is down fails its operation much sooner. */
const STUCK_AFTER_HOURS = 3;
/** After these, earlier failures on the same subject no longer matter. */
const REMOVALS: ReadonlySet<string> = new Set(["apps.delete", "clusters.delete"]);

/** Lets users follow and cancel operations, and lists those that have failed or are stuck. */
export function operationsFeature(context: Context): Feature {
  return {
    procedures: operationProcedures(context.operations),
    problems: { onRequest: async () => operationProblems(context) },
    metrics: (scrape) => collectOperationMetrics(context.operations, scrape),
  };
}

function operationProblems(context: Context): Problem[] {
  const { items: newestFirst } = context.operations.list({ limit: Number.POSITIVE_INFINITY });
  return newestFirst.flatMap((operation, index) => {
    if (operation.endedAt === null) return stuckProblem(operation, context) ?? [];
    if (operation.state !== "failed" || isOfRemovedNode(operation, context)) return [];
    const isSuperseded = newestFirst.slice(0, index).some((later) => supersedes(later, operation));
    return isSuperseded ? [] : failureProblem(operation, context);
  });
}

function supersedes(later: OperationView, { kind, subject }: OperationView): boolean {
  const isSameSubject = later.subject.type === subject.type && later.subject.id === subject.id;
  return isSameSubject && later.state !== "cancelled" && (later.kind === kind || REMOVALS.has(later.kind));
}

/** Also true of a machine that was installed in another way, because it then gets a new id. */
function isOfRemovedNode({ subject }: OperationView, { roster }: Context): boolean {
  if (subject.type !== "node") return false;
  const { items } = roster.list({ limit: Number.POSITIVE_INFINITY, sort: "name" });
  return !items.some(({ id }) => id === subject.id);
}

function failureProblem(operation: OperationView, { membership }: Context): Problem {
  const { createdAt, endedAt, kind, problem, steps, title } = operation;
  const lostSteps = steps.filter(({ id, node }) => id === problem?.step && isGone(membership, node));
  const causes = lostSteps.map(({ node }) => nodeProblemKey(node));
  return {
    ...commonParts(operation),
    title: `“${title}” has failed`,
    text: problem === null ? undefined : asSentence(problem.message),
    remedy: asSentence(problem?.advice ?? "Remove the cause, and try again"),
    sinceMs: Date.parse(endedAt ?? createdAt),
    causes: kind === DEBIAN_UPDATE_KIND ? [...causes, DEBIAN_FAILURE_KEY] : causes,
  };
}

function stuckProblem(operation: OperationView, { now }: Context): Problem | undefined {
  const { cancellable, createdAt, id, steps, title } = operation;
  const times = steps.map(({ endedAt, startedAt }) => Date.parse(endedAt ?? startedAt ?? createdAt));
  const sinceMs = Math.max(...times);
  if (now() - sinceMs < STUCK_AFTER_HOURS * HOUR_MS) return undefined;
  return {
    ...commonParts(operation),
    title: `“${title}” seems to be stuck`,
    text: `No step has begun or ended for over ${STUCK_AFTER_HOURS} hours.`,
    remedy: `Check the node of its current step${cancellable ? `, or run pictl operations cancel ${id}` : ""}.`,
    sinceMs,
  };
}

function commonParts({ id, subject }: OperationView): Omit<Problem, "remedy" | "title"> {
  return {
    key: `operation ${id}`,
    severity: "warning",
    page: pageOf(subject),
    right: { verb: "list", resource: "operations" },
    isMeshWide: true,
  };
}

function pageOf({ id, type }: OperationView["subject"]): string {
  const pages: Readonly<Record<string, string>> = {
    app: `apps/compose/${id}`,
    cluster: `clusters/${id}`,
    deployment: "deployments",
    mesh: id === POWER_SUBJECT ? "power" : "updates",
    node: `nodes/${id}`,
  };
  return pages[type] ?? "events";
}
