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

/** One step of a plan. Steps that do not wait for each other run side by side. */
export interface PlannedStep {
  /** Unique in its operation, as `install.pi-b`. */
  readonly id: string;
  readonly node: NodeId;
  readonly action: string;
  /** For the action; stands in the mesh document, so it holds no secret. */
  readonly input: object;
  readonly title: string;
  readonly after: readonly string[];
}

export interface OperationPlan {
  /** As `clusters.create`. */
  readonly kind: string;
  readonly title: string;
  readonly subject: { readonly type: string; readonly id: string };
  readonly steps: readonly PlannedStep[];
  readonly remarks: readonly string[];
  /** The right that the user who started it must have, at every node, when a step begins. */
  readonly access: Access;
  /** What to do with what was done when a step fails or somebody cancels. */
  readonly onFailure: "undo" | "keep";
  /**
   * What to do when a node stays away that has at most prepared itself, or is lost in the middle of a step that others have done with the same
   * input: `leave-out` goes on without it. Without this the operation fails.
   */
  readonly onAway?: "leave-out";
}

/** Who asks `Operations.handle`. */
export interface AskingNode {
  readonly node: NodeId;
  readonly operation: string;
  /** Whether its step is being undone. That may be long after the operation has ended. */
  readonly isUndoing: boolean;
  /** All steps of the operation that are this node's, as the user has signed them. */
  readonly steps: readonly PlannedStep[];
}

/** Long changes of many nodes. Any peer takes them, and any other one finishes them. */
export interface Operations {
  /** What would be done: nothing is stored. */
  preview(plan: OperationPlan, context: CallContext): OperationView;
  /**
   * Stores the plan, signed by the user, and has it carried out.
   *
   * @throws MeshError PERMISSION_DENIED when the user may not, or cannot sign for later (logins by OpenID);
   *   ABORTED while another operation on the same subject runs
   */
  start(plan: OperationPlan, context: CallContext): Promise<OperationView>;
  list(query: z.output<typeof listOperations.input>): OperationPage;
  /**
   * What users have asked for of a kind, the oldest first, and what has become of it. So a feature can show what is to be
   * made before the first step has run.
   */
  plans(kind: string): readonly { readonly plan: OperationPlan; readonly state: OperationState }[];
  /** @throws MeshError NOT_FOUND */
  get(id: string): OperationView;
  /** @throws MeshError NOT_FOUND; FAILED_PRECONDITION when it has ended or cannot be cancelled any more */
  cancel(id: string, context: CallContext): Promise<OperationView>;
  /**
   * Answers `StepContext.ask` of other nodes.
   *
   * @param answer called only for a node of which a step runs in an operation that a user with the right has signed. What
   *   the node says of itself it has to compare with its steps: a stolen one may ask for more than was planned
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
