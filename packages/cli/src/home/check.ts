// Finds what the nodes would refuse, with the features' own checks, against the mesh as it will be after the plan.

import { manifests } from "@pi-controller/catalog/manifests";
import type { Caller } from "@pi-controller/cli-kit";
import { type DeviceInfo, devicesInFormula } from "@pi-controller/device-model";
import { checkInterlockAmong, checkWiring, infoOf, inOrderOfCreation } from "@pi-controller/devices/checks";
import { listDevices, MAX_DEVICES_PER_NODE, type NewDevice } from "@pi-controller/devices/contract";
import { jobKindOf, MAX_CLUSTER_SCHEDULES, MAX_STANDING_JOBS, planJob } from "@pi-controller/jobs/contract";
import { checkFormulas, checkRule, placeProblems } from "@pi-controller/rules/checks";
import { devicesOf, MAX_RULES_PER_NODE, type RuleSpec } from "@pi-controller/rules/contract";
import { coreManifest, type Manifest, MeshError, type NodeView } from "@pi-controller/schema";
import { jobActionCheck } from "./check-job-actions.ts";
import { checkPins } from "./check-pins.ts";
import { checkTemplates } from "./check-templates.ts";
import { checkViews } from "./check-views.ts";
import { locationInMesh, views } from "./declared.ts";
import { deletedDevices, itemsToCheck, type Plan, resultOf } from "./plan.ts";
import {
  devicesOfRules,
  type PlannedDevice,
  plannedDevice,
  uncheckedThermostat,
  withNodes,
} from "./planned-device.ts";
import type { Problems } from "./problems.ts";
import type { Item } from "./section.ts";
import type { SectionPlan } from "./section-plan.ts";
import { devices, jobs, needsSubmission, rules, secretVariable, sections } from "./sections.ts";

export interface CheckComponents {
  readonly mesh: Caller;
  readonly nodes: readonly NodeView[];
  readonly env: NodeJS.ProcessEnv;
  readonly problems: Problems;
  readonly meshTimeZone: string | undefined;
}

/**
 * @returns the devices as they will be after the plan
 * @throws UsageError with the line and field of every problem
 */
export async function checkPlan(components: CheckComponents, plan: Plan): Promise<DeviceInfo[]> {
  const nameOf = (id: string): string => components.nodes.find((node) => node.id === id)?.name ?? id;
  checkCount(components, plan.of(devices), MAX_DEVICES_PER_NODE, ({ node }) => `devices on ${nameOf(node)}`);
  checkCount(components, plan.of(jobs), MAX_STANDING_JOBS, ({ placement }) =>
    placement.kind === "cluster" ? undefined : "schedules and services",
  );
  checkCount(components, plan.of(jobs), MAX_CLUSTER_SCHEDULES, ({ placement }) =>
    placement.kind === "cluster" ? `schedules in cluster ${placement.cluster}` : undefined,
  );
  for (const section of sections)
    checkCount(components, plan.of(section), section.limit ?? Infinity, () => `${section.noun}s`);
  components.problems.throwIfAny();
  const planned = await checkDevices(components, plan);
  await checkJobs(components, plan);
  // Rules would report every faulty device as missing.
  components.problems.throwIfAny();
  await checkPins(components.mesh, plan, components.problems);
  const ofRules = devicesOfRules(
    resultOf(plan.of(rules)).map(({ spec }) => spec),
    planned,
  );
  const infos = [...planned, ...ofRules].map((device) => infoOf(device, device.node));
  await checkRules(components, plan, infos);
  await checkPlace(components, plan);
  await checkTemplates({ ...components, knowing: (each) => knowing(components.nodes, each) }, plan, [
    ...planned,
    ...ofRules,
  ]);
  await checkViews(components, plan.of(views), { planned: infos, deleted: deletedDevices(plan) });
  components.problems.throwIfAny();
  return withNodes(infos, components.nodes);
}

