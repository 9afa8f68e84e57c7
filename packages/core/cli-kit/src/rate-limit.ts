import { MeshError } from "@pi-controller/schema";

/** Whether a node has refused a request for a rate limit. A command that may switch an output off has to go on without the answer. */
export function isRateLimited(error: unknown): boolean {
  return error instanceof MeshError && error.details.reason === "RATE_LIMITED";
}
