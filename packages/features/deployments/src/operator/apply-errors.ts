import { KubeError } from "@pi-controller/kube";
import type { Health } from "../runtime/status.ts";

/** The cache is behind the API server. Nothing is reported; the pass is repeated. */
export class StaleCacheError extends Error {
  override readonly name = "StaleCacheError";
}

export interface FieldConflict {
  readonly field: string;
  readonly manager: string;
  /** Whether that manager uses server-side apply, and so has declared that it wants to own the field. */
  readonly isDeclared: boolean;
}

/** The fields over which a server-side apply failed; none if it failed for another reason. */
export function fieldConflicts(error: unknown): readonly FieldConflict[] {
  if (!(error instanceof KubeError)) return [];
  return error.causes
    .filter(({ reason }) => reason === "FieldManagerConflict")
    .map(({ field = "", message = "" }) => {
      // `conflict with "argocd"` for an apply, and `conflict with "kubectl-edit" using apps/v1` for any other write.
      const [, manager = "", rest = ""] = /^conflict with "((?:[^"\\]|\\.)*)"(.*)$/.exec(message) ?? [];
      return { field, manager, isDeclared: !rest.includes(" using ") };
    });
}

/** Such as `.spec.replicas (kubectl), .spec.paused (argocd)`. */
export function describeConflicts(conflicts: readonly FieldConflict[]): string {
  return conflicts.map(({ field, manager }) => `${field} (${manager})`).join(", ");
}

/**
 * Converts the API server's rejection of a child into a health state.
 *
 * @param what the child's kind and name
 * @throws the error itself if it says nothing about the child
 */
export function refusalHealth(what: string, error: unknown): Health {
  if (!(error instanceof KubeError) || [0, 401, 409, 429].includes(error.status)) throw error;
  const message = `${what}: ${error.message}`;
  if (error.status === 403) {
    return {
      state: "Degraded",
      reason: /exceeded quota/.test(message) ? "QuotaExceeded" : "Forbidden",
      message,
    };
  }
  if (error.status === 400 || error.status === 422) return { state: "Degraded", reason: "Invalid", message };
  // Such as an admission webhook that does not answer.
  return { state: "Applying", reason: "ApplyFailed", message };
}
