// The sections of a home file: what their items look like, and how they are read from a mesh and written to it.

import { isDeepStrictEqual } from "node:util";
import { askPassword } from "@pi-controller/cli-kit";
import { inOrderOfCreation } from "@pi-controller/devices/checks";
import {
  createDevice,
  type DeviceSettings,
  deleteDevice,
  listDevices,
  type NewDevice,
  updateDevice,
} from "@pi-controller/devices/contract";
import {
  deleteJob,
  getJob,
  type JobSpec,
  jobInTimeZone,
  jobNameSchema,
  jobRequestSchema,
  jobWithTimeZone,
  listJobs,
  pauseJob,
  resumeJob,
  secretNameSchema,
  submitJob,
} from "@pi-controller/jobs/contract";
import { isSensorJob } from "@pi-controller/jobs/contract/sensor-jobs";
import {
  createRule,
  deleteRule,
  listRules,
  needsPassword,
  onlyPauses,
  outputsOf,
  type RuleSpec,
  ruleInTimeZone,
  ruleRequestSchema,
  ruleWithTimeZone,
  specOf,
  timeZoneOfRule,
  updateRule,
  withoutNeedlessOnStale,
} from "@pi-controller/rules/contract";
import { MeshError, standardUnit } from "@pi-controller/schema";
import { savePending } from "@pi-controller/schema/save-pending";
import * as z from "zod";
import { apps } from "./apps.ts";
import { clusters } from "./clusters.ts";
import { declaredSections, location, nodes, timeZone, views } from "./declared.ts";
import { quotas } from "./quotas.ts";
import type { Item, Section } from "./section.ts";
import { instancesOf, templates } from "./templates.ts";
import { apiTokens, roles, users } from "./users.ts";

export const devices: Section<NewDevice> = {
  key: "devices",
  noun: "device",
  schema: createDevice.input.omit({ allowPending: true, secrets: true }),
  inOrderOfSaving: (items) => inOrderOfCreation(items, ({ spec }) => spec),
  managed: (mesh) => instancesOf(mesh, "devices"),
  async load(mesh) {
    const { items } = await mesh.call(listDevices, {});
    return items
      .filter(({ definedByRule, missing }) => missing !== true && definedByRule === undefined)
      .map(({ name, node, settings }) => ({ name, node, ...withStandardUnits(settings) }));
  },
  save: (mesh, spec, before) =>
    savePending((field) =>
      before === undefined
        ? mesh.call(createDevice, { ...spec, ...field })
        : mesh.call(updateDevice, { ...spec, ...field, replace: true }),
    ),
  batchable(spec, before) {
    const isMoved = before !== undefined && before.node !== spec.node;
    if (isMoved || involvesOthers(spec) || (before !== undefined && involvesOthers(before))) return undefined;
    return {
      // Two nodes that save at the same time could both take one plug.
      group: spec.mqtt === undefined ? "devices" : `MQTT devices on ${spec.node}`,
      save:
        before === undefined
          ? { procedure: "devices.create", input: spec }
          : { procedure: "devices.update", input: { ...spec, replace: true } },
    };
  },
  remove: (mesh, { name }) =>
    mesh.call(deleteDevice, { name }).catch((error: unknown) => {
      const needsForce =
        error instanceof MeshError && error.details.fields?.some(({ field }) => field === "force");
      if (needsForce !== true) throw error;
      return mesh.call(deleteDevice, { name, force: true });
    }),
};

/** Whether a device refers to other devices, or has a job that runs its command. */
function involvesOthers({ formula, interlock, sensor, source }: DeviceSettings): boolean {
  return (formula ?? interlock ?? sensor) !== undefined || source === "command";
}

/** A node keeps the spelling of a stored unit, such as `m3`. Another spelling of the same unit is not a change. */
function withStandardUnits(settings: DeviceSettings): DeviceSettings {
  const standard = <Part extends Pick<DeviceSettings, "unit">>(part: Part): Part =>
    part.unit === undefined ? part : { ...part, unit: standardUnit(part.unit) };
  const { calibration } = settings;
  if (calibration === undefined) return standard(settings);
  const channels = Object.entries(calibration).map(([name, each]) => [name, standard(each)] as const);
  return { ...settings, calibration: Object.fromEntries(channels) };
}

/** A sequence is saved as a rule, but a file lists it with the devices. */
export function isSequence(item: Item): boolean {
  return "kind" in item && item.kind === "sequence";
}

/** A saved `onStale: off` is a protection, so it is kept when the file omits it. Not so in a rule that pauses an output, whose pause would never end. */
function ruleSatisfies(stored: RuleSpec, wanted: RuleSpec): boolean {
  if (isDeepStrictEqual(withoutNeedlessOnStale(stored), wanted)) return true;
  const pauses = outputsOf(wanted).some((output) => onlyPauses(wanted, output));
  return !pauses && isDeepStrictEqual(stored, { ...wanted, onStale: wanted.onStale ?? "off" });
}

