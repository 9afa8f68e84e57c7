// The home file, from the zod schemas of its sections and from the way in which pictl reads their fields.

import { isSingle } from "../../../packages/cli/src/home/section.ts";
import { devices, rules, sections } from "../../../packages/cli/src/home/sections.ts";
import { type Field, fieldsOfObject, type ValueType } from "../../../packages/cli/src/input/fields.ts";
import { IMPLIED_TYPES } from "../../../packages/cli/src/input/implied-type.ts";
import { settingDefaults, settingsOfKind } from "../../../packages/features/devices/src/contract/settings.ts";
import { conditionSchema } from "../../../packages/features/rules/src/contract/conditions.ts";
import { capitalized } from "../markdown.ts";
import {
  boolean,
  either,
  type FileField,
  type FileFormat,
  mapOf,
  object,
  optional,
  type Shape,
  text,
} from "./model.ts";

/** The part of JSON Schema that zod generates for these sections. */
interface Generated {
  readonly $ref?: string;
  readonly type?: string;
  readonly description?: string;
  readonly default?: unknown;
  readonly const?: string | number;
  readonly enum?: readonly (string | number)[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly items?: Generated;
  readonly properties?: Readonly<Record<string, Generated>>;
  readonly additionalProperties?: Generated | false;
  readonly required?: readonly string[];
  readonly anyOf?: readonly Generated[];
  readonly oneOf?: readonly Generated[];
}

/** For the fields that the API does not describe: by key, or by their table's title and key. */
const MEANINGS: Readonly<Record<string, string>> = {
  type: "Selects this form",
  kind: "Selects this form",
  op: "Selects this form",
  sha256: "The hash that `pictl jobs files upload` prints",
  "Job inputs bytes": "The file's size",
  "Cluster network": "Its address ranges, and how pods reach each other",
  "Cluster nodes node": "The node's name",
  "Cluster nodes role": "By default, the plan chooses it",
  verbs: "What the rule allows, such as `get`; `*` for all verbs",
  resources: "What it applies to, such as `devices`; `*` for all resources",
  namespaces: "Only in these namespaces",
  names: "Only the objects with these names",
  "Backup target node": "The node that makes the copies",
  "Backup target place": "The folder, or the server's address",
  "Backup target kind": "How it is reached",
  "Backup target standbys": "The other nodes that have a server's login",
  "Cluster template description": "What the template is for",
  "Image architectures": "The processors that it runs on",
  "Image exposedPorts": "The TCP ports of its `EXPOSE` instructions",
  "K3s file sha256": "The file's hash",
  "K3s file bytes": "The file's size",
  "Package sha256": "The file's hash",
  "Package bytes": "The file's size",
  "Window for Debian's updates timeZone": "The time zone of `at`",
  "Version for catching up version": "The version that nodes install by themselves",
  "MQTT connection url": "The broker's address",
  "MQTT connection userName": "The user name at the broker",
  "MQTT connection caCertificate": "The certificate of the broker's authority",
  "MQTT connection role": "The role whose rights decide what is published and may be operated",
  "MQTT connection discoveryPrefix": "The prefix of Home Assistant's discovery topics",
  "MQTT connection baseTopic": "The prefix of the devices' topics",
  mode: "Selects this form",
  device: "The device's name",
  above: "Fire when the reading rises above this",
  below: "Fire when the reading falls below this",
  event: "The event's type, such as jobs.run.failed",
  at: "The time of day, such as 7:30",
  value: "What to set the device to",
  title: "The alert's title",
  text: "The alert's text",
  severity: "The alert's severity",
  offset: "Added to the reading, after scaling",
  scale: "Multiplies the reading",
  unit: "Replaces the chip's unit",
  name: "Its name",
  needs: "What the job needs of a node",
  schedule: "Run the job on a schedule",
  paused: "Store the job without running it",
  secrets: "The names of its secrets; `pictl apply` reads each value from the variable `PICTL_SECRET_NAME`",
  pull: "The pull resistor",
  initial: "The pin's level at the start of a run",
  register: "The register's number",
  bytes: "The bytes to write",
  length: "How many bytes to read",
};

export function homeFormat(): FileFormat {
  const fieldsBySection = new Map(
    sections.map((section) => {
      const { noun, schema } = section;
      const generated = schema.toJSONSchema({ io: "input" }) as Generated;
      return [section, objectOf(generated, fieldsOfObject(schema), capitalized(noun)).fields];
    }),
  );
  const sequence = sequenceShape(fieldsBySection.get(rules) ?? []);
  const ofDevice = (fieldsBySection.get(devices) ?? []).map(withDeviceDetails);
  const rule = object("Rule", fieldsBySection.get(rules) ?? []);
  const items: Readonly<Record<string, Shape>> = {
    devices: either(object("Device", ofDevice), sequence),
    rules: rule,
  };
  const entries: Readonly<Record<string, Shape>> = {
    devices: object(
      "Template device",
      ofDevice.filter(({ key }) => key !== "node"),
    ),
    rules: rule,
  };
  const withEntries = (field: FileField): FileField => {
    const of = entries[field.key];
    return of === undefined ? field : { ...field, shape: { kind: "list", of, takesOne: false } };
  };
  const fields = [...fieldsBySection].map(([section, own]) => {
    const { key, noun } = section;
    const isShared = sections.some((other) => other !== section && other.noun === noun);
    const item =
      items[key] ??
      object(
        capitalized(isShared ? `${noun} in ${key}` : noun),
        key === "templates" ? own.map(withEntries) : own,
      );
    if (!isSingle(section))
      return optional(key, { kind: "list", of: item, takesOne: false }, `The mesh's ${noun}s`);
    const [only, another] = own;
    return optional(key, only && !another ? either(item, only.shape) : item, `The ${noun}`);
  });
  const location = optional(
    "location",
    text,
    "Sets the mesh's latitude and longitude, such as `52.52, 13.41`",
  );
  return {
    title: "Pi-Controller home file",
    root: object("Fields of a home file", [location, ...fields]),
  };
}

function sequenceShape(ofRule: readonly FileField[]): Shape {
  const needed = ["name", "kind", "actions"];
  const keys = [
    ...needed,
    "displayName",
    "room",
    "confirm",
    "afterRestart",
    "enabled",
    "staleAfterSeconds",
    "node",
  ];
  const fields = ofRule.filter(({ key }) => keys.includes(key));
  return object(
    "Sequence",
    fields.map((field) => ({ ...field, isRequired: needed.includes(field.key) })),
  );
}

/** The type of a trigger or action may be left out, and some types also name their main field. `when` and `at` take lists. */
function withShortForms(fields: readonly FileField[], type: unknown): FileField[] {
  const implied = IMPLIED_TYPES.filter(([, each]) => each === type);
  const trigger = fields.find(({ key }) => key === "when")?.shape;
  return fields.map((field): FileField => {
    const { aliases = [], key } = field;
    if (key === "type" && implied.length > 0) return { ...field, isRequired: false };
    if (key === "at" && type === "time")
      return {
        ...field,
        isRequired: false,
        meaning: `${field.meaning}. Required without \`every\``,
        shape: { kind: "list", of: field.shape, takesOne: true },
      };
    if (key === "when" && fields.some((each) => each.key === "orWhen"))
      return { ...field, shape: { kind: "list", of: field.shape, takesOne: true } };
    if (key === "orWhen")
      return { ...field, shape: { kind: "list", of: trigger ?? field.shape, takesOne: true } };
    const short = implied.flatMap(([name, , main = ""]) => ([key, ...aliases].includes(main) ? name : []));
    return { ...field, aliases: [...aliases, ...short] };
  });
}

/** @param readers how pictl reads the fields */
function objectOf({ properties = {}, required = [] }: Generated, readers: readonly Field[], title: string) {
  const fields = Object.entries(properties).map(([key, property]): FileField => {
    const type = readers.find(({ path }) => path.at(-1) === key)?.type;
    const isJson = key === "value" && title.startsWith("Flag");
    const shape: Shape = isJson ? { kind: "json" } : shapeOf(property, type, `${title} ${key}`);
    return {
      key,
      aliases:
        type?.kind === "duration"
          ? [type.flag.replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase())]
          : [],
      // A command is not split at commas, as other lists are.
      shape: key === "command" && shape.kind === "list" ? { ...shape, takesOne: false } : shape,
      meaning: property.description ?? MEANINGS[`${title} ${key}`] ?? MEANINGS[key] ?? "",
      isRequired: required.includes(key),
      defaultValue: property.default === "" ? undefined : property.default,
    };
  });
  return object(title, withShortForms(fields, properties["type"]?.const));
}

