// Converts a schema together with what its source says about it. The build collects those notes.
import * as z from "zod";
import type { NamedKind } from "../names/names.ts";
import { type Io, type JsonSchema, jsonSchemaOf } from "./json-schema.ts";

export type Schema = z.ZodType;

/** Marks a field that takes the id or the name of an object. Its value is the noun. */
export const ID_OR_NAME = "x-id-or-name";

/** A constant whose value is a schema. */
export interface Constant {
  /** Such as `deviceSchema`. */
  readonly name: string;
  readonly packageName: string;
  readonly comment?: string | undefined;
}

export interface SourceNotes {
  /** By the schema's `def`, which `describe` keeps. */
  readonly constants: ReadonlyMap<object, Constant>;
  /** By the field's schema. */
  readonly fieldComments: ReadonlyMap<object, string>;
}

/** A JSON schema without references. Its `description` is that of the field which has it. */
export interface NotedSchema extends JsonSchema {
  readonly constant?: Constant;
  readonly description?: string;
  readonly properties?: Readonly<Record<string, NotedSchema>>;
  readonly additionalProperties?: NotedSchema | boolean;
  readonly propertyNames?: NotedSchema;
  readonly items?: NotedSchema;
  readonly anyOf?: readonly NotedSchema[];
  readonly oneOf?: readonly NotedSchema[];
}

/** @param namedKinds those whose names the request may have in place of ids */
export function notedSchemaOf(
  root: Schema,
  io: Io,
  notes: SourceNotes,
  namedKinds: readonly NamedKind[] = [],
): NotedSchema {
  const metadata = {
    get: (schema: Schema) => metadataOf(schema, notes),
  } as unknown as typeof z.globalRegistry;
  return jsonSchemaOf(root, io, {
    metadata,
    override({ jsonSchema, zodSchema: { _zod } }) {
      // zod's `readonly` is about TypeScript. In OpenAPI it would mean that requests leave the field out.
      if (_zod.def.type === "readonly") delete jsonSchema["readOnly"];
      dropUnportablePattern(jsonSchema);
      const kind = namedKinds.find(({ schemas }) => schemas.some(({ def }) => def === _zod.def));
      if (kind !== undefined) acceptNames(jsonSchema, kind);
    },
  });
}

function metadataOf(schema: Schema, notes: SourceNotes): JsonSchema {
  // Without its id, zod leaves a schema in its place.
  const { id, ...own } = z.globalRegistry.get(schema) ?? {};
  const description = own.description ?? inherited(schema, (each) => notes.fieldComments.get(each));
  const constant = inherited(schema, ({ def }) => notes.constants.get(def));
  const named = id === undefined ? constant : { packageName: "", ...constant, name: id };
  return { ...own, ...(description && { description }), ...(named && { constant: named }) };
}

/** Searches a schema, and then those from which `describe` or a further check has derived it. */
function inherited<Found>(schema: Schema, find: (schema: Schema) => Found | undefined): Found | undefined {
  const parent = schema._zod.parent as Schema | undefined;
  return find(schema) ?? (parent && inherited(parent, find));
}

/** Python's regular expressions, among others, have no Unicode properties. The server still checks the pattern. */
function dropUnportablePattern(jsonSchema: JsonSchema): void {
  for (const each of [jsonSchema, ...((jsonSchema["allOf"] ?? []) as JsonSchema[])])
    if (/\\p\{/i.test(String(each["pattern"]))) delete each["pattern"];
}

function acceptNames(jsonSchema: JsonSchema, { noun }: NamedKind): void {
  for (const keyword of ["pattern", "maxLength", "constant"]) delete jsonSchema[keyword];
  Object.assign(jsonSchema, { minLength: 1, [ID_OR_NAME]: noun });
}
