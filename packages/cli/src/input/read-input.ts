import {
  ArgumentsError,
  askPassword,
  PASSWORD_VARIABLE,
  readText,
  type Terminal,
  UsageError,
} from "@pi-controller/cli-kit";
import { isPinOfNode } from "@pi-controller/pins/cli";
import { listOf, withStandardMidnight } from "@pi-controller/schema";
import {
  type Field,
  holdsFile,
  type InputFields,
  isCommandLine,
  isNeeded,
  isPrompted,
  isSelector,
} from "./fields.ts";
import { NameOrContent, valueInFile } from "./file-values.ts";
import { readJson, takesJson } from "./json-value.ts";
import { isObject, type Names, readField, readFields, readList, readPairs } from "./read-value.ts";
import { inField } from "./value-error.ts";

export interface TypedInput {
  readonly words: readonly string[];
  /** By flag; a switch is `true` or `false`. */
  readonly flags: Readonly<Record<string, readonly (string | boolean)[] | undefined>>;
  /** Path of a YAML or JSON file with fields of the input; `-` for standard input. */
  readonly file: string | undefined;
}

export interface InputHelpers {
  readonly terminal: Terminal;
  readonly names: Names;
  readonly env: NodeJS.ProcessEnv;
  /** Called with the input so far, in which the secrets that are yet to be asked for are undefined. @returns more fields */
  readonly beforeSecrets?: (input: Readonly<Fields>) => Promise<Readonly<Fields>>;
}

type Fields = Record<string, unknown>;

/**
 * Builds the input of a procedure from the file, then the command line, then prompts for secrets.
 *
 * @throws UsageError for a missing or extra argument, before any request is sent
 */
export async function readInput(
  fields: InputFields,
  typed: TypedInput,
  helpers: InputHelpers,
): Promise<Fields> {
  const inFile = typed.file === undefined ? {} : await fieldsInFile(typed.file, fields, helpers.terminal);
  const texts = typedTexts(fields, typed);
  const all = [...fields.positional, ...fields.flags];
  const isMissing = (field: Field) =>
    field.isRequired && !texts.has(field) && inFile[field.path[0] ?? ""] === undefined;
  const missing = all.find((field) => isNeeded(field) && isMissing(field));
  if (missing !== undefined) {
    const expected = missing.type.kind === "switch" ? ": yes or no" : "";
    throw new ArgumentsError(`${argumentName(missing)} is missing${expected}`);
  }
  const reservation = all.find(({ type }) => type.kind === "reservation");
  const isMerged = ({ type }: Field) => type.kind === "object" || type.kind === "entries";
  const input = await readFields(
    inFile,
    // The one-line form of an object cannot be read without all of its fields.
    all.filter(
      (field) => (!texts.has(field) || isMerged(field) || field.path.length > 1) && field !== reservation,
    ),
    helpers.names,
  );
  for (const field of all) {
    const given = texts.get(field);
    if (given !== undefined && field.secret !== "asked") {
      const value = await inField(
        field.flag,
        valueOf(given, field, { ...helpers, names: atNode(helpers.names, input["node"]) }),
      );
      put(input, field.path, isMerged(field) ? overFile(value, input, field) : value);
    }
  }
  const secrets = all.filter((field) => isPrompted(field) && (texts.has(field) || isMissing(field)));
  const toAsk = Object.fromEntries(secrets.map(({ path }) => [path[0], undefined]));
  Object.assign(input, await helpers.beforeSecrets?.({ ...toAsk, ...input }));
  for (const field of secrets) put(input, field.path, await askFor(field, helpers));
  if (reservation === undefined) return withStandardMidnights(input);
  // Last, because it may reserve the pin: everything else has been read without an error by now.
  return readFields(
    input,
    all.filter((field) => field === reservation || field.type.kind === "token"),
    helpers.names,
  );
}

/** A time and its days may come from separate flags, such as `--if.after` and `--if.days`. */
function withStandardMidnights(input: Fields): Fields {
  const conditions = ["if", "while"].flatMap((name) => {
    const condition = input[name];
    return isObject(condition) ? [[name, withStandardMidnight(condition)] as const] : [];
  });
  return withStandardMidnight({ ...input, ...Object.fromEntries(conditions) });
}

/** An object from the command line keeps the other fields that the file gives it. @throws UsageError if they are of different kinds */
function overFile(typed: unknown, inFile: Fields, { flag, path, type }: Field): unknown {
  const base = path.reduce<unknown>((outer, name) => (outer as Fields | undefined)?.[name], inFile);
  if (!isObject(base) || !isObject(typed)) return typed;
  const merged = { ...base, ...typed };
  if (type.kind === "entries" || base["kind"] === undefined || base["kind"] === merged["kind"]) return merged;
  throw new UsageError(`The file and the command line specify different kinds of ${flag}`);
}

