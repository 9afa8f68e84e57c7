import { operating, rightsToDelete, rightsToSave, seeing } from "@pi-controller/devices/contract";
import { RUN_JOBS } from "@pi-controller/jobs/contract";
import { rightsOf } from "@pi-controller/rules/checks";
import { type Access, MeshError, type Rule, rulesAllow } from "@pi-controller/schema";
import type { Plan } from "./plan.ts";
import type { Section } from "./section.ts";
import { devices, rules, sections } from "./sections.ts";

const RULE_RIGHTS: Parameters<typeof rightsOf>[1] = {
  seeing,
  operating,
  runningJobs: RUN_JOBS,
  sendingAlerts: { verb: "create", resource: "alert-messages" },
};

/** @throws MeshError PERMISSION_DENIED that names each missing right, and the first change that needs it */
export function checkRights(plan: Plan, granted: readonly Rule[]): void {
  const missing = new Map<string, string>();
  const demand = (change: string, access: Access): void => {
    const right = `${access.verb} ${access.resource}`;
    if (!rulesAllow(granted, access) && !missing.has(right)) missing.set(right, change);
  };
  if (plan.timeZone !== undefined) demand("set the time zone", { verb: "update", resource: "mesh" });
  if (plan.location !== undefined) demand("set the location", { verb: "update", resource: "mesh" });
  for (const section of sections) {
    const { deletions, saves } = plan.of(section);
    for (const { name } of deletions)
      demand(`delete ${section.noun} ${name}`, accessFor(section, "delete", name));
    for (const { before, label, spec } of saves) {
      const verb = before === undefined ? "create" : "update";
      demand(`${verb} ${label}`, accessFor(section, verb, spec.name));
    }
  }
  for (const spec of plan.of(devices).deletions) {
    for (const access of rightsToDelete(spec)) demand(`delete device ${spec.name}`, access);
  }
  for (const { before, label, spec } of plan.of(devices).saves) {
    for (const access of [...rightsToDelete(before ?? {}), ...rightsToSave(spec)])
      demand(`save ${label}`, access);
  }
  for (const { command, name } of plan.of(devices).deletions) {
    if (command !== undefined) demand(`delete device ${name}`, RUN_JOBS);
  }
  for (const { before, label, spec } of plan.of(devices).saves) {
    if (before?.command !== spec.command) demand(`save ${label}`, RUN_JOBS);
  }
  for (const { label, spec } of plan.of(rules).saves) {
    for (const access of rightsOf(spec, RULE_RIGHTS)) demand(`save ${label}`, access);
  }
  if (missing.size === 0) return;
  const lines = [...missing].map(([right, change]) => `To ${change}, you need the right to ${right}`);
  throw new MeshError("PERMISSION_DENIED", [...lines, "Nothing was changed."].join("\n"));
}

function accessFor({ key }: Section, verb: "create" | "delete" | "update", name: string): Access {
  if (key === "jobs") return RUN_JOBS;
  // Changing an app is root on its node, as creating one is.
  if (key === "apps" && verb === "update") return { verb: "create", resource: key };
  return verb === "create" ? { verb, resource: key } : { verb, resource: key, name };
}