export const rules: Section<RuleSpec> = {
  key: "rules",
  noun: "rule",
  schema: ruleRequestSchema,
  inOrderOfSaving: (items) =>
    items.toSorted((one, other) => Number(!one.spec.block) - Number(!other.spec.block)),
  timeZoneOf: timeZoneOfRule,
  inTimeZone: (rule, timeZone) => ruleInTimeZone(rule, timeZone),
  withTimeZone: (rule, timeZone) => ruleWithTimeZone(rule, () => timeZone),
  load: async (mesh) => (await mesh.call(listRules, {})).items.map(specOf),
  managed: (mesh) => instancesOf(mesh, "rules"),
  shortened: withoutNeedlessOnStale,
  satisfies: ruleSatisfies,
  unfinished: async (mesh) =>
    (await mesh.call(listRules, {})).items
      .filter(({ needsSaving }) => needsSaving === true)
      .map(({ name }) => name),
  async save(mesh, spec, before, environment) {
    const request = needsPassword(spec) ? { ...spec, password: await askPassword(environment) } : spec;
    return savePending((field) =>
      mesh.call(before === undefined ? createRule : updateRule, { ...request, ...field }),
    );
  },
  batchable(spec, before) {
    if (needsPassword(spec)) return undefined;
    // Sequences and thermostats define devices, which later rules may refer to.
    if ([spec, before].some((rule) => (rule?.kind ?? rule?.thermostat) !== undefined)) return undefined;
    return {
      group: spec.block === undefined ? "rules" : "blocks",
      save: { procedure: before === undefined ? "rules.create" : "rules.update", input: spec },
    };
  },
  remove: (mesh, { name }) => savePending((field) => mesh.call(deleteRule, { name, ...field })),
};

const homeJobSchema = jobRequestSchema.extend({
  name: jobNameSchema,
  paused: z.boolean().default(false),
  /** Only their names; see `secretVariable`. */
  secrets: z
    .array(secretNameSchema, "must be a list of names; the values do not belong in this file")
    .transform((names) => [...new Set(names)].toSorted())
    .default([]),
});
export type HomeJob = z.infer<typeof homeJobSchema> & JobSpec;

/** The environment variable with a secret's value. The prefix keeps a file from sending any other variable to a job. */
export function secretVariable(name: string): string {
  return `PICTL_SECRET_${name}`;
}

/** Whether a job must be submitted, rather than only paused or resumed. */
export function needsSubmission(job: HomeJob, before: HomeJob | undefined): boolean {
  return !isDeepStrictEqual(
    { ...before, paused: job.paused },
    jobWithTimeZone(job, before?.schedule?.timeZone),
  );
}

export const jobs: Section<HomeJob> = {
  key: "jobs",
  noun: "job",
  schema: homeJobSchema,
  timeZoneOf: ({ schedule }) => schedule?.timeZone,
  inTimeZone: jobInTimeZone,
  withTimeZone: jobWithTimeZone,
  async load(mesh) {
    const loaded: HomeJob[] = [];
    // The first page has all schedules and services.
    const { items } = await mesh.call(listJobs, { limit: 1 });
    for (const { id, name } of items.filter(({ kind }) => kind !== "once")) {
      const { secretNames, spec, state } = await mesh.call(getJob, { id });
      if (spec === null)
        throw new MeshError(
          "PERMISSION_DENIED",
          `Reading the job ${name} needs the right to get job-execution`,
        );
      if (isSensorJob(spec)) continue;
      loaded.push({ ...spec, name, paused: state === "paused", secrets: secretNames.toSorted() });
    }
    return loaded;
  },
  save(mesh, job, before, { env }) {
    if (!needsSubmission(job, before)) return mesh.call(job.paused ? pauseJob : resumeJob, { id: job.name });
    const secrets = Object.fromEntries(job.secrets.map((name) => [name, env[secretVariable(name)] ?? ""]));
    return mesh.call(submitJob, { ...job, secrets });
  },
  remove: (mesh, { name }) => mesh.call(deleteJob, { id: name }),
};

/**
 * In the order in which they are saved: rules refer to devices and jobs, templates to labels, and apps and clusters take longest. Users
 * come last, because the change may take away a right of the user who applies the file. The time zone comes after the settings, since
 * it saves those again that follow it, which would outdate the revisions in the plan.
 */
export const sections: readonly Section[] = [
  location,
  nodes,
  roles,
  ...declaredSections,
  timeZone,
  devices,
  jobs,
  templates,
  rules,
  views,
  apps,
  clusters,
  quotas,
  apiTokens,
  users,
];
