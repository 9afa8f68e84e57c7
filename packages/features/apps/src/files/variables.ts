// Compose resolves variables on the node. This reading of them finds the files to send, the values to mask and the lines to edit.

export interface EnvEntry {
  readonly name: string;
  /** As written, without its quotes. */
  readonly raw: string;
  /** After escapes and variables. */
  readonly value: string;
  /** The variables in the value that have neither a value nor a default. */
  readonly unset: readonly string[];
}

export type Variables = ReadonlyMap<string, string>;

/** Compose also skips no-break spaces, which come with text from web pages. */
const ENTRY =
  /^[^\S\r\n]*(?:export[ \t]+)?([\p{L}\p{N}_.[\]-]+)[^\S\r\n]*[=:][^\S\r\n]*(?:"((?:\\[^]|[^"\\])*)"|'((?:\\[^]|[^'\\])*)'|(.*))/gmu;
/** A default may contain one more level of variables. */
const VARIABLE = /\$(?:\$|([a-z_]\w*)|\{([a-z_]\w*)(?:(:?[-+?])((?:\$\{[^{}]*\}|[^{}])*))?\})/gi;
const ESCAPES: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", $: "$$" };
/** Variables that repeat each other would otherwise grow exponentially. */
const MAX_VALUE_LENGTH = 16_384;

/**
 * Replaces `$NAME` and `${NAME}`, with their `-`, `+` and `?` forms.
 *
 * @returns the text, and the variables that became empty because they are not set
 */
export function interpolate(template: string, variables: Variables): { text: string; unset: string[] } {
  const unset: string[] = [];
  let room = MAX_VALUE_LENGTH;
  const substitute = (_match: string, bare?: string, braced?: string, operator = "", word = ""): string => {
    const name = bare ?? braced;
    if (name === undefined) return "$";
    const value = variables.get(name);
    const isSet = value !== undefined && (value !== "" || !operator.startsWith(":"));
    if (operator.endsWith("+")) return isSet ? word.replaceAll(VARIABLE, substitute) : "";
    if (!isSet && operator.endsWith("-")) return word.replaceAll(VARIABLE, substitute);
    if (value === undefined) unset.push(name);
    const text = (value ?? "").slice(0, room);
    room -= text.length;
    return text;
  };
  return { text: template.replaceAll(VARIABLE, substitute), unset };
}

/**
 * Reads a `.env` file, and skips the lines that it does not understand.
 *
 * @param outer variables that the values may use, and that win over the file's own
 */
export function readEnvFile(text: string, outer: Variables = new Map()): EnvEntry[] {
  const variables = new Map(outer);
  return [...text.matchAll(ENTRY)].map(([, name = "", double, single, plain = ""]) => {
    const raw = double ?? single ?? plain.split(" #")[0]?.trim() ?? "";
    const template = double?.replaceAll(/\\([nrt$"\\])/g, (_match, key: string) => ESCAPES[key] ?? key);
    const { text: value, unset } =
      single === undefined
        ? interpolate(template ?? raw, variables)
        : { text: single.replaceAll("\\'", "'"), unset: [] };
    if (!outer.has(name)) variables.set(name, value);
    return { name, raw, value, unset };
  });
}

/** The last value of each variable in a `.env` file. */
export function variablesOf(text: string): Variables {
  return new Map(readEnvFile(text).map(({ name, value }) => [name, value]));
}

/** Whether a value means the same with and without quotes. */
export const isPlainValue = (value: string): boolean => /^[\w@%+=:,./-]*$/.test(value);

/** Sets a variable in a `.env` file, or removes it if the value is null. All other lines stay as they are. */
export function withVariable(text: string, name: string, value: string | null): string {
  const line = value === null ? "" : `${name}=${isPlainValue(value) ? value : quoted(value)}`;
  if (!variablesOf(text).has(name))
    return `${text}${text === "" || text.endsWith("\n") ? "" : "\n"}${line}\n`;
  return text.replaceAll(ENTRY, (entry: string, found: string, _double, _single, plain?: string) =>
    found === name ? line + (/ #.*/.exec(plain ?? "")?.[0] ?? "") : entry,
  );
}

function quoted(value: string): string {
  return `"${value
    .replaceAll(/["$\\]/g, "\\$&")
    .replaceAll("\n", "\\n")
    .replaceAll("\r", "\\r")}"`;
}