let condition: Shape | undefined;

/** One table for all levels of a condition. */
function conditionShape(): Shape {
  if (condition !== undefined) return condition;
  const fields: FileField[] = [];
  condition = { ...object("Condition", fields), takesText: true };
  const schema = (conditionSchema as Parameters<typeof fieldsOfObject>[0]).extend({});
  fields.push(
    ...objectOf(schema.toJSONSchema({ io: "input" }) as Generated, fieldsOfObject(schema), "Condition")
      .fields,
  );
  return condition;
}

function shapeOf(generated: Generated, type: ValueType | undefined, title: string): Shape {
  const isCondition = (each: Generated | undefined) => each?.$ref?.startsWith("#/$defs/Condition") === true;
  if (isCondition(generated.items)) return { kind: "list", of: conditionShape(), takesOne: false };
  // A list is short for `all`.
  if (isCondition(generated))
    return either(conditionShape(), { kind: "list", of: conditionShape(), takesOne: false });
  const options = generated.oneOf ?? generated.anyOf;
  if (options !== undefined) {
    const shapes = options.map((option) => shapeOf(option, type, variantTitle(option, title)));
    // Such as `open` or `pressed`, whose meaning depends on the device.
    return either(...shapes.map((shape) => (shape.kind === "choice" ? { ...shape, isOpen: true } : shape)));
  }
  const inner = type?.kind === "list" || type?.kind === "entries" ? type.of : undefined;
  const { additionalProperties, items, properties } = generated;
  if (items !== undefined) return { kind: "list", of: shapeOf(items, inner, title), takesOne: true };
  if (properties !== undefined)
    return { ...objectOf(generated, type?.kind === "object" ? type.fields : [], title), takesText: true };
  if (typeof additionalProperties === "object") return mapOf(shapeOf(additionalProperties, inner, title));
  return scalarOf(generated, type, title);
}

