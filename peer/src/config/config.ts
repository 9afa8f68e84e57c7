import { homedir } from "node:os";
import { join } from "node:path";
import { withoutQuotes } from "@pi-controller/runtime";
import {
  type FieldProblem,
  fieldProblems,
  issueMessage,
  type Manifest,
  MeshError,
  type SettingDefinition,
  type SettingsOf,
} from "@pi-controller/schema";
import { placeOfData } from "../migrations/data-place.ts";
import { parseArguments } from "./arguments.ts";
import { readSettings, type Setting } from "./config-file.ts";
import { type Settings, settingDefinitions } from "./settings.ts";

/** A peer's settings, validated and frozen. */
export type Config = Settings;

export interface ConfigSources {
  /** Without the program's own name. */
  readonly argv: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
}

const ENVIRONMENT_PREFIX = "PI_CONTROLLER_";

/**
 * Loads the settings from the file, the environment and the flags; later sources win.
 *
 * @throws MeshError INVALID_ARGUMENT that lists every problem in all sources
 */
export async function loadConfig({ argv, env }: ConfigSources): Promise<Config> {
  const problems: FieldProblem[] = [];
  const flags = parseArguments(argv, settingDefinitions, problems);
  const environment = fromEnvironment(env, problems);
  const file = await readSettings(flags.configFile ?? env[`${ENVIRONMENT_PREFIX}CONFIG`], problems);
  const config: Record<string, unknown> = {};
  const given = (key: string) => flags.settings.get(key) ?? environment.get(key) ?? file.get(key);
  const port = portToListenOn(given("port"), given("listen"), problems);
  for (const definition of settingDefinitions) {
    const { key } = definition;
    const setting = key === "port" ? port : given(key);
    config[toCamelCase(key)] =
      setting === undefined ? definition.defaultValue : check(definition, setting, problems);
  }
  checkCombinations(config, problems);
  if (problems.length > 0) {
    const list = problems.map(({ field, message }) => `  ${field}: ${message}`).join("\n");
    throw new MeshError("INVALID_ARGUMENT", `The configuration is not valid:\n${list}`, { fields: problems });
  }
  return Object.freeze(config) as Config;
}

/** Picks the settings that a manifest declares. */
export function settingsOf<Declared extends Manifest>(
  { settings = [] }: Declared,
  config: Readonly<Record<string, unknown>>,
): SettingsOf<Declared> {
  const names = settings.map(({ key }) => toCamelCase(key));
  return Object.fromEntries(names.map((name) => [name, config[name]])) as SettingsOf<Declared>;
}

/** Formats the settings as a configuration file, with secrets masked. */
export function printConfig(
  config: Readonly<Record<string, unknown>>,
  definitions: readonly SettingDefinition[] = settingDefinitions,
): string {
  const lines = definitions.map(({ key, secret }) => {
    const value = config[toCamelCase(key)];
    return `${key}: ${secret && value !== "" ? "********" : JSON.stringify(value)}`;
  });
  return `${lines.join("\n")}\n`;
}

/** A URL may have a password before its host, or a token in its query. */
const URL_WITH_CREDENTIALS = /:\/\/([^/]*@|.*\?)/;

/** The settings that the owner has changed from any source, for backups: each value as in the file, or null for a secret. */
export function changedSettings(config: Readonly<Record<string, unknown>>): Record<string, string | null> {
  const changed = settingDefinitions.flatMap(({ defaultValue, key, notSaved, secret }) => {
    const text = JSON.stringify(config[toCamelCase(key)]);
    if (notSaved !== undefined || text === JSON.stringify(defaultValue)) return [];
    return [[key, secret === true || URL_WITH_CREDENTIALS.test(text) ? null : text] as const];
  });
  return Object.fromEntries(changed);
}

function toCamelCase(key: string): string {
  return key.replace(/-([a-z])/g, (_match, letter: string) => letter.toUpperCase());
}

/** The API's port, which can also be part of a listen address such as `[::]:8443`. */
function portToListenOn(
  port: Setting | undefined,
  listen: Setting | undefined,
  problems: FieldProblem[],
): Setting | undefined {
  const entries = [listen?.value]
    .flat()
    .flatMap((value) => (typeof value === "string" ? value.split(",") : []));
  const [first, ...others] = new Set(
    entries.flatMap((entry) => splitListen(withoutQuotes(entry)).port ?? []),
  );
  if (listen === undefined || first === undefined) return port;
  if (others.length > 0 || (port !== undefined && Number(port.value) !== Number(first))) {
    problems.push({
      field: listen.origin,
      message: "must use the same port in every address, matching `port` if that is set",
    });
  }
  return port ?? { value: first, origin: listen.origin };
}