/** Looks up names among the objects of the node that an earlier argument has named. */
function atNode(names: Names, node: unknown): Names {
  if (typeof node !== "string") return names;
  return { ...names, id: (kind, text) => names.id(kind, text, node) };
}

type Texts = readonly (string | boolean)[];

/** The text for each field, from its flag or else its position. @throws ArgumentsError for an extra argument */
function typedTexts({ positional, flags }: InputFields, typed: TypedInput): ReadonlyMap<Field, Texts> {
  const words = [...typed.words];
  const texts = new Map<Field, Texts>();
  for (const field of [...positional, ...flags]) {
    const given = typed.flags[field.flag] ?? (positional.includes(field) ? wordsFor(field, words) : []);
    if (given.length > 0) texts.set(field, given);
  }
  if (words.length > 0) throw new ArgumentsError(`Unexpected argument “${words[0]}”`);
  return texts;
}

function wordsFor({ type }: Field, words: string[]): Texts {
  if (type.kind === "list" || (type.kind === "entries" && type.defaultName !== undefined))
    return words.splice(0);
  return words.splice(0, type.kind === "reservation" && isPinOfNode(words) ? 2 : 1);
}

/** The placeholder for an object's name in the help, such as `API-TOKEN`. */
export function referenceName(kind: string): string {
  return kind.toUpperCase().replaceAll(" ", "-");
}

/** The name of a positional argument in help and errors. */
export function argumentName({ flag, type }: Field): string {
  if (type.kind === "reference" && ["id", "user-id"].includes(flag)) return referenceName(type.to);
  if (type.kind === "reservation") return "NODE PIN";
  if (type.kind === "duration") return type.flag.toUpperCase();
  return type.kind === "list" ? `${flag.replace(/s$/, "").toUpperCase()}...` : flag.toUpperCase();
}

async function valueOf(given: Texts, field: Field, { names, terminal }: InputHelpers): Promise<unknown> {
  const { secret, type } = field;
  const texts = given.map(String);
  const last = texts.at(-1) ?? "";
  if (secret === "file") return field.isNullable && last === "" ? null : readFiles(texts, field, terminal);
  if (takesJson(field)) return readJson(last);
  if (holdsFile(field)) return new NameOrContent(last).read(field);
  if (type.kind === "reservation") return texts.join("/");
  // Only the program's name is sure to have no comma of its own.
  if (isCommandLine(field)) return [...listOf(texts.slice(0, 1)), ...texts.slice(1)];
  if (type.kind === "list") return readList(texts, type, names);
  if (type.kind === "entries") return readPairs(texts, field, names);
  return readField(isSelector(field) ? texts.join(",") : last, field, names);
}

/** The variables of several files add up. Otherwise the last file counts, as with any repeated flag. */
async function readFiles(paths: readonly string[], field: Field, terminal: Terminal): Promise<unknown> {
  const values = await Promise.all(
    paths.map(async (path) => valueInFile(path, await readText(path, terminal), field)),
  );
  return field.type.kind === "entries" ? Object.assign({}, ...values) : values.at(-1);
}

/** @throws UsageError without a terminal, explaining how a script passes the secret */
function askFor({ flag, help, path }: Field, { env, terminal }: InputHelpers): string | Promise<string> {
  if (flag === "password") return askPassword({ env, terminal });
  if (!terminal.isInteractive) {
    // A backup that was made without a kit takes the password as its key.
    const password =
      flag === "kit-key" && help.includes("your password") ? env[PASSWORD_VARIABLE] : undefined;
    if (password !== undefined) return password;
    throw new UsageError(
      `Cannot prompt for the ${flag.replaceAll("-", " ")} without a terminal: put it in ${path.join(".")} of a --file`,
    );
  }
  // Its help says when a password takes its place.
  return terminal.askSecret(`${flag === "kit-key" ? help : capitalised(flag)}: `);
}

function put(input: Fields, path: readonly string[], value: unknown): void {
  const [name = "", ...below] = path;
  if (below.length === 0) {
    input[name] = value;
    return;
  }
  const inner = { ...(input[name] as Fields | undefined) };
  put(inner, below, value);
  input[name] = inner;
}

async function fieldsInFile(
  file: string,
  { positional, flags }: InputFields,
  terminal: Terminal,
): Promise<Fields> {
  // Most commands have no file, and start faster without the YAML parser.
  const { readFileFields } = await import("./read-file-fields.ts");
  return readFileFields(file, await readText(file, terminal), [...positional, ...flags]);
}

function capitalised(flag: string): string {
  const words = flag.replaceAll("-", " ");
  return words.charAt(0).toUpperCase() + words.slice(1);
}
