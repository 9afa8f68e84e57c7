import { readDuration, readTime, requireUnit, UsageError, yesOrNo } from "@pi-controller/cli-kit";
import type { Reservation } from "@pi-controller/pins/cli";
import { type GpioValue, gpioValueSchema, pinValueOf } from "@pi-controller/pins/contract";
import { type Field, isTimeField, shownFlag, type ValueType } from "./fields.ts";

/** Port: finds the ids of the objects that people name. */
export interface Names {
  /** @throws MeshError */
  id(kind: string, text: string, node?: string): Promise<string>;
  /** @param value about to be written; the pin is reserved first if the user does not hold it. @throws MeshError */
  reservation(text: string, value?: GpioValue): Promise<Reservation>;
}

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
  return isTime ? readTime(text) : readGiven(text, field.type, names);
}

/**
 * Parses the text of an argument. Invalid text is passed on unchanged, so that the schema reports what it expects.
 *
 * @throws UsageError for an entry without `=`, or an invalid pin value
 */
export async function readValue(text: string, type: ValueType, names: Names): Promise<unknown> {
  switch (type.kind) {
    case "text":
    case "token":
    case "choice":
      return text;
    case "number":
      return /^(?:-?\d+(?:\.\d+)?|0x[\da-f]+)$/i.test(text) ? Number(text) : text;
    case "duration":
      return readDuration(text, type);
    case "switch":
      return yesOrNo(text) ?? text;
    case "reference":
      return names.id(type.to, text);
    case "reservation":
      return (await names.reservation(text)).id;
    case "pin value":
      return readPinValue(text);
    case "list":
      return readList([text], type, names);
    case "entries": {
      const [name, value] = split(text);
      return Object.fromEntries([
        [name, type.of === undefined ? value : await readValue(value, type.of, names)],
      ]);
    }
    case "object":
      return readGiven(splitObject(text, type.fields), type, names);
  }
}

/** Splits `kitchen,role=server` into fields. A part without `=` continues a list or a PWM value, as in `bytes=1,2`. */
function splitObject(text: string, fields: readonly Field[]): Record<string, string> {
  const texts = new Map<Field, string>();
  let [field] = fields;
  for (const [index, part] of text.split(",").entries()) {
    const continues = index === 0 || field?.type.kind === "list" || field?.type.kind === "pin value";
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
    return Promise.all(value.map((item) => readGiven(item, type.of, names)));
  }
  if (type.kind !== "object" || typeof value !== "object" || value === null) return value;
  return readFields(value as Record<string, unknown>, type.fields, names);
}

/** Reads the top-level fields of an object. A reservation supplies its fencing token, which the user would have to look up. */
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
    values[keyOf(field)] = await (typeof value === "string"
      ? readField(value, field, names)
      : readGiven(value, field.type, names));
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
  // In an object, the comma separates the fields.
  const items =
    of.kind === "object" ? texts : texts.flatMap((text) => text.split(",").filter((item) => item !== ""));
  const values = await Promise.all(items.map((item) => readValue(item, of, names)));
  return isCommaSeparated === true ? values.join(",") : values;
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
