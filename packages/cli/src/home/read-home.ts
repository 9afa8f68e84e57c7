import { didYouMean, type NameLookup, UsageError } from "@pi-controller/cli-kit";
import { infoOf, sequencePlan } from "@pi-controller/devices/checks";
import { type NewDevice } from "@pi-controller/devices/contract";
import {
  isEmpty,
  matchKey,
  parseTypedYaml,
  type TypedMap,
  type TypedNode,
} from "@pi-controller/runtime/yaml";
import { parseInput, wrongFileKind } from "@pi-controller/schema";
import { type ChannelLookup, withDeviceValues } from "../input/device-values.ts";
import { type Field, fieldsOfObject } from "../input/fields.ts";
import { keysOf, readEntries } from "../input/read-file-fields.ts";
import { type Names, readFields } from "../input/read-value.ts";
import { plannedDevice } from "./planned-device.ts";
import { FaultyDependency, type Place, type Problems } from "./problems.ts";
import { type Item, isSingle, type Section } from "./section.ts";
import { devices, rules, sections } from "./sections.ts";
import { withTemplateValues } from "./template-values.ts";
import { templates } from "./templates.ts";
import { homeTokenLimit } from "./token-limit.ts";

export interface FileItem<Spec extends Item = Item> extends Place {
  readonly spec: Spec;
  /** Sent instead of `spec`: the item without the time zone that the plan has filled in. */
  readonly request?: Spec;
}

export interface HomeFile {
  /** The sections that the file has. One that it leaves out is not touched, even by `--prune`. */
  readonly sections: ReadonlyMap<Section, readonly FileItem[]>;
  /** Whether it has `rules:`. Sequences are among the rules in `sections`, although a file lists them under `devices:`. */
  readonly listsRules: boolean;
}

interface Readers {
  readonly names: Names;
  readonly channelsOf: ChannelLookup;
  /** Called with each item, so that later ones can refer to it. `item` is undefined for a faulty one. */
  readonly onItem: (section: Section, name: string, item: FileItem | undefined) => void;
}

const sectionKeys = sections.map(({ key }) => key);

/**
 * Reads a home file, as leniently as any `--file`, and replaces the names of nodes by their ids.
 *
 * @throws UsageError with the line and field of every problem
 */
export async function readHome(
  text: string,
  { channelsOf, lookup }: { readonly channelsOf: ChannelLookup; readonly lookup: Pick<NameLookup, "id"> },
  problems: Problems,
): Promise<HomeFile> {
  const keys = [...sectionKeys, ...new Set(sections.flatMap(({ schema }) => keysOf(fieldsOfObject(schema))))];
  const { problems: syntaxErrors, root, topKeys } = parseTypedYaml(text, keys, homeTokenLimit());
  const otherKind = wrongFileKind(topKeys, "home");
  if (otherKind !== undefined) throw new UsageError(`${problems.file} ${otherKind}`);
  for (const { line, message } of syntaxErrors) problems.add(line, message);
  problems.throwIfAny();
  if (root?.kind !== "map") {
    throw new UsageError(
      `${problems.file} must have at least one of devices:, rules:, views:, jobs: and apps:, as pictl export prints them`,
    );
  }
  const names: Names = {
    id: (kind, name) => lookup.id(kind, name),
    reservation: () => Promise.reject(new UsageError("A home file cannot refer to reservations")),
  };
  const lists = new Map<Section, readonly TypedNode[]>();
  for (const { key, line, value } of root.entries) {
    const section = sections.find((each) => each.key === matchKey(key, sectionKeys));
    if (section === undefined) {
      problems.add(
        line,
        `“${key}” is not one of the sections ${sectionKeys.join(", ")}.${didYouMean(key, sectionKeys)}`,
      );
    } else if (lists.has(section))
      problems.add(line, `${section.key} appears twice; merge the two${isSingle(section) ? "" : " lists"}`);
    else {
      const items = itemsIn(section, value);
      if (typeof items === "string") problems.add(line, `${section.key} ${items}`);
      else lists.set(section, items);
    }
  }
  const file = new Map<Section, readonly FileItem[]>();
  const listsRules = lists.has(rules);
  const sequences = moveSequences(lists);
  const known: ChannelLookup = async (name) =>
    sequences.includes(name) ? sequencePlan({ name }).channels : channelsOf(name);
  const readers = { names, ...deviceReaders(known, problems) };
  // Devices come first, wherever the file has them.
  for (const section of sections) {
    const nodes = lists.get(section);
    if (nodes !== undefined) file.set(section, await readItems(section, nodes, readers, problems));
  }
  problems.throwIfAny();
  return { sections: file, listsRules };
}

