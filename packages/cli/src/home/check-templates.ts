// Checks the entries of templates as a node does, but against the devices that the mesh will have after the plan.
import type { Caller } from "@pi-controller/cli-kit";
import type { DeviceInfo } from "@pi-controller/device-model";
import {
  checkInterlockAmong,
  checkTemplateDevice,
  checkWiring,
  infoOf,
  inOrderOfCreation,
  sequencePlan,
} from "@pi-controller/devices/checks";
import { listDevices } from "@pi-controller/devices/contract";
import { checkFormulas, checkRule, checkTemplateRule, placeProblems } from "@pi-controller/rules/checks";
import { type RuleRequest, type RuleSpec, ruleWithTimeZone } from "@pi-controller/rules/contract";
import { matchKey } from "@pi-controller/runtime/yaml";
import { fieldError, type NodeView } from "@pi-controller/schema";
import { ENTRY_KINDS, type TemplateSpec } from "@pi-controller/templates/contract";
import { type JobActionCheck, jobActionCheck } from "./check-job-actions.ts";
import { locationInMesh } from "./declared.ts";
import { deletedDevices, itemsToCheck, type Plan } from "./plan.ts";
import { type PlannedDevice, plannedDevice } from "./planned-device.ts";
import type { Place, Problems } from "./problems.ts";
import type { FileItem } from "./read-home.ts";
import { templateDeviceSchema, templates } from "./templates.ts";

interface Components {
  readonly mesh: Caller;
  readonly nodes: readonly NodeView[];
  readonly problems: Problems;
  readonly meshTimeZone: string | undefined;
  /** What the checks of a rule need, for the given devices. */
  readonly knowing: (infos: readonly DeviceInfo[]) => Parameters<typeof checkRule>[0];
}

interface Surroundings {
  /** The mesh's devices, without those that the template's hide. */
  readonly shared: readonly PlannedDevice[];
  readonly timeZone: string | undefined;
  readonly hasLocation: boolean;
  readonly checkJobActions: JobActionCheck;
}

/** A template's devices are on no particular node. */
const node = "";

/** @param planned the devices that the plan knows. It has not loaded the mesh's unless the file has devices or rules */
export async function checkTemplates(
  components: Components,
  plan: Plan,
  planned: readonly PlannedDevice[],
): Promise<void> {
  const { mesh, meshTimeZone, problems } = components;
  const items = itemsToCheck(plan, templates);
  if (items.every(({ spec }) => spec.devices.length + spec.rules.length === 0)) return;
  const decided = new Set([...planned.map(({ name }) => name), ...deletedDevices(plan)]);
  const others = (await mesh.call(listDevices, {})).items
    .filter(({ name }) => !decided.has(name))
    .map(({ channels, name, node, settings }) => ({ channels, name, node, settings, resource: "" }));
  const timeZone = plan.timeZone?.after ?? meshTimeZone;
  const hasLocation = (plan.location ?? (await locationInMesh(mesh))) !== undefined;
  const checkJobActions = jobActionCheck(mesh, problems, plan);
  for (const template of items) {
    if (!hasUniqueNames(problems, template)) continue;
    const sequences = template.spec.rules
      .filter((rule) => rule["kind"] === "sequence")
      .map(({ name }) => ({ ...sequencePlan({ name }), name, node }));
    const hiding = [...template.spec.devices, ...sequences].map(({ name }) => name);
    const shared = [...planned, ...others].filter(({ name }) => !hiding.includes(name));
    const own = await checkDevices(components, template, shared);
    // Rules would report every faulty device as missing.
    if (own.length < template.spec.devices.length) continue;
    await checkRules(components, template, [...sequences, ...own], {
      checkJobActions,
      shared,
      timeZone,
      hasLocation,
    });
  }
}

function hasUniqueNames(problems: Problems, template: FileItem<TemplateSpec>): boolean {
  let isUnique = true;
  for (const [kind] of ENTRY_KINDS) {
    const names = template.spec[kind].map(({ name }) => name);
    for (const [index, name] of names.entries()) {
      if (names.indexOf(name) === index) continue;
      const message = `is already used on line ${placeOf(template, kind, names.indexOf(name)).node.line}`;
      problems.addField(placeOf(template, kind, index), { field: "name", message });
      isUnique = false;
    }
  }
  return isUnique;
}

/** @returns those that are in order */
async function checkDevices(
  { nodes, problems }: Components,
  template: FileItem<TemplateSpec>,
  shared: readonly PlannedDevice[],
): Promise<PlannedDevice[]> {
  const entries = template.spec.devices.map((entry) => templateDeviceSchema.parse(entry));
  const own: PlannedDevice[] = [];
  for (const entry of inOrderOfCreation(entries, (each) => each)) {
    const { name, ...settings } = entry;
    await problems.attempt(placeOf(template, "devices", entries.indexOf(entry)), async () => {
      checkTemplateDevice(entry, entries);
      const device = await plannedDevice({ ...settings, name, node }, [...own, ...shared], nodes);
      checkWiring(device, own);
      checkInterlockAmong(settings, own, []);
      own.push(device);
    });
  }
  return own;
}

async function checkRules(
  { knowing, problems }: Components,
  template: FileItem<TemplateSpec>,
  own: readonly PlannedDevice[],
  { checkJobActions, hasLocation, shared, timeZone }: Surroundings,
): Promise<void> {
  const infosOf = (devices: readonly PlannedDevice[]) => devices.map((each) => infoOf(each, each.node));
  const ownInfos = infosOf(own);
  const known = knowing([...ownInfos, ...infosOf(shared)]);
  const earlier: RuleSpec[] = [];
  for (const [index, entry] of template.spec.rules.entries()) {
    const place = placeOf(template, "rules", index);
    await problems.attempt(place, async () => {
      const spec = ruleWithTimeZone(entry as RuleRequest, () => {
        if (timeZone !== undefined) return timeZone;
        throw fieldError("Invalid rule", "when.timeZone", "is required, because the mesh has no time zone");
      });
      checkTemplateRule(spec, ownInfos);
      await checkFormulas(known.devices, spec);
      checkRule(known, spec, earlier);
      await checkJobActions(place, spec);
      for (const problem of placeProblems(spec, { location: hasLocation, timeZone: timeZone !== undefined }))
        problems.addField(place, problem);
      earlier.push(spec);
    });
  }
}

function placeOf(template: FileItem<TemplateSpec>, kind: "devices" | "rules", index: number): Place {
  const entries = template.node.kind === "map" ? template.node.entries : [];
  const list = entries.find(({ key }) => matchKey(key, [kind]))?.value;
  return {
    label: `${template.label}: ${kind === "devices" ? "device" : "rule"} ${template.spec[kind][index]?.name}`,
    node: (list?.kind === "list" ? list.items[index] : list) ?? template.node,
  };
}
