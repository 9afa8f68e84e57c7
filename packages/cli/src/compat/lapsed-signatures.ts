import type { Client } from "@pi-controller/client";
import { ifAnswered } from "../built-in/if-answered.ts";

/** The node examines every record to answer, which must not hold up `pictl status`. */
const TIMEOUT_MS = 3_000;

/** @returns null if the node cannot tell: it runs 0.1.0, or takes too long */
export async function countLapsedSignatures(client: Pick<Client, "call">): Promise<number | null> {
  const { listSignatures } = await import("@pi-controller/signatures/contract");
  const list = await ifAnswered(client.call(listSignatures, { lapsed: true }, { timeoutMs: TIMEOUT_MS }));
  return list?.items.length ?? null;
}
