import { existsSync } from "node:fs";
import { decodeTyped, errorMessage, readLimitedFile } from "@pi-controller/runtime";
import type { TypedScalar } from "@pi-controller/runtime/yaml";
import { type FieldProblem, switchSetting } from "@pi-controller/schema";
import { settingDefinitions } from "./settings.ts";

export interface Setting {
  readonly value: unknown;
  /** Where it was set, for the error message. */
  readonly origin: string;
  /** The text in the file, if YAML parsed it as something other than a string. */
  readonly source?: string | undefined;
}

/** Read when no file is named and it exists. */
export const DEFAULT_CONFIG_FILE = "/etc/pi-controller/config.yaml";

/** The key of each switch by its negated form, which the file accepts like the flag `--no-mdns`. */
const NEGATED_SWITCHES: ReadonlyMap<string, string> = new Map(
  settingDefinitions.filter(({ schema }) => schema === switchSetting).map(({ key }) => [`no-${key}`, key]),
);

/** Reads the settings in a YAML file, and appends any errors to `problems`. */
export async function readSettings(
  named: string | undefined,
  problems: FieldProblem[],
): Promise<Map<string, Setting>> {
  const settings = new Map<string, Setting>();
  const path = named ?? DEFAULT_CONFIG_FILE;
  if (named === undefined && !existsSync(path)) return settings;
  const add = (message: string) => void problems.push({ field: path, message });
  let text: string;
  try {
    text = decodeTyped(await readLimitedFile(path));
  } catch (error) {
    add(errorMessage(error));
    return settings;
  }
  // Loaded only when there is a file: most peers have none.
  const yaml = await import("@pi-controller/runtime/yaml");
  const keys = [...settingDefinitions.map(({ key }) => key), ...NEGATED_SWITCHES.keys()];
  const { root, problems: syntaxErrors } = yaml.parseTypedYaml(text, keys);
  for (const { line, message } of syntaxErrors) add(`line ${line}: ${message}`);
  if (root === undefined) return settings;
  if (root.kind !== "map") {
    add("must contain settings as `key: value` lines");
    return settings;
  }
  for (const { key: name, value } of root.entries) {
    const matched = yaml.matchKey(name, keys);
    const negated = NEGATED_SWITCHES.get(matched ?? "");
    const key = negated ?? matched;
    const origin = `${name} (in ${path})`;
    const scalar = value.kind === "scalar" ? value : undefined;
    if (key === undefined) problems.push({ field: origin, message: "unknown setting" });
    else if (settings.has(key)) problems.push({ field: origin, message: "is set twice" });
    else if (negated !== undefined) settings.set(key, { value: oppositeOf(scalar?.text ?? ""), origin });
    else if (scalar !== undefined && isAltered(key, scalar)) {
      problems.push({ field: origin, message: `has special characters, ${yaml.USE_QUOTES}` });
    } else {
      const source = typeof scalar?.value === "string" ? undefined : scalar?.text;
      settings.set(key, { value: yaml.plainValue(value), origin, source });
    }
  }
  return settings;
}

/**
 * Whether YAML dropped part of a free-text value, as in `Office #2`. Other comments are accepted, because a rejected
 * file keeps the peer from starting.
 */
function isAltered(key: string, { text, comment, lostPrefix }: TypedScalar): boolean {
  const schema = settingDefinitions.find((definition) => definition.key === key)?.schema;
  const accepts = (whole: string): boolean => schema?.safeParse(whole).success === true;
  return (lostPrefix && accepts(`&${text}`)) || (/^ #\d/.test(comment) && accepts(text + comment));
}

/** Text that is neither yes nor no is returned as it is, for the switch's schema to refuse. */
function oppositeOf(text: string): boolean | string {
  const parsed = switchSetting.safeParse(text);
  return parsed.success ? !parsed.data : text;
}
