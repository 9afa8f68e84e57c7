// What all operations on an app have in common.
import type { OperationView, PlannedStep } from "@pi-controller/operations";
import { type CallContext, expectMember } from "@pi-controller/procedures";
import { type Access, MeshError, type NodeId } from "@pi-controller/schema";
import type { AppsComponents } from "../components.ts";
import type { AppRecord } from "../records.ts";
import type { StepInput, StepName } from "../step-inputs.ts";

export interface AppOperation {
  /** Such as `apps.up`. */
  readonly kind: string;
  readonly name: string;
  readonly title: string;
  /** Each step waits for all steps of the stage before it. */
  readonly stages: readonly (readonly AppStep[])[];
  readonly remarks?: readonly string[];
  /** By default, the right to deploy. */
  readonly access?: Access;
}

export type AppStep = Pick<PlannedStep, "action" | "input" | "node" | "title">;

export function step<Name extends StepName>(
  node: NodeId,
  action: Name,
  input: StepInput<Name>,
  title: string,
): AppStep {
  // A plan repeats a record for each node, so it has only the signed edit, from which the step reads the rest.
  const { fallback, record } = input as Partial<Record<"fallback" | "record", AppRecord>>;
  const edits = { ...(record && { record: record.edit }), ...(fallback && { fallback: fallback.edit }) };
  return { node, action, input: { ...input, ...edits }, title };
}

/** @throws MeshError as `Operations.start` */
export function startOperation(
  { nodes, operations }: Pick<AppsComponents, "nodes" | "operations">,
  { access = { verb: "create", resource: "apps" }, kind, name, remarks = [], stages, title }: AppOperation,
  call: CallContext,
): Promise<OperationView> {
  const steps: PlannedStep[] = [];
  let after: string[] = [];
  for (const stage of stages) {
    const planned = stage.map((each, index) => ({
      ...each,
      title: `${nodes.nameOf(each.node)}: ${each.title}`,
      id: `${each.action.replace("apps.", "")}.${steps.length + index + 1}`,
      after,
    }));
    steps.push(...planned);
    after = planned.map(({ id }) => id);
  }
  const subject = { type: "app", id: name };
  const shortened = remarks.slice(0, 200).map((remark) => remark.slice(0, 500));
  call.beginChange?.();
  return operations.start(
    { kind, title, subject, steps, remarks: shortened, access, onFailure: "undo" },
    call,
  );
}

export function runningOperation(
  { operations }: Pick<AppsComponents, "operations">,
  name: string,
): OperationView | undefined {
  const { items } = operations.list({ subject: name, limit: 50 });
  return items.find(({ endedAt, subject }) => subject.type === "app" && endedAt === null);
}

/** @throws MeshError ABORTED while an operation is changing the app */
export function requireIdle(components: Pick<AppsComponents, "operations">, name: string): void {
  const other = runningOperation(components, name);
  if (other !== undefined)
    throw new MeshError("ABORTED", `“${other.title}” is still running: wait for it to finish, or cancel it`);
}

/** @throws MeshError NOT_FOUND; FAILED_PRECONDITION if the node is down */
export function requireAlive({ nodes }: Pick<AppsComponents, "nodes">, node: NodeId): void {
  expectMember(nodes, node);
  if (!nodes.isAlive(node))
    throw new MeshError("FAILED_PRECONDITION", `${nodes.nameOf(node)} is down`, { reason: "NODE_DOWN" });
}

/**
 * The app's nodes that are alive, or the chosen one.
 *
 * @throws MeshError NOT_FOUND if the app is not on the chosen node; FAILED_PRECONDITION if all are down
 */
export function liveNodesOf(
  { nodes }: Pick<AppsComponents, "nodes">,
  { instances, name }: AppRecord,
  chosen?: NodeId,
): readonly [NodeId, ...NodeId[]] {
  const all = instances.map(({ node }) => node).filter((node) => (chosen ?? node) === node);
  if (all.length === 0) throw new MeshError("NOT_FOUND", `App ${name} does not run on that node`);
  const [first, ...others] = all.filter((node) => nodes.isAlive(node));
  if (first !== undefined) return [first, ...others];
  const down = all.map((node) => nodes.nameOf(node)).join(", ");
  throw new MeshError(
    "FAILED_PRECONDITION",
    `App ${name} is on ${down}, which is down. To run it elsewhere: pictl apps restore ${name} NODE`,
    { reason: "NODE_DOWN" },
  );
}
