import { numberedLines, plainText } from "@pi-controller/cli-kit";
import type { OperationView } from "@pi-controller/operations/contract";

/** Describes the steps of an operation that is only planned. */
export function operationPlanText(operation: OperationView): string {
  const remarks = operation.remarks.map((remark) => `${plainText(remark)}\n`).join("");
  const parts = [
    `${plainText(operation.title)}\n`,
    remarks,
    numberedLines(operation.steps.map(({ title }) => title)),
    "Nothing has been changed.\n",
  ];
  return parts.filter((part) => part !== "").join("\n");
}
