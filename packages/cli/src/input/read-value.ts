import { needsTimeZone, readDuration, readTime, UsageError } from "@pi-controller/cli-kit";
import type { Reservation } from "@pi-controller/pins/cli";
import { type GpioValue, gpioValueSchema, pinValueOf } from "@pi-controller/pins/contract";
import {
  parseDuration,
  readChoice,
  readNumber,
  separatorAdvice,
  withNameSuggestion,
  withStandardMidnight,
  yesOrNo,
} from "@pi-controller/schema";
import { type Field, isCommandLine, isTimeField, type ValueType } from "./fields.ts";
import { NameOrContent } from "./file-values.ts";
import { splitEntry, splitObject } from "./split-object.ts";
import { inField, ValueError } from "./value-error.ts";

/** Port: finds the ids of the objects that people name. */
export interface Names {
  /** @throws MeshError */
  id(kind: string, text: string, node?: string): Promise<string>;
  /** @param value about to be written; the pin is reserved first if the user does not hold it. @throws MeshError */
  reservation(text: string, value?: GpioValue): Promise<Reservation>;
  /** The mesh's time zone. Without one, days and times are in this computer's. */
  readonly timeZone?: () => Promise<string | undefined>;
}

/** A comma that starts neither a field nor decimals, as the first in `pump,awning,value=2,5`. */
const BEFORE_NEXT_NAME = /,(?![^,]*=|\d+\s*%?(?:,|$))/;
const BEFORE_NEXT_LABEL = /,\s*(?=[\w./-]+=)/;
const NULL_WORDS = /^(?:never|none|null|off)$/i;

/** Whether `text` clears a field: `never` for a number, or an empty text where the field cannot be empty. */
function meansNull(text: string, { isNullable, schema, type }: Field): boolean {
  if (!isNullable) return false;
  return type.kind === "text" ? text === "" && !schema.safeParse("").success : NULL_WORDS.test(text);
}

/** Like `readValue`, but also reads what depends on the field: no value, and a point in time. */
export async function readField(text: string, field: Field, names: Names): Promise<unknown> {
  if (meansNull(text, field)) return null;
  const isTime = isTimeField(field) && !field.schema.safeParse(text).success;
  if (isTime) return readTime(field.flag, text, needsTimeZone(text) ? await names.timeZone?.() : undefined);
  const value = await readGiven(text, field.type, names);
  return typeof value === "string" && field.type.kind === "text" && field.secret === null
    ? checkedText(value, field)
    : value;
}

/** Drops surrounding blanks where the field cannot have them. @throws ValueError that suggests a valid name */
function checkedText(text: string, { schema }: Field): string {
  const message = schema.safeParse(text).error?.issues[0]?.message;
  if (message === undefined) return text;
  if (schema.safeParse(text.trim()).success) return text.trim();
  const advice = withNameSuggestion(message, text);
  if (advice === message) return text;
  throw new ValueError(advice);
}

/**
 * Parses the text of an argument. Invalid text is passed on unchanged, so that the schema reports what it expects.
 *
 * @throws UsageError for an entry without `=`, an invalid pin value, or a number with two meanings
 */
export async function readValue(text: string, type: ValueType, names: Names): Promise<unknown> {
  const noted = "notation" in type ? type.notation?.(text) : undefined;
  if (noted !== undefined) return noted;
  switch (type.kind) {
    case "text":
    case "token":
      return text;
    case "choice":
      return readChoice(text, type.choices) ?? text;
    case "number":
      return readNumber(text) ?? unlessAmbiguous(text);
    case "duration":
      if (type.takesFormula && isFormula(text)) return text.trim();
      return readChoice(text, type.words ?? []) ?? readDuration(text, type);
    case "switch":
      return yesOrNo(text) ?? text;
    case "reference":
      return names.id(type.to, text.trim());
    case "reservation":
      return (await names.reservation(text)).id;
    case "pin value":
      return readPinValue(text);
    case "list":
      return readList([text], type, names);
    case "entries": {
      const { defaultName } = type;
      const [name, value] =
        defaultName === undefined || text.includes("=") ? splitEntry(text) : [defaultName, text];
      return Object.fromEntries([
        [name, type.of === undefined ? value : await readValue(value, type.of, names)],
      ]);
    }
    case "object":
      if (type.hasShortForm && !text.includes("=")) return text.trim();
      return readGiven(splitObject(text, type.fields), type, names);
  }
}

