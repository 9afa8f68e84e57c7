export type { OperationEvents, OperationsComponents } from "./components.ts";
export * from "./contract/index.ts";
export type { OperationsOptions } from "./coordinator/operation-runner.ts";
export { createOperations, defaultOperationsOptions } from "./create-operations.ts";
export { OperationStore } from "./operation-store.ts";
export { batchesOf, concurrently, inBatches, oneAtATime, type Step } from "./rollout.ts";
export {
  asStepFailure,
  oneOf,
  type StepAction,
  type StepContext,
  StepFailure,
  stepAction,
} from "./step-action.ts";
export {
  type AskingNode,
  type OperationPlan,
  type Operations,
  operationProcedures,
  type PlannedStep,
  type ScheduleCheck,
  type ScheduledOperation,
} from "./use-cases.ts";
