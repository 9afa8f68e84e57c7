import type { Caller } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";

/** For an optional part of `pictl status`. @returns null if the node refuses, or takes too long */
export function ifAnswered<T>(response: Promise<T>): Promise<T | null> {
  return response.catch((error: unknown) => {
    if (error instanceof MeshError) return null;
    throw error;
  });
}

/** @returns null if the user lacks the right */
export function ifAllowed<T>(response: Promise<T>): Promise<T | null> {
  return response.catch((error: unknown) => {
    if (isRefusal(error)) return null;
    throw error;
  });
}

/** Whether a node has answered that the user lacks the right. */
export function isRefusal(error: unknown): boolean {
  return error instanceof MeshError && error.code === "PERMISSION_DENIED";
}

/** @returns a caller that adds its errors to `failures` before it throws them, except for refusals */
export function recordFailures(client: Caller): {
  readonly caller: Caller;
  readonly failures: readonly MeshError[];
} {
  const failures: MeshError[] = [];
  const call: Caller["call"] = (...args) =>
    client.call(...args).catch((error: unknown) => {
      if (error instanceof MeshError && !isRefusal(error)) failures.push(error);
      throw error;
    });
  return { caller: { call }, failures };
}
