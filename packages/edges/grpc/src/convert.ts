// Converts between the JSON of procedures and the fields of Protocol Buffers.
import { type DescEnum, type EnumShape, fromJson, type JsonObject, type JsonValue } from "@bufbuild/protobuf";
import { type Timestamp, timestampFromMs, type Value, ValueSchema } from "@bufbuild/protobuf/wkt";
import { MeshError } from "@pi-controller/schema";

/** The input of a procedure. The dispatcher validates it. */
export type Input = Readonly<Record<string, unknown>>;

/** Maps top-level fields of a procedure's input to their paths in a request message. */
export type FieldNames = Readonly<Record<string, string>>;

/** Leaves out the fields that a client did not set, so that the procedure's defaults apply. */
export function given(fields: Input): Input {
  return Object.fromEntries(
    Object.entries(fields).filter(([, value]) => value !== undefined && value !== ""),
  );
}

/** Maps `high` to `LEVEL_HIGH`. Null and words that the enum lacks become its unspecified value. */
export function toEnum<Enum extends DescEnum>(
  schema: Enum,
  word: string | null | undefined,
): EnumShape<Enum> {
  const name = word?.toUpperCase();
  return (schema.values.find(({ localName }) => localName === name)?.number ?? 0) as EnumShape<Enum>;
}

/**
 * Maps `LEVEL_HIGH` to `high`.
 *
 * @returns undefined for the unspecified value
 * @throws MeshError INVALID_ARGUMENT naming the field, for a number that the enum lacks
 */
export function fromEnum(schema: DescEnum, number: number, field: string): string | undefined {
  if (number === 0) return undefined;
  const value = schema.values.find((each) => each.number === number);
  if (value === undefined) throw invalidField(field, `must be a value of ${schema.name}`);
  return value.localName.toLowerCase();
}

export function invalidField(field: string, message: string): MeshError {
  return new MeshError("INVALID_ARGUMENT", `Invalid request: ${field}: ${message}`, {
    fields: [{ field, message }],
  });
}

/** Renames the invalid fields of an error, in its details and in its message. */
export function renameFields(error: MeshError, names: FieldNames): MeshError {
  const { code, details } = error;
  if (details.fields === undefined) return error;
  let text = error.message;
  const fields = details.fields.map(({ field, message }) => {
    const renamed = field.replace(/^\w+/, (first) => (Object.hasOwn(names, first) && names[first]) || first);
    text = text.replace(`${field}: ${message}`, () => `${renamed}: ${message}`);
    return { field: renamed, message };
  });
  return new MeshError(code, text, { ...details, fields });
}

/** @param time RFC 3339 */
export function toTimestamp(time: string): Timestamp {
  return timestampFromMs(Date.parse(time));
}

export function toValue(value: unknown): Value {
  return fromJson(ValueSchema, toJsonValue(value));
}

export function toStruct(fields: Input): JsonObject {
  return toJsonValue(fields) as JsonObject;
}

/** Returns what a REST client would read: for example, without undefined fields. */
function toJsonValue(value: unknown): JsonValue {
  return JSON.parse(JSON.stringify(value ?? null)) as JsonValue;
}
