import { didYouMean, type Flag, flagValue, pathFrom, plainText, UsageError } from "@pi-controller/cli-kit";
import { withoutQuotes } from "@pi-controller/runtime";
import {
  isEmpty,
  matchKey,
  parseTypedYaml,
  type TypedEntry,
  type TypedNode,
  USE_QUOTES,
  uncutText,
} from "@pi-controller/runtime/yaml";
import { wrongFileKind, yesOrNo } from "@pi-controller/schema";
import { namedPath } from "./attachments.ts";
import { type JobOptions, jobFlags } from "./flags.ts";

const fields: Readonly<Record<string, Flag>> = {
  ...jobFlags,
  command: { value: "WORD", multiple: true, help: "The command after --" },
};
const keys = Object.keys(fields);
/** A list reads better under a plural, as in `nodes:`. */
const plurals = keys.filter((key) => fields[key]?.multiple === true).map((key) => `${key}s`);
/** YAML does not treat curly quotes as quotes. */
const IN_CURLY_QUOTES = /^[\u2018-\u201e\xab].*[\u2018-\u201e\xbb]$/;

/**
 * Reads a job file: YAML or JSON whose keys are the flags of `pictl run`, and `command`.
 *
 * @param path for messages, and the base of the relative paths in the file
 * @throws UsageError naming the line of a syntax error, an unknown or repeated key, or an ambiguous value
 */
export function parseJobFile(path: string, text: string): JobOptions {
  const fail = (line: number, message: string): never => {
    throw new UsageError(`${path}, line ${line}: ${plainText(message)}`);
  };
  const { root, problems, topKeys } = parseTypedYaml(text, [...keys, ...plurals]);
  const isKnown = (key: string): boolean => matchKey(key, [...keys, ...plurals]) !== undefined;
  // The command may come from the command line, and `devices` alone is a key of home files too.
  const isOwn = topKeys.every(isKnown) && topKeys.join() !== "devices";
  const otherKind = isOwn ? undefined : wrongFileKind(topKeys, "job");
  if (otherKind !== undefined) throw new UsageError(`${path} ${otherKind}`);
  for (const { line, message } of problems) fail(line, message);
  if (root?.kind !== "map") throw new UsageError(`${path} must contain fields in the form NAME: VALUE`);
  const values = new Map<string, unknown>();
  for (const entry of root.entries) {
    const key =
      matchKey(entry.key, keys) ??
      matchKey(entry.key, plurals)?.slice(0, -1) ??
      fail(entry.line, `unknown field “${entry.key}”.${didYouMean(entry.key, keys)}`);
    if (values.has(key)) fail(entry.line, `${key} is set twice`);
    values.set(key, valueOf({ ...entry, key }, fail));
  }
  const options: JobOptions = Object.fromEntries(values);
  const [program = "", ...args] = options.command ?? [];
  const command = root.entries.find(({ key }) => matchKey(key, ["command", "commands"]));
  if (command?.value.kind === "scalar" && /\s/.test(program) && args.length === 0 && options.shell !== true) {
    fail(command.line, "command must be a list, such as [ls, -l], unless the file has shell: true");
  }
  const script = root.entries.find(({ key }) => matchKey(key, ["script"]))?.value;
  return withPathsFrom(path, options, script?.kind === "scalar" && script.spansLines);
}

type Fail = (line: number, message: string) => never;

function valueOf({ key, line, value }: TypedEntry, fail: Fail): unknown {
  const textOf = (node: TypedNode): string => {
    if (node.kind !== "scalar")
      return fail(node.line, `${key} has a list or mapping where a single value is expected`);
    if (node.lostPrefix || uncutText(node) !== undefined) {
      fail(node.line, `${key} contains characters that are special in YAML: ${USE_QUOTES}`);
    }
    if (isEmpty(node)) fail(node.line, `${key} has no value: give one, or remove the line`);
    return node.isPlain && IN_CURLY_QUOTES.test(node.text) ? withoutQuotes(node.text) : node.text;
  };
  const { multiple, value: placeholder } = fields[key] ?? {};
  if (placeholder === undefined) return yesOrNo(textOf(value)) ?? fail(line, `${key} must be true or false`);
  if (multiple === undefined) return flagValue(textOf(value), fields[key]);
  if (value.kind === "list") return value.items.map(textOf);
  if (value.kind === "scalar" || !placeholder.includes("=")) return [textOf(value)];
  const seen = new Set<string>();
  return value.entries.map((entry) => {
    if (seen.has(entry.key)) fail(entry.line, `${key}.${entry.key} is set twice`);
    seen.add(entry.key);
    return `${entry.key}=${textOf(entry.value)}`;
  });
}

function withPathsFrom(file: string, { script, ...options }: JobOptions, isScriptBlock: boolean): JobOptions {
  const locatedEntry = (entry: string): string => {
    const { name, path } = namedPath(entry);
    const located = pathFrom(file, path);
    if (name !== undefined) return `${name}=${located}`;
    return namedPath(located).name === undefined ? located : `./${located}`;
  };
  return {
    ...options,
    ...(script !== undefined &&
      (isScriptBlock || script.includes("\n") ? { scriptText: script } : { script: pathFrom(file, script) })),
    "input-file": options["input-file"]?.map(locatedEntry) ?? [],
    "secret-file": options["secret-file"]?.map(locatedEntry) ?? [],
  };
}
