import type { Clock } from "@pi-controller/runtime";
import type { Transfer } from "../contract/index.ts";

export const MAX_CHUNK_BYTES = 256 * 1024;
const MIN_CHUNK_BYTES = 1024;
/** Chunks in flight. Several keep the link busy while both ends encrypt and acknowledge. */
const LANES = 4;
/** The delay that a test aims to add to other traffic. Membership's probes time out after 200 ms. */
const TARGET_DELAY_MS = 25;

interface TransferLimits {
  readonly durationMs: number;
  readonly maxBytes: number;
  /** Measured while the connection is idle. */
  readonly roundTripMs: number;
}

/**
 * Sizes the next chunk so that it takes the idle round trip plus the target delay. As in LEDBAT (RFC 6817), that fills the
 * link but keeps its queue short, so probes and pin writes on the same connection wait very little.
 */
export function nextChunkBytes(bytes: number, tookMs: number, roundTripMs: number): number {
  const factor = Math.min(2, (roundTripMs + TARGET_DELAY_MS) / tookMs);
  return Math.round(Math.min(MAX_CHUNK_BYTES, Math.max(MIN_CHUNK_BYTES, bytes * factor)));
}

/**
 * Moves chunks in one direction until a limit is reached.
 *
 * @param move resolves when a chunk of this size has arrived
 * @throws the first error of `move`, once no chunk is in flight
 */
export async function measureTransfer(
  clock: Pick<Clock, "monotonic">,
  { durationMs, maxBytes, roundTripMs }: TransferLimits,
  move: (bytes: number) => Promise<void>,
): Promise<Transfer> {
  const startMs = clock.monotonic();
  const errors: unknown[] = [];
  let bytes = 0;
  async function lane(): Promise<void> {
    let wanted = MIN_CHUNK_BYTES;
    while (errors.length === 0 && bytes < maxBytes && clock.monotonic() - startMs < durationMs) {
      const chunk = Math.min(wanted, maxBytes - bytes);
      const sentMs = clock.monotonic();
      bytes += chunk;
      await move(chunk).catch((error: unknown) => errors.push(error));
      wanted = nextChunkBytes(chunk, clock.monotonic() - sentMs, roundTripMs);
    }
  }
  await Promise.all(Array.from({ length: LANES }, lane));
  if (errors.length > 0) throw errors[0];
  const tookMs = Math.max(clock.monotonic() - startMs, 0.001);
  return { bytes, durationMs: Math.round(tookMs), bitsPerSecond: Math.round((bytes * 8_000) / tookMs) };
}
