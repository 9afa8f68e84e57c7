import { isDeepStrictEqual } from "node:util";
import { type Mesh, plainText } from "@pi-controller/cli-kit";
import { parseTypedYaml, plainValue, yamlText } from "@pi-controller/runtime/yaml";
import { MeshError } from "@pi-controller/schema";
import yaml from "yaml";
import type * as z from "zod";
import { patientCaller } from "./patient-caller.ts";
import { type Item, isSingle, type Section } from "./section.ts";
import { devices, isSequence, jobs, rules, sections } from "./sections.ts";
import { homeTokenLimit } from "./token-limit.ts";

/** Text that no parser could read as anything but a string. */
const SIMPLE_TEXT = /^[\p{L}/][\p{L}\d ./_-]*$|^28-[0-9a-f]+$/u;
const UNPRINTABLE = /(?![\n\t])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u;
/** These come first, and the other sections after them. */
const FIRST = [
  "timeZone",
  "location",
  "nodes",
  "clusters",
  "flags",
  "devices",
  "rules",
  "templates",
  "views",
  "jobs",
  "apps",
];
const EXPORTED: readonly Section[] = [
  ...FIRST.flatMap((key) => sections.filter((section) => section.key === key)),
  ...sections.filter(({ key }) => !FIRST.includes(key)),
];
/** `--prune` deletes nothing from a section that the file leaves out. Most homes have none of the others. */
const EXPORTED_IF_EMPTY: readonly Section[] = [devices, rules, jobs];

/**
 * Exports all that the user may see of the mesh's configuration, without secrets, as a file for which `applyHome` would change nothing.
 *
 * @param note gets a line about each section that had to be left out
 */
export async function exportHome(
  mesh: Pick<Mesh, "call" | "names">,
  note: (text: string) => void = () => {},
): Promise<string> {
  const nodeNames = await mesh.names.labels("node");
  const shownName = ({ name }: Item): string => nodeNames.get(name) ?? name;
  const home: Record<string, unknown> = {};
  const lists = new Map<string, object[]>();
  for (const section of EXPORTED) {
    const stored = await section.load(patientCaller(mesh)).catch((error: unknown) => {
      if (!(section.isInClusters && error instanceof MeshError)) throw error;
      note(`${plainText(`Warning: the export has no ${section.key}. ${error.message}`)}\n`);
      return [];
    });
    const managed = stored.length === 0 ? [] : ((await section.managed?.(patientCaller(mesh))) ?? []);
    const items = stored
      .filter((item) => !managed.includes(item.name) && section.isExported?.(item) !== false)
      .map((item) => section.shortened?.(item) ?? item);
    if (items.length === 0 && !EXPORTED_IF_EMPTY.includes(section)) continue;
    const sorted = items.toSorted((one, other) => shownName(one).localeCompare(shownName(other), "en"));
    const written = (item: Item) =>
      withoutDefaults(section, section.write?.(item, nodeNames) ?? withNodeNames(item, nodeNames));
    if (isSingle(section)) {
      const fields = written(items[0] as Item);
      // As in `location: 52.52, 13.41`.
      home[section.key] =
        Object.keys(section.schema.shape).join() === section.key ? Object.values(fields)[0] : fields;
      continue;
    }
    lists.set(section.key, sorted.filter((item) => !isSequence(item)).map(written));
    lists.get(devices.key)?.push(...sorted.filter(isSequence).map(written));
  }
  return homeText({ ...home, ...Object.fromEntries(lists) });
}

/** Writes a home file that is read back exactly. */
export function homeText(home: object): string {
  const text = readableYaml(home);
  const { root } = parseTypedYaml(text, [], homeTokenLimit());
  // A script with unusual white space or control characters does not survive as a block.
  const isExact = root !== undefined && isDeepStrictEqual(plainValue(root), home) && !UNPRINTABLE.test(text);
  return withScriptBlocks(isExact ? text : yamlText(home));
}

/** Outside a block, a script of one line could be read as the name of a file. */
function withScriptBlocks(text: string): string {
  return text.replaceAll(
    /^( {2}[ -] script: )(?:"([^\s"\\][^\n"\\]*)"|([\p{L}/].*))$/gmu,
    "$1|-\n      $2$3",
  );
}

function withoutDefaults({ schema }: Section, item: object): object {
  const defaultOf = (key: string): unknown =>
    (schema.shape[key] as z.ZodType | undefined)?.safeParse(undefined).data;
  return Object.fromEntries(
    Object.entries(item).filter(([key, value]) => !isDeepStrictEqual(value, defaultOf(key))),
  );
}

/** Nodes are in `node`, `backupNode`, `jobNodes`, `when.node`, `actions[].nodes`, `overrides[].node`, `nodes[].node` and `placement.nodes`. Elsewhere, as in a job's `env`, an id is just text. */
function withNodeNames(item: object, names: ReadonlyMap<string, string>): object {
  const nameOf = (id: string): string => names.get(id) ?? id;
  const named = (node: object | string) =>
    typeof node === "string" ? nameOf(node) : withNodeNames(node, names);
  const entries = Object.entries(item).map(([key, value]: [string, unknown]) => {
    if (key === "node" || key === "backupNode") return [key, nameOf(value as string)];
    if (key === "orWhen" || key === "actions" || key === "overrides")
      return [key, (value as object[]).map((part) => withNodeNames(part, names))];
    if (key === "nodes" || key === "jobNodes") return [key, (value as (object | string)[]).map(named)];
    return [key, key === "when" || key === "placement" ? withNodeNames(value as object, names) : value];
  });
  return Object.fromEntries(entries) as object;
}

function readableYaml(home: object): string {
  const document = new yaml.Document(home, { aliasDuplicateObjects: false });
  yaml.visit(document, {
    Pair(_, { key, value }) {
      if (yaml.isScalar(key) && key.value === "address" && yaml.isScalar(value)) value.format = "HEX";
    },
    Seq(_, list) {
      list.flow = list.items.every(yaml.isScalar);
    },
    Scalar(place, scalar) {
      const { value } = scalar;
      if ((place === "key" && value !== "<<") || typeof value !== "string" || SIMPLE_TEXT.test(value)) return;
      scalar.type = value.includes("\n") ? "BLOCK_LITERAL" : "QUOTE_DOUBLE";
    },
  });
  return document.toString({ flowCollectionPadding: false, lineWidth: 0 });
}
