// The schemas that refer to devices, and how each of them does.
import { isDeepStrictEqual } from "node:util";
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
import { type Resource, type Rule, ruleSchema } from "@pi-controller/schema";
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
  rules: ruleRequestSchema,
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

/**
 * The rules of a role or a scope. One that also covers other objects is split, so that those keep their names. Translating it
 * back joins the parts again, so a role reads as it was saved.
 */
function mapRights(value: unknown, rename: Rename): unknown {
  const given = z.array(ruleSchema).safeParse(value).data;
  if (given === undefined) return value;
  const mapped: { readonly rule: Rule; readonly formerNames: Rule["names"] }[] = [];
  for (const part of given.flatMap((rule) => split(rule, rename))) {
    const { names, resources } = part;
    const rule = names && resources.every(isOfDevices) ? { ...part, names: names.map(rename) } : part;
    const last = mapped.at(-1);
    const haveMet =
      last !== undefined &&
      !isDeepStrictEqual(last.formerNames, names) &&
      isDeepStrictEqual({ ...last.rule, resources }, rule);
    if (haveMet) mapped.pop();
    mapped.push({ rule: haveMet ? joined(last.rule, rule) : rule, formerNames: names });
  }
  return mapped.map(({ rule }) => rule);
}

function isOfDevices(resource: Resource): boolean {
  return DEVICE_RESOURCES.includes(resource);
}

/** Each part covers only devices or none. The resources keep their order. */
function split(rule: Rule, rename: Rename): Rule[] {
  if (rule.names === undefined || rule.names.every((name) => rename(name) === name)) return [rule];
  const covered = rule.resources.includes("*") ? allResources() : rule.resources;
  const runs: Resource[][] = [];
  for (const resource of covered) {
    const run = runs.at(-1);
    if (run?.every((each) => isOfDevices(each) === isOfDevices(resource))) run.push(resource);
    else runs.push([resource]);
  }
  return runs.map((resources) => ({ ...rule, resources }));
}

function joined(one: Rule, other: Rule): Rule {
  const resources = [...one.resources, ...other.resources];
  return { ...one, resources: isDeepStrictEqual(resources, allResources()) ? ["*"] : resources };
}

/** Those of devices come first, so that `*` is split into only two parts. */
function allResources(): Resource[] {
  const all = Object.values(manifests).flatMap((manifest) =>
    "resources" in manifest ? Object.keys(manifest.resources) : [],
  );
  return [...new Set([...DEVICE_RESOURCES, ...all])];
}

/** In a template, the names of its own devices and sequences come before those of the mesh. */
function mapTemplate(value: unknown, rename: Rename): unknown {
  const own = ownNamesOf(value);
  // Saves and renames refuse a clash with an entry, but concurrent ones can cause it. The device must not become the entry then.
  const renameOthers: Rename = (name) =>
    own.includes(name) || own.includes(rename(name)) ? name : rename(name);
  const withEntries = mapperOf(entriesWithReferences)?.(value, renameOthers);
  return mapperOf(instancesSchema)?.(withEntries, rename);
}

function ownNamesOf(template: unknown): string[] {
  const { devices = [], rules = [] } = entriesSchema.safeParse(template).data ?? {};
  return [...devices, ...rules.filter(({ kind }) => kind === "sequence")].map(({ name }) => name);
}

/** A device of the mesh that the template uses, and that the translation would turn into one of the template's own entries. */
export function clashIn(template: unknown, rename: Rename): string | undefined {
  const own = ownNamesOf(template);
  let clash: string | undefined;
  mapperOf(entriesWithReferences)?.(template, (name) => {
    if (!own.includes(name) && own.includes(rename(name))) clash = name;
    return name;
  });
  return clash;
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
