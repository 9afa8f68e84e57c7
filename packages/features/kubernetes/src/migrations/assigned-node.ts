import { annotatedNodeOf } from "../controller/claims-api.ts";
import type { ClaimObject } from "../controller/wanted.ts";

/** The Kubernetes node of a pin object. Early 0.1.0 releases kept it only in an annotation while the object had lost its pin. */
export function assignedNodeOf(object: ClaimObject): string | undefined {
  const { assignedNode, reservation } = object.status ?? {};
  return assignedNode ?? (reservation === undefined ? undefined : annotatedNodeOf(object));
}
