import { MeshError } from "@pi-controller/schema";
import type { Renewal } from "./signatures.ts";

/** Few enough that a Pi Zero signs and stores them within the timeout. */
const BATCH_SIZE = 100;
const BATCH_TIMEOUT_MS = 120_000;

type SendBatch = (input: { ids: string[] }, options: { timeoutMs: number }) => Promise<Renewal>;

/**
 * Renews any number of records. If a later request fails, its records and the remaining ones count as failed, so that
 * the result still says what was signed.
 *
 * @param send calls `signatures.renew`
 * @throws MeshError if the first request fails
 */
export async function renewInBatches(ids: readonly string[], send: SendBatch): Promise<Renewal> {
  const unique = [...new Set(ids)];
  const total: Renewal = { renewed: [], failed: [] };
  for (let start = 0; start < unique.length; start += BATCH_SIZE) {
    try {
      const batch = unique.slice(start, start + BATCH_SIZE);
      const { failed, renewed } = await send({ ids: batch }, { timeoutMs: BATCH_TIMEOUT_MS });
      total.renewed.push(...renewed);
      total.failed.push(...failed);
    } catch (error) {
      if (start === 0 || !(error instanceof MeshError)) throw error;
      const remaining = unique.slice(start).map((id) => ({ id, reason: error.message }));
      return { renewed: total.renewed, failed: [...total.failed, ...remaining] };
    }
  }
  return total;
}
