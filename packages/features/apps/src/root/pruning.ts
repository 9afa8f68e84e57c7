// Frees space in a repository, also when its keeper is full.
import { errorMessage } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { Restic } from "./restic.ts";

export function isKeeperFull(error: unknown): boolean {
  return error instanceof MeshError && error.code === "RESOURCE_EXHAUSTED";
}

/** Removes snapshots, and all data that no other snapshot uses. @returns why it failed, or null */
export async function forgetAndPrune(restic: Restic, snapshots: readonly string[]): Promise<string | null> {
  try {
    if (snapshots.length > 0) await restic(["forget", ...snapshots]);
    await prune(restic);
    return null;
  } catch (error) {
    return errorMessage(error);
  }
}

/** restic rewrites all partly used packs before it deletes any, so a full keeper needs smaller steps. */
async function prune(restic: Restic): Promise<void> {
  const repackAtMost = (size: string): Promise<string> => restic(["prune", `--max-repack-size=${size}`]);
  try {
    await restic(["prune"]);
  } catch (error) {
    if (!isKeeperFull(error)) throw error;
    await repackAtMost("0");
    // A failed attempt leaves its new packs behind.
    await repackAtMost("300M").catch(() => repackAtMost("0"));
  }
}
