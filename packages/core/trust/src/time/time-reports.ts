// What nodes tell each other about their time, and what a node concludes from that.
import { askPeer, type Network, NO_INPUT, type PeerOutput, peerMethod } from "@pi-controller/mesh";
import type { Clock } from "@pi-controller/runtime";
import { isConfirmedBy, MeshError, type NodeId, TIME_SOURCES, type TimeSource } from "@pi-controller/schema";
import * as z from "zod";
import { agreedTime } from "../statements/majority-clock.ts";

/** How many nodes are asked at once. */
export const MAX_ASKED = 5;
/** It also limits the error of a reported time. */
const TIMEOUT_MS = 2_000;

export const timeMethod = peerMethod({
  name: "trust.time",
  input: NO_INPUT,
  output: z.object({
    nowMs: z.number().min(0).max(1e14),
    /** Null while the node does not know the time. */
    source: z.enum(TIME_SOURCES).nullable(),
    /** How long ago its peer first started in this boot. */
    runningMs: z.number(),
    /** Whether a time server has set its clock lately. */
    hadTimeServer: z.boolean(),
  }),
  maxRequestBytes: 64,
  maxResponseBytes: 1_024,
});

export interface TimeReport extends Omit<PeerOutput<typeof timeMethod>, "nowMs"> {
  /** The node's Unix time in ms when this peer's monotonic clock read 0. */
  readonly offsetMs: number;
}

export interface TimeReportComponents {
  readonly clock: Clock;
  readonly network: Pick<Network, "handle" | "request">;
}

/** @returns undefined if the node does not answer */
export async function askForTime(
  { clock, network }: TimeReportComponents,
  node: NodeId,
): Promise<TimeReport | undefined> {
  try {
    const { nowMs, ...report } = await askPeer(network, node, timeMethod, undefined, {
      timeoutMs: TIMEOUT_MS,
    });
    return { ...report, offsetMs: nowMs - clock.monotonic() };
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    return undefined;
  }
}

/**
 * The time that a waiting node takes from others: a confirmed one if there is any, or else that of nodes that were running
 * before it. Nodes that are waiting too count for nothing, however many agree.
 *
 * @param own.acceptsOwnClock whether a time that nothing has confirmed since a boot is good enough
 * @returns undefined if no node knows the time, or no majority of those agrees
 */
export function timeFromReports(
  reports: readonly TimeReport[],
  own: { readonly runningMs: number; readonly acceptsOwnClock: boolean },
): { readonly source: TimeSource; readonly offsetMs: number } | undefined {
  const earlier = reports.filter(({ runningMs }) => runningMs > own.runningMs);
  const candidates: readonly [TimeSource, readonly TimeReport[]][] = [
    ["node", reports.filter(({ source }) => isConfirmedBy(source))],
    ["first-start", earlier.filter(({ source }) => source === "first-start")],
    ["own-clock", earlier.filter(({ source }) => source === "own-clock" && own.acceptsOwnClock)],
  ];
  const [source, best = []] = candidates.find(([, group]) => group.length > 0) ?? [];
  const offsetMs = agreedTime(best.map((report) => report.offsetMs));
  return source === undefined || offsetMs === undefined ? undefined : { source, offsetMs };
}
