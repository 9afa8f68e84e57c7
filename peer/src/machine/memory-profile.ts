import { freemem, totalmem } from "node:os";
import type { ApiOptions } from "@pi-controller/http";

/** A Pi with 512 MB reports less, because the firmware and the kernel keep some. */
const SMALL_BYTES = 512 * 2 ** 20;

/** The settings that depend on how much memory the peer may use; see docs/guides/small-machines.md. */
export interface MemoryProfile {
  readonly name: "small" | "normal";
  /** The machine's memory, or the limit of the peer's cgroup if that is lower. */
  readonly limitBytes: number;
  /** No inbound connection is accepted beyond this many in all. It must exceed the 128 that the connector keeps. */
  readonly maxPeerConnections: number;
  /** Samples of all nodes that are kept in memory for the live charts; undefined for the default. */
  readonly metricsHistoryPoints: number | undefined;
  /** Overrides the default limits of a member's API. */
  readonly apiLimits: NonNullable<ApiOptions["limits"]>;
}

/** @param limitBytes defaults to the limit of this process */
export function memoryProfile(limitBytes: number = memoryLimitBytes()): MemoryProfile {
  if (limitBytes > SMALL_BYTES) {
    return {
      name: "normal",
      limitBytes,
      maxPeerConnections: 200,
      metricsHistoryPoints: undefined,
      apiLimits: {},
    };
  }
  return {
    name: "small",
    limitBytes,
    maxPeerConnections: 150,
    metricsHistoryPoints: 3_000,
    // A relayed call holds up to 4 MiB in each direction.
    apiLimits: { maxConnections: 192, maxConnectionsPerAddress: 64, maxRelaysInFlight: 16, maxStreams: 64 },
  };
}

/**
 * The memory that a child process could use. `process.availableMemory` would count the cgroup's page cache as used,
 * although the kernel gives it up when needed.
 */
export function spareMemoryBytes(): number {
  return Math.max(0, Math.min(freemem(), memoryLimitBytes() - process.memoryUsage.rss()));
}

function memoryLimitBytes(): number {
  // 0 if the limit is unknown, and a huge number if there is none.
  const constrained = process.constrainedMemory();
  return constrained > 0 ? Math.min(constrained, totalmem()) : totalmem();
}
