import { MeshError } from "@pi-controller/schema";
import type { NodePlan } from "../contract/index.ts";

/** @throws MeshError FAILED_PRECONDITION with all of the plans' refusals */
export function requireAccepted(plans: readonly NodePlan[], nameOf: (node: string) => string): void {
  const isEverywhere = (text: string): boolean =>
    plans.every((plan) => plan.refusals.some(({ message }) => message === text));
  const lines = plans.flatMap(({ node, refusals: own }) =>
    own.map(({ message }) => (isEverywhere(message) ? message : `${nameOf(node)}: ${message}`)),
  );
  const refusals = [...new Set(lines)];
  if (refusals.length > 0)
    throw new MeshError("FAILED_PRECONDITION", refusals.join("\n"), { manual: "reference/compose#the-plan" });
}
