import { parseArgs } from "node:util";
import type { FieldProblem, SettingDefinition } from "@pi-controller/schema";

export interface ParsedArguments {
  readonly settings: ReadonlyMap<string, { readonly value: unknown; readonly origin: string }>;
  readonly configFile: string | undefined;
}

/** Flags that are not settings: they print something and exit, or name the configuration file. */
export const commandFlags = [
  {
    flag: "config",
    placeholder: "FILE",
    help: "YAML file with settings; keys are the flags without the leading dashes",
  },
  { flag: "print-config", help: "print the settings, with secrets masked, and exit" },
  { flag: "leave", help: "leave the mesh, erase this peer's keys and data about the mesh, and exit" },
  { flag: "version", help: "print the version and exit" },
  { flag: "help", help: "print this help and exit" },
] as const;

/** Parses the flags, and appends any errors to `problems`. */
export function parseArguments(
  argv: readonly string[],
  definitions: readonly SettingDefinition[],
  problems: FieldProblem[],
): ParsedArguments {
  const byFlag = new Map(definitions.map((definition) => [definition.key, definition]));
  const options: Record<string, { type: "string" | "boolean"; multiple?: boolean }> = {};
  for (const { key, placeholder, list } of definitions) {
    options[key] =
      placeholder === undefined ? { type: "boolean" } : { type: "string", multiple: list ?? false };
  }
  for (const command of commandFlags) {
    options[command.flag] = { type: "placeholder" in command ? "string" : "boolean" };
  }
  const { tokens } = parseArgs({
    args: [...argv],
    options,
    strict: false,
    tokens: true,
  });
  const isNegatedSwitch = (flag: string) =>
    flag.startsWith("no-") && options[flag.slice("no-".length)]?.type === "boolean";
  const settings = new Map<string, { value: unknown; origin: string }>();
  let configFile: string | undefined;
  for (const token of tokens) {
    if (token.kind === "positional") {
      problems.push({ field: token.value, message: "is not a flag: see --help" });
    }
    if (token.kind !== "option") continue;
    const negated = isNegatedSwitch(token.name);
    const name = negated ? token.name.slice("no-".length) : token.name;
    const origin = token.rawName;
    const definition = byFlag.get(name);
    if (name === "config") {
      configFile = token.value;
      if (!token.value) problems.push({ field: origin, message: "needs a value: --config FILE" });
    }
    if (definition === undefined) {
      if (options[name] === undefined) {
        problems.push({ field: origin, message: "unknown flag: see --help" });
      } else if (options[name].type === "boolean" && token.value !== undefined) {
        problems.push({ field: origin, message: "takes no value" });
      }
      continue;
    }
    if (negated && token.value !== undefined) {
      problems.push({ field: origin, message: "takes no value" });
    } else if (definition.placeholder === undefined) {
      settings.set(name, { value: token.value ?? !negated, origin });
    } else if (token.value === undefined) {
      problems.push({ field: origin, message: `needs a value: ${origin} ${definition.placeholder}` });
    } else if (definition.list) {
      const before = settings.get(name)?.value;
      settings.set(name, { value: [...(Array.isArray(before) ? before : []), token.value], origin });
    } else {
      settings.set(name, { value: token.value, origin });
    }
  }
  return { settings, configFile };
}
