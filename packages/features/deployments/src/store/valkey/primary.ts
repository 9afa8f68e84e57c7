// Decides from the Sentinels' reports where the primary is, and whether a write is safe.
import { majorityOf } from "../engines.ts";

/** One Sentinel's view of the primary. */
export interface SentinelReport {
  /** The primary's host name. */
  readonly primary: string;
  /** Every failover raises it. */
  readonly epoch: number;
  /** It cannot reach the primary, or is replacing it. */
  readonly isInDoubt: boolean;
}

/** The primary that a majority of all Sentinels name and can reach; undefined during a failover. */
export function agreedPrimary(reports: readonly SentinelReport[], replicas: number): string | undefined {
  const votes = reports.filter(({ isInDoubt }) => !isInDoubt).map(({ primary }) => primary);
  return votes.find((host) => votes.filter((vote) => vote === host).length >= majorityOf(replicas));
}

/**
 * Whether no failover away from `host` has begun. One dissenting Sentinel is enough for doubt, because the Sentinel that
 * leads a failover knows of it before the others do. One that has missed an earlier failover, as after a reboot, cannot lead one.
 */
export function isUndisputed(host: string, reports: readonly SentinelReport[], replicas: number): boolean {
  const latest = Math.max(...reports.map(({ epoch }) => epoch));
  const informed = reports.filter(({ epoch }) => epoch === latest);
  const confirms = ({ primary, isInDoubt }: SentinelReport) => primary === host && !isInDoubt;
  return informed.length >= majorityOf(replicas) && informed.every(confirms);
}
