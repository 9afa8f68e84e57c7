import type { Caller } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";

/** For an optional part of `pictl status`. @returns null if the node refuses, lacks the route, or takes too long */
export function ifAnswered<T>(response: Promise<T>): Promise<T | null> {
  return response.catch((error: unknown) => {
    if (error instanceof MeshError) return null;
    throw error;
  });
}

const REFUSALS: readonly string[] = ["INVALID_ARGUMENT", "NOT_FOUND", "PERMISSION_DENIED", "UNIMPLEMENTED"];

/** Whether a node has answered that the user lacks the right, or that its release lacks the request. */
export function isRefusal(error: unknown): error is MeshError {
  return error instanceof MeshError && REFUSALS.includes(error.code);
}

/** @returns a caller that adds its errors to `failures` before it throws them, except for refusals */
export function recordFailures(client: Caller): {
  readonly caller: Caller;
  readonly failures: readonly MeshError[];
} {
  const failures: MeshError[] = [];
  const call: Caller["call"] = (...args) =>
    client.call(...args).catch((error: unknown) => {
      if (error instanceof MeshError && !REFUSALS.includes(error.code)) failures.push(error);
      throw error;
    });
  return { caller: { call }, failures };
}