/**
 * Reports the first new item that exceeds a limit.
 *
 * @param groupOf names what the limit applies to, such as `devices on pi-a`; undefined for an item that does not count
 */
function checkCount<Spec extends Item>(
  { problems }: Pick<CheckComponents, "problems">,
  section: SectionPlan<Spec>,
  limit: number,
  groupOf: (spec: Spec) => string | undefined,
): void {
  const counts = new Map<string | undefined, number>();
  for (const { place, spec } of resultOf(section)) {
    const group = groupOf(spec);
    const count = (counts.get(group) ?? 0) + 1;
    counts.set(group, count);
    if (group !== undefined && place !== undefined && count === limit + 1)
      problems.addField(place, { field: "", message: `there can be at most ${limit} ${group}` });
  }
}

async function checkDevices(
  { mesh, nodes, problems }: CheckComponents,
  plan: Plan,
): Promise<PlannedDevice[]> {
  const planned: PlannedDevice[] = [];
  const faulty = new Set<string | undefined>();
  const saved = new Set(plan.of(devices).saves.map(({ spec }) => spec.name));
  const nameOf = (id: string): string => nodes.find((node) => node.id === id)?.name ?? id;
  // A thermostat or formula that was broken before must not stop an exported file from being applied, unless devices change.
  const isAffected = saved.size + plan.of(devices).deletions.length > 0;
  for (const { place, spec } of inOrderOfCreation(resultOf(plan.of(devices)), (each) => each.spec)) {
    const { name, node, ...settings } = spec;
    // A thermostat would report its faulty sensor or output as missing.
    if ([settings.sensor, settings.output, settings.heat, settings.cool].some((name) => faulty.has(name)))
      continue;
    if (devicesInFormula(settings.formula).some((input) => faulty.has(input))) {
      faulty.add(name);
      continue;
    }
    const add = async (): Promise<void> => {
      const isUnchecked = place === undefined || !isAffected;
      const inputs =
        settings.formula === undefined ? planned : await formulaInputs(mesh, plan, spec, planned);
      const device =
        isUnchecked && spec.kind === "thermostat"
          ? uncheckedThermostat(spec, planned)
          : await plannedDevice(spec, isUnchecked ? undefined : inputs, nodes);
      const others = planned.filter((other) => other.node === node);
      if (place !== undefined) checkWiring(device, others);
      if (saved.has(name) && settings.interlock !== undefined) {
        const elsewhere = planned
          .filter((other) => other.node !== node)
          .map((other) => ({ ...other, nodeName: nameOf(other.node) }));
        checkInterlockAmong(settings, others, elsewhere);
      }
      planned.push(device);
    };
    await (place === undefined ? add() : problems.attempt(place, add));
    if (planned.at(-1)?.name !== name) faulty.add(name);
  }
  for (const save of plan.of(devices).saves) {
    if (!nodes.some(({ id }) => id === save.spec.node))
      problems.addField(save, { field: "node", message: `${save.spec.node} is not a node of this mesh` });
  }
  return planned;
}

/** Adds the later formulas, so that a cycle is reported as one, and the devices that the mesh's rules define. */
async function formulaInputs(
  mesh: Caller,
  plan: Plan,
  { formula }: NewDevice,
  planned: readonly PlannedDevice[],
): Promise<readonly PlannedDevice[]> {
  const isPlanned = (name: string): boolean => planned.some((each) => each.name === name);
  if (devicesInFormula(formula).every(isPlanned)) return planned;
  const later = resultOf(plan.of(devices))
    .filter(({ spec }) => spec.formula !== undefined && !isPlanned(spec.name))
    .map(({ spec }) => ({ name: spec.name, node: spec.node, settings: spec, channels: [] }));
  const ofRules = (await mesh.call(listDevices, {})).items.filter(
    ({ definedByRule }) => definedByRule !== undefined,
  );
  const ofFile = devicesOfRules(
    plan.of(rules).saves.map(({ spec }) => spec),
    planned,
  );
  const others = [...later, ...ofRules].map(({ channels, name, node, settings }) => ({
    name,
    node,
    settings,
    channels,
    resource: "",
  }));
  return [...planned, ...ofFile, ...others];
}

