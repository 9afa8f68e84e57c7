import type { OperationView } from "@pi-controller/operations";
import { waitFor } from "./wait.ts";

const ends: readonly OperationView["state"][] = ["done", "failed", "cancelled"];

/** Waits until an operation has ended, with any outcome. @param read fetches its current state */
export function endOf(read: () => Promise<OperationView>, withinMs: number): Promise<OperationView> {
  return waitFor(
    "the operation ends",
    async () => {
      const operation = await read();
      return ends.includes(operation.state) && operation;
    },
    { withinMs, everyMs: 250 },
  );
}
