import { type CallContext, type Implementation, implement } from "@pi-controller/procedures";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { Access, NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import {
  cancelOperation,
  getOperation,
  listOperations,
  type OperationPage,
  type OperationState,
  type OperationView,
} from "./contract/index.ts";

/** One step of a plan. Steps that do not wait for each other run in parallel. */
export interface PlannedStep {
  /** Unique within the operation, such as `install.pi-b`. */
  readonly id: string;
  readonly node: NodeId;
  readonly action: string;
  /** The action's input. It is stored in the mesh document, so it must contain no secrets. */
  readonly input: object;
  readonly title: string;
  readonly after: readonly string[];
}

export interface OperationPlan {
  /** Such as `clusters.create`. */
  readonly kind: string;
  readonly title: string;
  readonly subject: { readonly type: string; readonly id: string };
  readonly steps: readonly PlannedStep[];
  readonly remarks: readonly string[];
  /** The right that each node checks for the user before it starts a step. */
  readonly access: Access;
  /** Whether finished steps are rolled back after a failure or cancellation. */
  readonly onFailure: "undo" | "keep";
  /**
   * By default, the operation fails if a node stays unreachable. `leave-out` skips that node instead, if it has only run preparations, or was
   * lost during a step that other nodes have completed with the same input.
   */
  readonly onAway?: "leave-out";
  /**
   * With `onFailure: "keep"`: the operation goes on without nodes that fail, until there are more than `nodes` of them. Steps of
   * the action `trial` run one at a time, and must not fail, until one has succeeded.
   */
  readonly tolerance?: { readonly nodes: number; readonly trial: string };
}

/** The sender of a question to `Operations.handle`. */
export interface AskingNode {
  readonly node: NodeId;
  readonly operation: string;
  /** Whether its step is being undone. That may be long after the operation has ended. */
  readonly isUndoing: boolean;
  /** This node's steps, from the plan that the user signed. */
  readonly steps: readonly PlannedStep[];
}

/** An operation that a schedule has started, with no user present to sign its plan. Any member may have written it. */
export interface ScheduledOperation {
  readonly plan: OperationPlan;
  /** When it was started, in RFC 3339. */
  readonly createdAt: string;
  /** The schedule with its user's signature, in the feature's own format. */
  readonly schedule: string;
}

/** @returns why the operation must not run; undefined if its schedule is validly signed, and allows its time and all of its plan */
export type ScheduleCheck = (operation: ScheduledOperation) => Promise<string | undefined>;

/** Long-running changes to several nodes. Any peer can start one, and any other can finish it. */
export interface Operations {
  /** A dry run: shows the plan without storing it. */
  preview(plan: OperationPlan, context: CallContext): OperationView;
  /**
   * Stores the plan, signed by the user, and starts it.
   *
   * @throws MeshError PERMISSION_DENIED if the user lacks the right, or has a login that cannot sign;
   *   ABORTED while another operation on the same subject runs
   */
  start(plan: OperationPlan, context: CallContext): Promise<OperationView>;
  /**
   * Stores a plan that a signed schedule allows, and starts it. Nodes run its steps only if their `checkScheduled` agrees.
   *
   * @param origin.by shown in place of a user's name
   * @throws MeshError ABORTED while another operation on the same subject runs
   */
  startScheduled(
    plan: OperationPlan,
    origin: { readonly by: string; readonly schedule: string },
  ): Promise<OperationView>;
  /** Lets this node run the steps of scheduled operations of one kind, if they pass the check. */
  checkScheduled(kind: string, check: ScheduleCheck): Unsubscribe;
  list(query: z.output<typeof listOperations.input>): OperationPage;
  /**
   * The plans of one kind with their states, oldest first. A feature uses them to show pending objects before the first step
   * has run.
   */
  plans(kind: string): readonly { readonly plan: OperationPlan; readonly state: OperationState }[];
  /** @throws MeshError NOT_FOUND */
  get(id: string): OperationView;
  /** @throws MeshError NOT_FOUND; FAILED_PRECONDITION when it has ended or cannot be cancelled any more */
  cancel(id: string, context: CallContext): Promise<OperationView>;
  /**
   * Answers `StepContext.ask` of other nodes.
   *
   * @param answer called only for a node that is running a step of a validly signed operation. It must compare the payload
   *   with that node's steps, because a stolen node may ask for more than was planned
   */
  handle(question: string, answer: (payload: unknown, from: AskingNode) => Promise<unknown>): Unsubscribe;
}

export function operationProcedures(operations: Operations): readonly Implementation[] {
  return [
    implement(listOperations, (query) => operations.list(query)),
    implement(getOperation, ({ id }) => operations.get(id)),
    implement(cancelOperation, ({ id }, context) => operations.cancel(id, context)),
  ];
}
