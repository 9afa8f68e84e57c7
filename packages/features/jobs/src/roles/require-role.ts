import { fieldError, isBuiltInRole } from "@pi-controller/schema";
import type { JobSpec } from "../contract/spec.ts";
import type { SchedulerContext } from "../ports.ts";

/** @throws MeshError INVALID_ARGUMENT if the job names a role that does not exist */
export function requireRole({ trust }: Pick<SchedulerContext, "trust">, { role }: JobSpec): void {
  if (role === undefined || isBuiltInRole(role) || trust.view.roles.has(role)) return;
  throw fieldError(
    "Invalid job",
    "role",
    `there is no role named ${role}; pictl users roles list shows them`,
    "UNKNOWN_NAME",
  );
}
