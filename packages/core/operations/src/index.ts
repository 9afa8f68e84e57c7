export * from "./contract/index.ts";
export {
  createOperations,
  defaultOperationsOptions,
  type OperationsComponents,
  type OperationsOptions,
} from "./create-operations.ts";
export type { OperationEvents } from "./mesh-operations.ts";
export { type StepAction, type StepContext, StepFailure, stepAction } from "./step-action.ts";
export type { AskingNode, OperationPlan, Operations, PlannedStep } from "./use-cases.ts";
export { operationProcedures } from "./use-cases.ts";
