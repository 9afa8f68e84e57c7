import type { Caller } from "@pi-controller/cli-kit";
import { effectsOf, type PlacedDevice } from "@pi-controller/devices/checks";
import { lifting, listDevices, type NewDevice, operating, seeing } from "@pi-controller/devices/contract";
import { RUN_JOBS } from "@pi-controller/jobs/contract";
import {
  listRules,
  type RuleRights,
  type RuleSpec,
  rightsOf,
  rightsToChange,
  rightsToRun,
  usesOf,
} from "@pi-controller/rules/contract";
import { type Access, MeshError, type Rule, rulesAllow } from "@pi-controller/schema";
import { rightsToSave } from "@pi-controller/views/checks";
import { views } from "./declared.ts";
import { actionOf, type Plan, resultOf } from "./plan.ts";
import type { Item, Section } from "./section.ts";
import { devices, rules, sections } from "./sections.ts";

const RULE_RIGHTS: RuleRights = {
  seeing,
  operating,
  lifting,
  runningJobs: RUN_JOBS,
  sendingAlerts: { verb: "create", resource: "alert-messages" },
};

interface User {
  readonly granted: readonly Rule[];
  readonly userName: string | undefined;
}

/** @throws MeshError PERMISSION_DENIED that names each missing right, and the first change that needs it */
export async function checkRights(mesh: Caller, plan: Plan, { granted, userName }: User): Promise<void> {
  const missing = new Map<string, string>();
  const demand = (change: string, access: Access): void => {
    const right = `${access.verb} ${access.resource}`;
    if (!rulesAllow(granted, access) && !missing.has(right)) missing.set(right, change);
  };
  for (const section of sections) {
    const { deletions, saves } = plan.of(section);
    for (const spec of deletions)
      demand(`delete ${section.noun} ${spec.name}`, accessFor(section, "delete", spec));
    for (const save of saves)
      demand(actionOf(section, save), accessFor(section, save.before ? "update" : "create", save.spec));
  }
  const needs = [...(await deviceNeeds(mesh, plan, granted)), ...(await ruleNeeds(mesh, plan, userName))];
  for (const { change, rights } of needs) for (const access of rights) demand(change, access);
  for (const { label, spec } of plan.of(views).saves)
    for (const access of rightsToSave(spec.fields)) demand(`save ${label}`, access);
  if (missing.size === 0) return;
  const lines = [...missing].map(([right, change]) => `To ${change}, you need the right to ${right}`);
  throw new MeshError("PERMISSION_DENIED", [...lines, "Nothing was changed."].join("\n"));
}

/** For what only the node knows, such as the limits of a token. @throws MeshError PERMISSION_DENIED */
export function throwRefusals(plan: Plan): void {
  const lines = sections.flatMap((section) =>
    plan
      .of(section)
      .saves.flatMap((save) =>
        save.refusal ? `You may not ${actionOf(section, save)}: ${save.refusal.message}` : [],
      ),
  );
  if (lines.length > 0)
    throw new MeshError("PERMISSION_DENIED", [...lines, "Nothing was changed."].join("\n"));
}

export function endedGrantsText(plan: Plan): string {
  if (plan.of(devices).deletions.length + plan.of(rules).deletions.length === 0) return "";
  return "Roles and tokens that name a deleted device or rule lose their rights to it, even if you add it again.\n";
}

interface Need {
  readonly change: string;
  readonly rights: readonly Access[];
}

/** It misses the devices and rules that the user may not list. The nodes check those when each change arrives. */
async function deviceNeeds(mesh: Caller, plan: Plan, granted: readonly Rule[]): Promise<Need[]> {
  const { deletions, saves } = plan.of(devices);
  if (deletions.length + saves.length === 0) return [];
  const { items } = await mesh.call(listDevices, {});
  const placed = ({ name, node, ...settings }: NewDevice): PlacedDevice => {
    const current = items.find((each) => each.name === name);
    return {
      name,
      node,
      settings,
      tripsByDefault: current?.tripsByDefault === true || undefined,
      protection: current?.state.protection,
    };
  };
  const seesRules = rulesAllow(granted, { verb: "list", resource: "rules" });
  const planned = resultOf(plan.of(devices)).map(({ spec }) => placed(spec));
  const uses = usesOf(seesRules ? await rules.load(mesh) : [], RULE_RIGHTS);
  const surroundings = { devices: () => planned, rules: () => uses };
  const rightsFor = (before?: NewDevice, after?: NewDevice): Access[] => [
    ...effectsOf({ before: before && placed(before), after: after && placed(after) }, surroundings).flatMap(
      ({ rights }) => rights,
    ),
    ...(before?.command === after?.command ? [] : [RUN_JOBS]),
  ];
  return [
    ...deletions.map((spec) => ({ change: `delete device ${spec.name}`, rights: rightsFor(spec) })),
    ...saves.map(({ before, label, spec }) => ({ change: `save ${label}`, rights: rightsFor(before, spec) })),
  ];
}

/** Whether users may end their own blocks is left to the nodes. */
async function ruleNeeds(mesh: Caller, plan: Plan, userName: string | undefined): Promise<Need[]> {
  const { deletions, saves } = plan.of(rules);
  const endsBlocks = [...deletions, ...saves.map(({ before }) => before)].some(
    (spec) => spec?.block !== undefined,
  );
  const stored = endsBlocks ? (await mesh.call(listRules, {})).items : [];
  const rightsToEnd = (spec: RuleSpec): Access[] =>
    stored.some(({ author, name }) => name === spec.name && author === userName)
      ? rightsToRun(spec, RULE_RIGHTS)
      : rightsToChange(spec, RULE_RIGHTS);
  return [
    ...deletions.map((spec) => ({
      change: `delete rule ${spec.name}`,
      rights: rightsToEnd(spec),
    })),
    ...saves.map(({ before, label, spec }) => ({
      change: `save ${label}`,
      rights: [...(before === undefined ? [] : rightsToEnd(before)), ...rightsOf(spec, RULE_RIGHTS)],
    })),
  ];
}

function accessFor(section: Section, verb: "create" | "delete" | "update", spec: Item): Access {
  if (section.accessFor !== undefined) return section.accessFor(verb, spec);
  const [{ key }, { name }] = [section, spec];
  if (key === "jobs") return RUN_JOBS;
  if (key === "templates")
    return { verb: verb === "delete" ? verb : "update", resource: "node-templates", name };
  // Changing an app is root on its node, as creating one is.
  if (key === "apps" && verb === "update") return { verb: "create", resource: key };
  return verb === "create" ? { verb, resource: key } : { verb, resource: key, name };
}
