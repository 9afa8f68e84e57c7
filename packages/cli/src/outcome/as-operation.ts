import { type OperationView, operationViewSchema } from "@pi-controller/operations/contract";

/** @returns undefined if the value is not an operation */
export function asOperation(value: unknown): OperationView | undefined {
  // Most answers are something else, and need not wait for that schema to be built.
  const hasSteps = typeof value === "object" && value !== null && "steps" in value;
  return hasSteps ? operationViewSchema.safeParse(value).data : undefined;
}
