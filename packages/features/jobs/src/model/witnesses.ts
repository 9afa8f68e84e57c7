// The submitter of a job with targets keeps every result. If it is a target too, other targets keep its own. Pure.
import type { NodeId } from "@pi-controller/schema";
import { hasRunEnded } from "../contract/views.ts";
import { type JobDefinition, MAX_CUSTODIANS } from "./definition.ts";
import { type RunRecord, retryOf } from "./runs.ts";

/** The nodes that keep a copy of a target's result besides the custodians. None unless it is a custodian itself. */
export function witnessesOf({ custodians, targets }: JobDefinition, target: NodeId): NodeId[] {
  if (!custodians.includes(target) || !targets.includes(target)) return [];
  return targets.filter((node) => node !== target).slice(0, MAX_CUSTODIANS - 1);
}

/** The runs that no attempt follows. A witness keeps no others, because it would never ask what became of them. */
export function finalRuns({ spec }: JobDefinition, runs: readonly RunRecord[]): RunRecord[] {
  return runs.filter((run) => hasRunEnded(run) && retryOf(spec, run) === undefined);
}
