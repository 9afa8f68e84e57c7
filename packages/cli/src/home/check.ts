// Finds what the nodes would refuse, with the features' own checks, against the mesh as it will be after the plan.
import { manifests } from "@pi-controller/catalog/manifests";
import type { Caller } from "@pi-controller/cli-kit";
import { checkInterlockAmong, checkWiring, planDevice } from "@pi-controller/devices/checks";
import { jobKindOf, planJob } from "@pi-controller/jobs/contract";
import { checkRule } from "@pi-controller/rules/checks";
import { inputOf, outputsOf } from "@pi-controller/rules/contract";
import { coreManifest, type Manifest, type NodeView } from "@pi-controller/schema";
import { resolveSensor } from "@pi-controller/sensors/checks";
import { type Plan, resultOf } from "./plan.ts";
import type { Problems } from "./problems.ts";
import { devices, type Item, jobs, needsSubmission, rules, secretVariable } from "./sections.ts";

export interface CheckComponents {
  readonly mesh: Caller;
  readonly nodes: readonly NodeView[];
  readonly env: NodeJS.ProcessEnv;
  readonly problems: Problems;
}

type PlannedDevice = Awaited<ReturnType<typeof planDevice>> & {
  readonly name: string;
  readonly node: string;
};

const sensors = { describe: async (source: Parameters<typeof resolveSensor>[0]) => resolveSensor(source) };

/** @throws UsageError with the line and field of every problem */
export async function checkPlan(components: CheckComponents, plan: Plan): Promise<void> {
  const planned = await checkDevices(components, plan);
  await checkJobs(components, plan);
  // Rules would report every faulty device as missing.
  components.problems.throwIfAny();
  await checkRules(components, plan, planned);
  components.problems.throwIfAny();
}

async function checkDevices({ nodes, problems }: CheckComponents, plan: Plan): Promise<PlannedDevice[]> {
  const planned: PlannedDevice[] = [];
  const saved = new Set(plan.of(devices).saves.map(({ spec }) => spec.name));
  const nameOf = (id: string): string => nodes.find((node) => node.id === id)?.name ?? id;
  for (const { place, spec } of resultOf(plan.of(devices))) {
    const { name, node, ...settings } = spec;
    const add = async (): Promise<void> => {
      const device = await planDevice(settings, sensors);
      const others = planned.filter((other) => other.node === node);
      if (place !== undefined) checkWiring(device, others);
      if (saved.has(name) && settings.interlock !== undefined) {
        const elsewhere = planned
          .filter((other) => other.node !== node)
          .map((other) => ({ ...other, nodeName: nameOf(other.node) }));
        checkInterlockAmong(settings, others, elsewhere);
      }
      planned.push({ ...device, name, node });
    };
    await (place === undefined ? add() : problems.attempt(place, add));
  }
  for (const save of plan.of(devices).saves) {
    const node = nodes.find(({ id }) => id === save.spec.node);
    if (node?.membership.state === "alive" || node?.membership.state === "suspect") continue;
    problems.addField(save, {
      field: "node",
      message: `${node?.name ?? save.spec.node} is down or was shut down`,
    });
  }
  return planned;
}

async function checkJobs({ env, mesh, problems }: CheckComponents, plan: Plan): Promise<void> {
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
    await problems.attempt(save, () => mesh.call(planJob, spec));
  }
}

async function checkRules(
  { nodes, problems }: CheckComponents,
  plan: Plan,
  planned: readonly PlannedDevice[],
): Promise<void> {
  const deviceOf = (name: string | undefined) => {
    const device = planned.find((each) => each.name === name);
    if (device === undefined) return undefined;
    const { kind, pulseMs } = device.settings;
    return { ...device, kind, displayName: device.name, momentary: pulseMs !== undefined };
  };
  const known = {
    devices: { get: deviceOf },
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
  const schedules = resultOf(plan.of(jobs)).filter(({ spec }) => jobKindOf(spec) === "schedule");
  const all = resultOf(plan.of(rules)).map(({ spec }) => spec);
  const { saves, unchanged } = plan.of(rules);
  // A rule that was broken before must not stop an exported file from being applied, unless devices or jobs change.
  const isAffected = [devices, jobs].some(
    (section) => plan.of<Item>(section).deletions.length + plan.of<Item>(section).saves.length > 0,
  );
  for (const item of isAffected ? [...saves, ...unchanged] : saves) {
    const { spec } = item;
    const node = spec.node ?? deviceOf(outputsOf(spec)[0] ?? inputOf(spec))?.node ?? "";
    await problems.attempt(item, () => checkRule(known, spec, node, all));
    for (const [index, action] of (spec.actions ?? []).entries()) {
      if (action.type !== "job" || schedules.some((job) => job.spec.name === action.job)) continue;
      problems.addField(item, {
        field: `actions[${index}].job`,
        message: `there is no scheduled job named ${action.job}`,
      });
    }
  }
}