async function checkJobs({ env, mesh, problems }: CheckComponents, plan: Plan): Promise<void> {
  // A node also counts the jobs that the plan deletes.
  const unlessRoomIsMade = (error: unknown): void => {
    const isFull = error instanceof MeshError && error.code === "RESOURCE_EXHAUSTED";
    if (!isFull || plan.of(jobs).deletions.length === 0) throw error;
  };
  for (const save of plan.of(jobs).saves.filter(({ before, spec }) => needsSubmission(spec, before))) {
    const { paused: _, secrets, ...spec } = save.spec;
    if (jobKindOf(spec) === "once") {
      problems.addField(save, {
        field: "schedule",
        message: "is required, unless the job has service: true",
      });
    }
    for (const variable of secrets.map(secretVariable).filter((name) => !env[name])) {
      problems.addField(save, {
        field: "secrets",
        message: `saving this job needs the environment variable ${variable}`,
      });
    }
    await problems.attempt(save, () => mesh.call(planJob, spec).catch(unlessRoomIsMade));
  }
}

/** Finds the rules that need a time zone or location which neither the mesh nor the file has. */
async function checkPlace({ mesh, meshTimeZone, problems }: CheckComponents, plan: Plan): Promise<void> {
  const timeZone = (plan.timeZone ?? meshTimeZone) !== undefined;
  const find = (location: boolean) =>
    plan
      .of(rules)
      .saves.flatMap((save) =>
        Array.from(placeProblems(save.spec, { location, timeZone }), (problem) => ({ problem, save })),
      );
  if (find(false).length === 0) return;
  const hasLocation = (plan.location ?? (await locationInMesh(mesh))) !== undefined;
  for (const { problem, save } of find(hasLocation)) problems.addField(save, problem);
}

/** What the checks of a rule need to know of the mesh. */
function knowing(nodes: readonly NodeView[], infos: readonly DeviceInfo[]): Parameters<typeof checkRule>[0] {
  const readable = withNodes(infos, nodes);
  return {
    devices: { get: (name) => readable.find((each) => each.name === name), list: () => infos },
    eventLog: {
      types: () =>
        [coreManifest, ...Object.values<Manifest>(manifests)].flatMap(({ events = {} }) =>
          Object.keys(events),
        ),
    },
    nodes: {
      all: () => nodes.map(({ id }) => id),
      nameOf: (id: string) => nodes.find((node) => node.id === id)?.name ?? id,
    },
  };
}

async function checkRules(
  { mesh, nodes, problems }: CheckComponents,
  plan: Plan,
  infos: readonly DeviceInfo[],
): Promise<void> {
  const deviceOf = (name: string | undefined) => infos.find((each) => each.name === name);
  const known = knowing(nodes, infos);
  const nodeOf = (spec: RuleSpec): string => spec.node ?? deviceOf(devicesOf(spec)[0])?.node ?? "";
  checkCount({ problems }, plan.of(rules), MAX_RULES_PER_NODE, (spec) =>
    nodeOf(spec) === "" ? undefined : `rules on ${known.nodes.nameOf(nodeOf(spec))}`,
  );
  problems.throwIfAny();
  const checkJobActions = jobActionCheck(mesh, problems, plan);
  const all = resultOf(plan.of(rules)).map(({ spec }) => spec);
  for (const item of itemsToCheck(plan, rules)) {
    const { spec } = item;
    await problems.attempt(item, async () => {
      await checkFormulas(known.devices, spec);
      checkRule(known, spec, all);
    });
    await checkJobActions(item, spec);
  }
}
