import { MeshError } from "@pi-controller/schema";

/** For an optional part of `pictl status`. @returns null if the node refuses, runs an earlier release, or takes too long */
export function ifAnswered<T>(response: Promise<T>): Promise<T | null> {
  return response.catch((error: unknown) => {
    if (error instanceof MeshError) return null;
    throw error;
  });
}
