import type { Client } from "@pi-controller/client";
import { MeshError } from "@pi-controller/schema";

/** The node examines every record to answer, which must not hold up `pictl status`. */
const TIMEOUT_MS = 3_000;

/** @returns null if the node cannot tell: it runs an earlier release, or takes too long */
export async function countLapsedSignatures(client: Pick<Client, "call">): Promise<number | null> {
  const { listSignatures } = await import("@pi-controller/signatures/contract");
  try {
    return (await client.call(listSignatures, { lapsed: true }, { timeoutMs: TIMEOUT_MS })).items.length;
  } catch (error) {
    if (error instanceof MeshError) return null;
    throw error;
  }
}
