// Rules that span several fields of a specification, and that a form can check before it asks the peer.
import { type FieldProblem, MeshError, problemText } from "@pi-controller/schema";
import { type JobSpec, jobKindOf } from "./spec.ts";

export type Rule = readonly [isBroken: boolean, field: string, message: string];

/** Checks when and where a job runs, except for its cron line. @throws MeshError INVALID_ARGUMENT that names each field at fault */
export function checkTiming(spec: JobSpec): void {
  const fields = brokenRules(timingRules(spec));
  if (fields.length > 0) throw invalidJob(fields);
}

export function brokenRules(rules: readonly Rule[]): FieldProblem[] {
  return rules.flatMap(([isBroken, field, message]) => (isBroken ? [{ field, message }] : []));
}

export function invalidJob(fields: FieldProblem[]): MeshError {
  return new MeshError("INVALID_ARGUMENT", `Invalid job: ${problemText(fields)}`, { fields });
}

export function timingRules(spec: JobSpec): Rule[] {
  const { maxParallel, name, placement, reschedule, retries, schedule, service, startWithinMs } = spec;
  const hasTargets = placement.kind !== "anywhere" && placement.kind !== "cluster";
  const named = placement.kind === "nodes" ? placement.nodes : [];
  return [
    [jobKindOf(spec) !== "once" && name === undefined, "name", "is required for a schedule or service"],
    [service && schedule !== undefined, "schedule", "cannot be combined with service"],
    [service && retries > 0, "retries", "does not apply to a service, which is always restarted"],
    [service && !reschedule, "reschedule", "cannot be turned off for a service; name its node instead"],
    [service && startWithinMs !== undefined, "startWithinMs", "does not apply to a service"],
    [
      maxParallel !== undefined && (service || !hasTargets),
      "maxParallel",
      "requires named nodes, a selector or all nodes, and does not apply to a service",
    ],
    [
      schedule?.overlap === "allow" && placement.kind === "anywhere",
      "schedule.overlap",
      'cannot be "allow" for a job that runs anywhere, which has only one run at a time',
    ],
    [new Set(named).size < named.length, "placement.nodes", "must not contain duplicate nodes"],
  ];
}