/** @returns the rest of a sentence about the section, if it has the wrong form */
function itemsIn(section: Section, value: TypedNode): readonly TypedNode[] | string {
  if (isSingle(section)) {
    const [field = "", another] = Object.keys(section.schema.shape);
    if (isEmpty(value)) return "has no value; give one, or remove the line";
    if (value.kind === "map") return [value];
    const { line } = value;
    return another === undefined
      ? [{ kind: "map", line, entries: [{ key: field, line, value }] }]
      : `must have fields, such as ${field}:`;
  }
  if (value.kind === "list") return value.items;
  // A truncated file must not prune everything.
  if (isEmpty(value)) return "has no value; write [] for an empty list";
  return `must be a list, in which each ${section.noun} starts with “- ${section.keyFields?.[0] ?? "name"}:”`;
}

/** Moves the sequences from the devices to the rules, which is how they are saved. @returns the names of all sequences */
function moveSequences(lists: Map<Section, readonly TypedNode[]>): string[] {
  const listed = lists.get(devices) ?? [];
  const moved = listed.filter((node) => isSequence(node));
  const others = listed.filter((node) => !isSequence(node));
  if (moved.length > 0) lists.set(devices, others).set(rules, [...moved, ...(lists.get(rules) ?? [])]);
  return (lists.get(rules) ?? []).filter(isSequence).map((node) => textOf(node, "name"));
}

function isSequence(node: TypedNode): boolean {
  return textOf(node, "kind").trim().toLowerCase() === "sequence";
}

/** One field of an item, as it is typed. Empty unless it is a scalar. */
function textOf(node: TypedNode, field: string): string {
  const value =
    node.kind === "map" ? node.entries.find(({ key }) => matchKey(key, [field]))?.value : undefined;
  return value?.kind === "scalar" ? value.text : "";
}

/** Looks up channels among the file's devices first, and then in the mesh. */
function deviceReaders(inMesh: ChannelLookup, problems: Problems): Omit<Readers, "names"> {
  const read = new Map<string, FileItem<NewDevice> | undefined>();
  const channelsOf: ChannelLookup = async (name) => {
    if (!read.has(name)) return inMesh(name);
    const item = read.get(name);
    if (item?.spec.kind === "thermostat") {
      // A target is in the unit of the sensor.
      const { channel = "temperature", sensor = name } = item.spec;
      const measured = read.get(sensor)?.spec.kind === "thermostat" ? [] : await channelsOf(sensor);
      return [measured.find((each) => each.name === channel) ?? measured[0] ?? []].flat();
    }
    const device = item && (await problems.attempt(item, () => plannedDevice(item.spec)));
    if (device === undefined) throw new FaultyDependency();
    return infoOf(device, device.node).channels;
  };
  return {
    channelsOf,
    onItem(section, name, item) {
      if (section === devices) read.set(name, item as FileItem<NewDevice> | undefined);
    },
  };
}

async function readItems(
  section: Section,
  nodes: readonly TypedNode[],
  { channelsOf, names, onItem }: Readers,
  problems: Problems,
): Promise<FileItem[]> {
  const fields = fieldsOfObject(section.schema);
  const { keyFields = ["name"] } = section;
  const [firstKey = ""] = keyFields;
  const items = new Map<string, FileItem>();
  // A thermostat's targets may have the unit of a sensor further down.
  const rankOf = (node: TypedNode) =>
    Number(node.kind === "map" && node.entries.some(({ key }) => matchKey(key, ["sensor"])));
  for (const node of nodes.toSorted((one, other) => rankOf(one) - rankOf(other))) {
    if (node.kind !== "map") {
      problems.add(node.line, `each ${section.noun} must have fields, such as ${firstKey}:`);
      continue;
    }
    const typedName = keyFields.map((field) => textOf(node, field).slice(0, 63)).join("/");
    const place = { label: `${isSequence(node) ? "sequence" : section.noun} ${typedName}`.trim(), node };
    const values = await readValues(place, fields, names, problems);
    const spec = await problems.attempt(place, async () => {
      if (values === undefined) return undefined;
      const given =
        section === templates
          ? await withTemplateValues(values, channelsOf)
          : section === rules || section === devices
            ? await withDeviceValues(values, channelsOf)
            : values;
      const parsed: object = parseInput(section.schema, given, section.noun);
      return section.read?.(parsed) ?? (parsed as Item);
    });
    onItem(section, spec?.name ?? typedName, spec && { ...place, spec });
    if (spec === undefined) continue;
    const first = items.get(spec.name);
    if (first === undefined) items.set(spec.name, { ...place, spec });
    else problems.addField(place, { field: firstKey, message: `is already used on line ${first.node.line}` });
  }
  return [...items.values()];
}

/** @returns undefined if a value could not be read */
async function readValues(
  place: Place & { readonly node: TypedMap },
  fields: readonly Field[],
  names: Names,
  problems: Problems,
): Promise<Record<string, unknown> | undefined> {
  const given = await problems.attempt(place, () => readEntries(problems.file, place.node.entries, fields));
  if (given === undefined) return undefined;
  const values: (object | undefined)[] = [];
  for (const [key, value] of Object.entries(given)) {
    const read = (): Promise<object> => readFields({ [key]: value }, fields, names);
    values.push(await problems.attempt(place, read, key));
  }
  return values.includes(undefined)
    ? undefined
    : Object.fromEntries(values.flatMap((value = {}) => Object.entries(value)));
}
