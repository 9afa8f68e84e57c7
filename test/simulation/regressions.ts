import type { PlanOptions } from "./plan/plan-of.ts";
import type { Parts } from "./run.ts";
import { trustParts } from "./trust-parts.ts";

/** A run that once found a defect in the product. */
export interface Regression extends Partial<Omit<PlanOptions, "peers" | "durationMs">> {
  readonly seed: number;
  readonly peers: number;
  readonly minutes: number;
  /** Its workloads and invariants; all by default. */
  readonly parts?: (() => Parts) | undefined;
  /** What was wrong. */
  readonly what: string;
}

/** Omitted plan options have their usual values. */
export const regressions: readonly Regression[] = [
  {
    seed: 1,
    peers: 4,
    minutes: 1,
    faultsPerPeerMinute: 3,
    weights: { "disk-stall": 1 },
    what: "Reserving or stopping pins timed out while the disk of the serving peer stalled",
  },
  {
    seed: 201,
    peers: 6,
    minutes: 2,
    strangers: 3,
    parts: trustParts,
    what: "A member that revoked its own sponsor was permanently cut off by all others",
  },
  {
    seed: 3,
    peers: 6,
    minutes: 2,
    strangers: 3,
    faultsPerPeerMinute: 0,
    parts: trustParts,
    what: "A member that had just been revoked approved a machine that no other member learned of",
  },
  {
    seed: 1000,
    peers: 8,
    minutes: 1.5,
    strangers: 4,
    faultsPerPeerMinute: 0.6,
    parts: trustParts,
    what: "A member whose card was restored to a copy from before a revocation never reconnected",
  },
];