function scalarOf(generated: Generated, type: ValueType | undefined, title: string): Shape {
  if (generated.type === "boolean") return boolean;
  if (generated.type === "number" || generated.type === "integer") {
    const { maximum = generated.const, minimum = generated.const } = generated;
    const name = generated.type === "integer" ? "whole number" : "number";
    return {
      kind: "number",
      name: type?.kind === "duration" ? "duration" : name,
      ...(typeof minimum === "number" && { minimum }),
      ...(typeof maximum === "number" && maximum < Number.MAX_SAFE_INTEGER && { maximum }),
    };
  }
  const choices = generated.const === undefined ? generated.enum : [generated.const];
  if (choices === undefined) return text;
  const isOpen = (type !== undefined && "notation" in type) || title.endsWith(" to");
  return { kind: "choice", choices: choices.map(String), isOpen };
}

/** Adds the value that selects a member of a discriminated union. */
function variantTitle({ properties = {} }: Generated, title: string): string {
  const selector = Object.values(properties).find((property) => property.const !== undefined);
  return selector === undefined ? title : `${title}: ${selector.const}`;
}

/** The schema of a device is the same for all kinds, and has no defaults. */
function withDeviceDetails(field: FileField): FileField {
  const all = Object.entries<readonly string[]>(settingsOfKind);
  const kinds = all.filter(([, settings]) => settings.includes(field.key)).map(([kind]) => kind);
  const preset = Object.entries({
    ...settingDefaults,
    ...settingDefaults.thermostat,
    step: settingDefaults.number.step,
  }).find(([key]) => key === field.key)?.[1];
  const presets =
    typeof preset === "object" ? Object.entries(preset).map(([kind, value]) => `${value} for a ${kind}`) : [];
  const sentences = [
    field.meaning,
    ...(kinds.length === 0 || kinds.length === all.length ? [] : [`For: ${kinds.join(", ")}`]),
    ...(presets.length === 0 ? [] : [`By default ${presets.join(", ")}`]),
  ];
  return { ...field, meaning: sentences.join(". "), defaultValue: presets.length === 0 ? preset : undefined };
}