function check(definition: SettingDefinition, setting: Setting, problems: FieldProblem[]): unknown {
  const { value, origin, source } = setting;
  if (value === null) {
    const message = "has no value: add one, or remove the line to use the default";
    problems.push({ field: origin, message });
    return undefined;
  }
  const result = definition.schema.safeParse(normalised(definition, value), { error: issueMessage });
  if (result.success) return result.data;
  // A number or boolean in the file may be meant as a string, such as a client id that has only digits.
  const asText = source === undefined ? result : definition.schema.safeParse(normalised(definition, source));
  if (asText.success) return asText.data;
  const message = fieldProblems(result.error)
    // The value itself follows.
    .map((problem) => problem.message.replace(/, not .*/, ""))
    .join("; ");
  const shown = definition.secret ? "" : `, not ${JSON.stringify(value)}`;
  problems.push({ field: origin, message: `${message}${shown}` });
  return undefined;
}

/** Normalises a value: strips stray quotes, and splits a list that was given as one string. */
function normalised(definition: SettingDefinition, value: unknown): unknown {
  if (Array.isArray(value)) return value.flatMap((entry) => normalised(definition, entry));
  if (typeof value !== "string") return definition.list ? [value] : value;
  if (definition.list) {
    const texts = value.split(",").map((text) => withHome(definition, withoutQuotes(text)));
    const entries = definition.key === "listen" ? texts.map((text) => splitListen(text).address) : texts;
    const given = entries.filter((entry) => entry !== "");
    // Keep an empty entry for the schema to reject, because an empty list of networks would allow everybody.
    return given.length === 0 ? [""] : given;
  }
  const path = withHome(definition, withoutQuotes(value));
  return definition.key === "data-dir" ? placeOfData(path, value) : path;
}

/** Expands `~` in a path. Only shells do that, and not in `--data-dir=~/pi`. */
function withHome({ placeholder }: SettingDefinition, text: string): string {
  const isPath = placeholder === "FILE" || placeholder === "DIRECTORY";
  return isPath && /^~(\/|$)/.test(text) ? join(homedir(), text.slice(1)) : text;
}

/** Checks rules that involve several settings, skipping settings that are invalid on their own. */
function checkCombinations(config: Partial<Config>, problems: FieldProblem[]): void {
  if (config.oidcIssuer !== undefined && config.oidcIssuer !== "" && config.oidcClientId === "") {
    problems.push({ field: "oidc-client-id", message: "is required with oidc-issuer" });
  }
  const { tlsCert, tlsKey = [] } = config;
  if (tlsCert !== undefined && tlsKey.length > 0 && tlsKey.length !== tlsCert.length) {
    const message = `must name one file for each tls-cert, but there are ${tlsKey.length} for ${tlsCert.length}`;
    problems.push({ field: "tls-key", message });
  }
}

function fromEnvironment(env: ConfigSources["env"], problems: FieldProblem[]): Map<string, Setting> {
  const settings = new Map<string, Setting>();
  const known = new Map<string, SettingDefinition>(
    settingDefinitions.map((definition) => [variableOf(definition.key), definition]),
  );
  for (const [variable, text] of Object.entries(env)) {
    if (!variable.startsWith(ENVIRONMENT_PREFIX) || text === undefined) continue;
    if (variable === `${ENVIRONMENT_PREFIX}CONFIG`) continue;
    const definition = known.get(variable);
    if (definition === undefined) {
      problems.push({ field: variable, message: "unknown setting" });
      continue;
    }
    // An empty variable is an empty list, as Compose files leave them.
    const value = definition.list && text.trim() === "" ? [] : text;
    settings.set(definition.key, { value, origin: variable });
  }
  return settings;
}

export function variableOf(key: string): string {
  return `${ENVIRONMENT_PREFIX}${key.replaceAll("-", "_").toUpperCase()}`;
}

/** Matches `[::]`, `[::]:8443` or `0.0.0.0:8443`. An IPv6 address without brackets has no port. */
const WITH_PORT = /^(?:\[([0-9a-fA-F:.]+)\]|([0-9.]+))(?::(\d{1,5}))?$/;

/** Splits an entry of `listen` into address and port. Anything else is returned unchanged. */
export function splitListen(entry: string): { readonly address: string; readonly port: string | undefined } {
  const [, bracketed, plain, port] = WITH_PORT.exec(entry) ?? [];
  return { address: bracketed ?? plain ?? entry, port };
}
