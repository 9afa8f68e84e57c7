import { existsSync, readFileSync } from "node:fs";
import { decodeTyped, errorMessage } from "@pi-controller/runtime";
import type { FieldProblem } from "@pi-controller/schema";
import { optionDefinitions } from "./options.ts";
import { plainYaml } from "./plain-yaml.ts";

export interface Setting {
  readonly value: unknown;
  /** Where it was set, for the error message. */
  readonly origin: string;
  /** As it stands in the file, where that makes something else than text of it. */
  readonly source?: string | undefined;
}

/** Read when no file is named and it exists. */
export const DEFAULT_CONFIG_FILE = "/etc/pi-controller/config.yaml";

/** The settings of a YAML file; what is wrong with it is added to `problems`. */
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
    text = plainYaml(decodeTyped(readFileSync(path)));
  } catch (error) {
    add(errorMessage(error));
    return settings;
  }
  // Loaded only when there is a file: most peers have none.
  // By its default: from a CommonJS module in the bundle nothing else can be imported.
  const { default: yaml } = await import("yaml");
  const { contents, errors } = yaml.parseDocument(text);
  for (const { message } of errors) add(message);
  if (errors.length > 0 || contents === null || (yaml.isScalar(contents) && contents.value === null)) {
    return settings;
  }
  if (!yaml.isMap(contents)) {
    add("must contain settings as `key: value` lines");
    return settings;
  }
  const known = new Set<string>(optionDefinitions.map(({ key }) => key));
  for (const { key: written, value } of contents.items) {
    const name = String(written);
    // As flags and variables are written.
    const key = name.toLowerCase().replaceAll("_", "-").replace(/^--/, "");
    const origin = `${name} (in ${path})`;
    if (!known.has(key)) problems.push({ field: origin, message: "unknown setting" });
    else if (settings.has(key)) problems.push({ field: origin, message: "is set twice" });
    else {
      const source = yaml.isScalar(value) && typeof value.value !== "string" ? value.source : undefined;
      settings.set(key, { value: yaml.isNode(value) ? value.toJSON() : value, origin, source });
    }
  }
  return settings;
}
