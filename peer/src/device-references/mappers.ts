// The schemas that refer to devices, and how each of them does.
import { manifests } from "@pi-controller/catalog/manifests";
import {
  actorSchema,
  anyFormulaSchema,
  channelReferenceSchema,
  deviceNameSchema,
  mapFormula,
  mapText,
  type Rename,
  textWithFormulasSchema,
} from "@pi-controller/device-model";
import { deviceSettingsSchema } from "@pi-controller/devices/contract";
import { DEVICE_HOLDER, gpioViewSchema, SCRIPT_PURPOSE } from "@pi-controller/hardware/schemas";
import { ruleRequestSchema } from "@pi-controller/rules/contract";
import { type Resource, ruleSchema } from "@pi-controller/schema";
import { setTemplate, templateSchema, templateSpecSchema } from "@pi-controller/templates/contract";
import { viewSpecSchema } from "@pi-controller/views/contract";
import * as z from "zod";
import { isObject, type Mapper, mapperCompiler } from "./walk.ts";

/** Those whose names refer to devices. */
export const DEVICE_RESOURCES: readonly Resource[] = Object.keys(manifests.devices.resources);

const MAPPERS = new Map<z.core.$ZodType, Mapper>([
  [deviceNameSchema, ofText((name, rename) => rename(name))],
  [channelReferenceSchema, ofText((reference, rename) => reference.replace(/^[^.]+/, rename))],
  [anyFormulaSchema, ofText(mapFormula)],
  [textWithFormulasSchema, ofText(mapText)],
  [actorSchema, mapActor],
  [gpioViewSchema, mapReservation],
  [setTemplate.input, mapTemplate],
  [templateSchema, mapTemplate],
  [templateSpecSchema, mapTemplate],
]);

/** By kind: the schemas of the specs that histories, conflicts and the home file pass on without a type. */
export const SPECS: Readonly<Record<string, z.ZodType>> = {
  "api-tokens": z.object({ scope: z.array(ruleSchema) }),
  devices: deviceSettingsSchema,
  "node-templates": templateSpecSchema,
  roles: z.object({ rules: z.array(ruleSchema) }),
  // A conflict has the rule itself, and a history the stored record around it.
  rules: ruleRequestSchema.extend({ rule: z.object({ body: ruleRequestSchema }) }),
  views: viewSpecSchema,
};

/** @returns undefined if the schema refers to no device */
export const mapperOf = mapperCompiler((schema) =>
  schema instanceof z.ZodArray && schema.element === ruleSchema ? mapRights : MAPPERS.get(schema),
);

function ofText(map: (text: string, rename: Rename) => string): Mapper {
  return (value, rename) => (typeof value === "string" ? map(value, rename) : value);
}

function mapActor(value: unknown, rename: Rename): unknown {
  const { isThermostat, name } = actorSchema.safeParse(value).data ?? {};
  return isThermostat === true && name !== undefined ? { ...(value as object), name: rename(name) } : value;
}

/** Only answers have reservations. */
function mapReservation(value: unknown, rename: Rename): unknown {
  if (!isObject(value)) return value;
  const { holder, name, purpose } = value as z.infer<typeof gpioViewSchema>;
  if (holder.userName === DEVICE_HOLDER && name !== undefined) return { ...value, name: rename(name) };
  if (!purpose.startsWith(SCRIPT_PURPOSE)) return value;
  return { ...value, purpose: SCRIPT_PURPOSE + rename(purpose.slice(SCRIPT_PURPOSE.length)) };
}

/** The rules of a role or a scope. One that also covers other objects is split, so that those keep their names. */
function mapRights(value: unknown, rename: Rename): unknown {
  if (!Array.isArray(value)) return value;
  return value.flatMap((given: unknown) => {
    const rule = ruleSchema.safeParse(given).data;
    if (rule?.names === undefined || rule.names.every((name) => rename(name) === name)) return [given];
    const covered = rule.resources.includes("*") ? allResources() : rule.resources;
    const parts = [
      {
        ...rule,
        resources: covered.filter((each) => DEVICE_RESOURCES.includes(each)),
        names: rule.names.map(rename),
      },
      { ...rule, resources: covered.filter((each) => !DEVICE_RESOURCES.includes(each)) },
    ];
    return parts[0]?.resources.length === 0 ? [given] : parts.filter(({ resources }) => resources.length > 0);
  });
}

function allResources(): Resource[] {
  return Object.values(manifests).flatMap((manifest) =>
    "resources" in manifest ? Object.keys(manifest.resources) : [],
  );
}

/** In a template, the names of its own devices and sequences come before those of the mesh. */
function mapTemplate(value: unknown, rename: Rename): unknown {
  const { devices = [], rules = [] } = entriesSchema.safeParse(value).data ?? {};
  const own = [...devices, ...rules.filter(({ kind }) => kind === "sequence")].map(({ name }) => name);
  // A device whose other name is that of an entry stays as it is, or it would be taken for the entry.
  const renameOthers: Rename = (name) =>
    own.includes(name) || own.includes(rename(name)) ? name : rename(name);
  const withEntries = mapperOf(entriesWithReferences)?.(value, renameOthers);
  return mapperOf(instancesSchema)?.(withEntries, rename);
}

const entryListSchema = z.array(z.looseObject({ name: z.string() })).optional();
const entriesSchema = z.object({ devices: entryListSchema, rules: entryListSchema });
const entriesWithReferences = z.object({
  devices: z.array(deviceSettingsSchema),
  rules: z.array(ruleRequestSchema),
});
const instancesSchema = z.object({
  nodes: z.array(z.object({ devices: z.array(deviceNameSchema), edited: z.array(deviceNameSchema) })),
});
