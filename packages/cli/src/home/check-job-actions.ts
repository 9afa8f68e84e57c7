import type { Caller } from "@pi-controller/cli-kit";
import { jobKindOf, listJobs } from "@pi-controller/jobs/contract";
import type { RuleSpec } from "@pi-controller/rules/contract";
import type { Plan } from "./plan.ts";
import type { Place, Problems } from "./problems.ts";
import { jobs } from "./sections.ts";

export type JobActionCheck = (place: Place, rule: RuleSpec) => Promise<void>;

/** Reports a rule's actions whose job is no schedule once the plan is applied. It asks the mesh at most once. */
export function jobActionCheck(mesh: Caller, problems: Problems, plan: Plan): JobActionCheck {
  let schedules: string[] | undefined;
  return async (place, { actions = [] }) => {
    for (const [index, action] of actions.entries()) {
      if (action.type !== "job") continue;
      schedules ??= await schedulesAfter(mesh, plan);
      if (schedules.includes(action.job)) continue;
      problems.addField(place, {
        field: `actions[${index}].job`,
        message: `there is no scheduled job named ${action.job}`,
      });
    }
  };
}

/** The names of the scheduled jobs once the plan is applied. Unlike their commands, most users may list those. */
async function schedulesAfter(mesh: Caller, plan: Plan): Promise<string[]> {
  // The first page has all schedules and services.
  const { items } = await mesh.call(listJobs, { limit: 1 });
  const { deletions, saves } = plan.of(jobs);
  const kinds = new Map(items.filter(({ kind }) => kind !== "once").map(({ kind, name }) => [name, kind]));
  for (const { name } of deletions) kinds.delete(name);
  for (const { spec } of saves) kinds.set(spec.name, jobKindOf(spec));
  return [...kinds].flatMap(([name, kind]) => (kind === "schedule" ? [name] : []));
}
