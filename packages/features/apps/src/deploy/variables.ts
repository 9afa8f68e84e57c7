// Lists, edits and compares the variables in an app's `.env` and `env_file` files. Only names leave this module.
import { fieldError, type MeshError } from "@pi-controller/schema";
import { type Bundle, withoutChoices } from "../bundle.ts";
import type { AppFile, VariableChange } from "../contract/index.ts";
import { appFile, secretFilesOf, textOf, withContent } from "../files/index.ts";
import { isPlainValue, readEnvFile, withVariable } from "../files/variables.ts";

type Files = Pick<Bundle, "composeFiles" | "files">;

export interface ListedVariable {
  readonly name: string;
  readonly file: string;
  readonly isEmpty: boolean;
}

/** The last line of a key that was pasted without quotes looks like an empty variable. */
const BASE64_LINE = /^(?=.*[a-z])(?=.*[A-Z])[a-zA-Z\d]{10,}==?$/;
const MAX_REMARK_LENGTH = 400;

/** The values as written, by file and then by name. */
function variablesIn({ composeFiles, files }: Files): Map<string, Map<string, string>> {
  const envFiles = secretFilesOf(composeFiles, files).filter(({ hasVariables }) => hasVariables);
  return new Map(
    envFiles.map(({ path, text }) => {
      const entries = readEnvFile(text).filter(({ name, raw }) => !BASE64_LINE.test(`${name}=${raw}`));
      return [path, new Map(entries.map(({ name, raw }) => [name, raw]))];
    }),
  );
}

export function listVariables(bundle: Files): ListedVariable[] {
  return [...variablesIn(bundle)].flatMap(([file, values]) =>
    [...values].map(([name, raw]) => ({ name, file, isEmpty: raw === "" })),
  );
}

/** @throws MeshError INVALID_ARGUMENT */
export function withVariables(
  { composeFiles, files }: Files,
  changes: readonly VariableChange[] = [],
): AppFile[] {
  const isRaw = files.some(
    (file) => composeFiles.includes(file.path) && /\bformat:\s*["']?raw\b/.test(textOf(file)),
  );
  return changes.reduce((current, change) => {
    if (isRaw && !isPlainValue(change.value ?? ""))
      throw invalid(
        `the value of ${change.name} needs quotes, which "format: raw" would keep. Send the whole file`,
      );
    const path = fileFor(change, { composeFiles, files: current });
    const old = current.find((file) => file.path === path);
    const text = withVariable(old === undefined ? "" : textOf(old), change.name, change.value);
    return [...current.filter((file) => file !== old), withContent(old ?? appFile(path, ""), text)];
  }, files);
}

function fileFor({ file, name, value }: VariableChange, bundle: Files): string {
  const all = variablesIn(bundle);
  if (file !== undefined && file !== ".env" && !all.has(file))
    throw invalid(`${file} is neither .env nor an env_file of the app`);
  const candidates = file === undefined ? [...all.keys()] : [file];
  const holders = candidates.filter((path) => all.get(path)?.has(name));
  if (holders.length > 1) throw invalid(`${name} is in ${holders.join(" and ")}. Name the file`);
  if (holders.length === 0 && value === null) throw invalid(`${file ?? "the app"} has no variable ${name}`);
  return holders[0] ?? (candidates.length === 1 ? candidates[0] : undefined) ?? ".env";
}

/** Names the variables that a change removes, adds or alters. */
export function variableRemarks(before: Files, after: Files): string[] {
  const labelled = (bundle: Files): Map<string, string> =>
    new Map(
      [...variablesIn(bundle)].flatMap(([file, values]) =>
        [...values].map(([name, raw]) => [`${name} (${file})`, raw] as const),
      ),
    );
  const [old, next] = [labelled(before), labelled(after)];
  const changes = {
    removed: [...old.keys()].filter((name) => !next.has(name)),
    added: [...next.keys()].filter((name) => !old.has(name)),
    changed: [...next.keys()].filter((name) => old.has(name) && old.get(name) !== next.get(name)),
  };
  return Object.entries(changes).flatMap(([verb, names]) => remarkOn(`Variables ${verb}`, names));
}

/** Names what the app keeps, although the files that were sent say otherwise. */
export function remarksOnKept(sent: readonly AppFile[], { files, overrides = [] }: Bundle): string[] {
  const isSent = (path: string): boolean => sent.some((file) => file.path === path);
  const variables = overrides.filter(({ file }) => isSent(file)).map(({ file, name }) => `${name} (${file})`);
  const paths = withoutChoices(files).map(({ path }) => path);
  return [
    ...remarkOn("Variables that stay as they were set, because yours have not changed", variables),
    ...remarkOn(
      "Files that the app keeps, because they were not sent",
      paths.filter((path) => !isSent(path)),
    ),
  ];
}

function remarkOn(subject: string, names: readonly string[]): string[] {
  let length = 0;
  const shown = names.filter((name) => (length += name.length + 2) <= MAX_REMARK_LENGTH);
  const more = names.length > shown.length ? ` and ${names.length - shown.length} more` : "";
  return names.length === 0 ? [] : [`${subject}: ${shown.join(", ")}${more}.`];
}

const invalid = (message: string): MeshError => fieldError("Invalid app", "variables", message);
