import { needsTimeZone, readDuration, readTime, requireUnit, UsageError } from "@pi-controller/cli-kit";
import type { Reservation } from "@pi-controller/pins/cli";
import { type GpioValue, gpioValueSchema, pinValueOf } from "@pi-controller/pins/contract";
import { readChoice, readNumber, separatorAdvice, withNameSuggestion, yesOrNo } from "@pi-controller/schema";
import { type Field, isTimeField, shownFlag, type ValueType } from "./fields.ts";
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
        defaultName === undefined || text.includes("=") ? split(text) : [defaultName, text];
      return Object.fromEntries([
        [name, type.of === undefined ? value : await readValue(value, type.of, names)],
      ]);
    }
    case "object":
      if (type.hasShortForm && !text.includes("=")) return text.trim();
      return readGiven(splitObject(text, type.fields), type, names);
  }
}

function unlessAmbiguous(text: string): string {
  const advice = separatorAdvice(text);
  if (advice === undefined) return text;
  throw new ValueError(`${text} has two meanings. ${advice}`);
}

/**
 * Splits `kitchen,role=server` into fields. A part without `=` names a switch, as in `Moisture,hidden`, or continues a
 * list, a PWM value, a number or a sentence, as in `bytes=1,2`.
 */
function splitObject(text: string, fields: readonly Field[]): Record<string, string> {
  const texts = new Map<Field, string>();
  let [field] = fields;
  for (const [index, part] of text.split(",").entries()) {
    const named = fields.find(({ flag, type }) => type.kind === "switch" && flag === part.trim());
    // A required first field may have any value, even the name of a switch.
    if (named !== undefined && (index > 0 || field?.isRequired === false)) {
      field = named;
      texts.set(named, "true");
      continue;
    }
    const kind = field?.type.kind ?? "";
    const isProse = kind === "text" && part.startsWith(" ");
    const continues = index === 0 || isProse || ["list", "pin value", "number", "duration"].includes(kind);
    if (field !== undefined && continues && !part.includes("=")) {
      texts.set(field, index === 0 ? part : `${texts.get(field)},${part}`);
      continue;
    }
    const [name, value] = split(part);
    field = fields.find((each) => [each.flag, shownFlag(each), each.path.at(-1)].includes(name));
    if (field === undefined) throw new UsageError(`“${text}”: unknown field “${name}”`);
    if (field.type.kind === "duration" && name === field.type.flag) requireUnit(name, value);
    texts.set(field, value);
  }
  return Object.fromEntries([...texts].map(([{ path }, value]) => [path.at(-1) ?? "", value]));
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

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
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
    const value = given[keyOf(field)];
    const reading =
      typeof value === "string" ? readField(value, field, names) : readGiven(value, field.type, names);
    values[keyOf(field)] = await inField(keyOf(field), reading);
  }
  for (const [key, inner] of Object.entries(given)) {
    const innerFields = fields
      .filter((field) => keyOf(field) === key && field.path.length > 1)
      .map((field) => ({ ...field, path: field.path.slice(1) }));
    if (isObject(inner) && innerFields.length > 0)
      values[key] = await inField(key, readFields(inner, innerFields, names));
  }
  const reservation = present.find(({ type }) => type.kind === "reservation");
  const text = reservation && given[keyOf(reservation)];
  if (reservation === undefined || typeof text !== "string") return values;
  const needsToken = fields.some(({ type }) => type.kind === "token") && values["token"] === undefined;
  const wanted = gpioValueSchema.safeParse(values["value"]).data;
  const { id, mode, token } = await names.reservation(text, wanted);
  // "off" has to work on a pin that was switched on with a duty cycle.
  if (wanted !== undefined && "level" in wanted && mode?.kind === "pwm") {
    values["value"] = { dutyCycle: wanted.level === "high" ? 1 : 0 };
  }
  return { ...values, [keyOf(reservation)]: id, ...(needsToken && token !== null ? { token } : {}) };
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

function split(entry: string): readonly [string, string] {
  const at = entry.indexOf("=");
  if (at < 1) throw new UsageError(`“${entry}” must be NAME=VALUE`);
  return [entry.slice(0, at), entry.slice(at + 1)];
}
