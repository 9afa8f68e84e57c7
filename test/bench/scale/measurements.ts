import type { TrafficRates } from "./traffic.ts";

/** What was measured in one mesh. Times are of the simulated clock. */
export interface Measurements extends TrafficRates {
  readonly peers: number;
  readonly meshBytes: number;
  /** Total size of all node documents. */
  readonly nodeBytes: number;
  readonly steadySeconds: number;
  /** Time until all peers saw each other as alive, after being switched on within 3 s. */
  readonly startMs: number;
  readonly startCpuSeconds: number;
  /** With `trustMb`. */
  readonly memoryMb: number;
  readonly trustMb: number;
  readonly connectionsMean: number;
  readonly connectionsMax: number;
  /** Without checking signatures, which is done once for all peers. */
  readonly cpuMsPerNodeSecond: number;
  readonly signaturesPerNodeSecond: number;
  readonly changeMs: number;
  readonly killedMs: number;
  readonly poweredOffMs: number;
  readonly restartedMs: number;
  readonly joinedMs: number;
}

/**
 * How long a mesh is left alone after its start, until the connections of that time have been trimmed, and how long it
 * is then watched. A larger mesh gives as many samples in less time.
 */
export function planFor(peers: number): { readonly settleMs: number; readonly steadyMs: number } {
  return { settleMs: 70_000, steadyMs: Math.min(Math.max(3_000_000 / peers, 10_000), 60_000) };
}