/** A mistyped duration such as `5 mn` is no formula, so that it gets the error of a duration. */
function isFormula(text: string): boolean {
  return parseDuration(text) === undefined && /^\s*[a-z']|[*/(+]|\s-\s|-[a-z]|%\s*\w/.test(text);
}

function unlessAmbiguous(text: string): string {
  const advice = separatorAdvice(text);
  if (advice === undefined) return text;
  throw new ValueError(`${text} has two meanings. ${advice}`);
}

/** Reads a value from a file: strings like `readValue`, lists and objects recursively, and anything else unchanged. */
export async function readGiven(value: unknown, type: ValueType, names: Names): Promise<unknown> {
  if (typeof value === "string") return type.kind === "entries" ? value : readValue(value, type, names);
  if (type.kind === "list" && Array.isArray(value)) {
    const items = value.map((item, index) => inField(index, readGiven(item, type.of, names)));
    return flattened(await Promise.all(items), type.of);
  }
  if (!isObject(value)) return value;
  if (type.kind === "object") return readFields(value, type.fields, names);
  if (type.kind !== "entries" || type.of === undefined) return value;
  const entries: [string, unknown][] = [];
  for (const [key, entry] of Object.entries(value))
    entries.push([key, await inField(key, readGiven(entry, type.of, names))]);
  return Object.fromEntries(entries);
}

/** One item may stand for several, as `Mon-Fri` does. */
function flattened(items: readonly unknown[], type: ValueType): readonly unknown[] {
  return type.kind === "choice" ? items.flat() : items;
}

export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Reads the fields of an object. A reservation supplies its fencing token, which the user would have to look up. */
export async function readFields(
  given: Readonly<Record<string, unknown>>,
  fields: readonly Field[],
  names: Names,
): Promise<Record<string, unknown>> {
  const values = { ...given };
  const present = fields.filter(({ path: [name = "", below] }) => below === undefined && name in given);
  const keyOf = ({ path }: Field): string => path[0] ?? "";
  for (const field of present.filter(({ type }) => type.kind !== "reservation")) {
    values[keyOf(field)] = await inField(keyOf(field), readInFile(given[keyOf(field)], field, names));
  }
  for (const [key, inner] of Object.entries(given)) {
    const innerFields = fields
      .filter((field) => keyOf(field) === key && field.path.length > 1)
      .map(innerField);
    if (innerFields.length > 0)
      values[key] = await inField(key, readGiven(inner, { kind: "object", fields: innerFields }, names));
  }
  const reservation = present.find(({ type }) => type.kind === "reservation");
  const text = reservation && given[keyOf(reservation)];
  if (reservation === undefined || typeof text !== "string") return withStandardMidnight(values);
  const needsToken = fields.some(({ type }) => type.kind === "token") && values["token"] === undefined;
  const wanted = gpioValueSchema.safeParse(values["value"]).data;
  const { id, mode, token } = await names.reservation(text, wanted);
  // "off" has to work on a pin that was switched on with a duty cycle.
  if (wanted !== undefined && "level" in wanted && mode?.kind === "pwm") {
    values["value"] = { dutyCycle: wanted.level === "high" ? 1 : 0 };
  }
  return { ...values, [keyOf(reservation)]: id, ...(needsToken && token !== null ? { token } : {}) };
}

/** A field such as `network.pod-cidr`, as a member of `network`. */
export function innerField(field: Field): Field {
  const inner = (flag: string): string => flag.slice(flag.indexOf(".") + 1);
  const type = field.type.kind === "duration" ? { ...field.type, flag: inner(field.type.flag) } : field.type;
  return { ...field, type, flag: inner(field.flag), path: field.path.slice(1) };
}

/** The error of a duration names its flag, which does not say where in a file the value is. */
function throwAsValueError(error: unknown): never {
  throw error instanceof UsageError ? new ValueError(error.message.replace(/^--\S+ /, "")) : error;
}

async function readInFile(value: unknown, field: Field, names: Names): Promise<unknown> {
  if (value instanceof NameOrContent) return value.read(field);
  const texts: unknown[] = [value].flat();
  if (
    field.type.kind === "entries" &&
    field.secret === null &&
    texts.every((text) => typeof text === "string")
  )
    return readPairs(texts, field, names);
  if (typeof value !== "string") return readGiven(value, field.type, names);
  // A folder's name may contain a comma.
  if (field.flag === "compose") return value.trim().split(/(?<=\.ya?ml|\.json)\s*,\s*/);
  if (field.type.kind === "duration") return readField(value, field, names).catch(throwAsValueError);
  if (!isCommandLine(field)) return readField(value, field, names);
  if (/[\s,]/.test(value)) throw new ValueError("must be a list, such as [ls, -l]; or use script");
  return [value];
}

/** Reads entries such as `room=garden`. One text may hold several labels, as a selector does. */
export async function readPairs(
  texts: readonly string[],
  { flag, type }: Field,
  names: Names,
): Promise<object> {
  const pairs = flag === "labels" ? texts.flatMap((text) => text.split(BEFORE_NEXT_LABEL)) : texts;
  return Object.assign(
    {},
    ...(await Promise.all(pairs.map((text) => readValue(text, type, names)))),
  ) as object;
}

/** A list may be typed with commas, or in several arguments. */
export async function readList(
  texts: readonly string[],
  { isCommaSeparated, of }: Extract<ValueType, { kind: "list" }>,
  names: Names,
): Promise<readonly unknown[] | string> {
  const items = texts.flatMap((text) => itemsIn(text, of));
  const values = await Promise.all(items.map((item) => readValue(item, of, names)));
  return isCommaSeparated === true ? values.join(",") : flattened(values, of);
}

function itemsIn(text: string, type: ValueType): string[] {
  // In an object, the comma separates the fields.
  if (type.kind === "object" && !type.hasShortForm) return [text];
  // The commas in `chart=living,cellar` or `heading=Hall, stairs` belong to the value.
  if (type.kind === "object" && type.fields[0]?.isRequired === false && /^[^,]*=/.test(text)) return [text];
  return text
    .split(type.kind === "object" ? BEFORE_NEXT_NAME : ",")
    .map((item) => item.trim())
    .filter((item) => item !== "");
}

function readPinValue(text: string): GpioValue {
  const value = pinValueOf(text);
  if (value !== undefined) return value;
  throw new UsageError(`“${text}” must be high, low, or for PWM a value such as 7.5%, 50Hz or 7.5%,50Hz`);
}
