// Finds the fields that refer to devices by their schemas, so that no procedure has to list them.
import type { Rename } from "@pi-controller/device-model";
import * as z from "zod";

/** Returns a copy with other names. The value may be unchecked, so whatever does not fit its schema stays as it is. */
export type Mapper = (value: unknown, rename: Rename) => unknown;

type Schema = z.core.$ZodType;

/**
 * @param ownMapperOf for the schemas that hold references. Nothing inside those is searched
 * @returns a function that gives a schema's mapper, or undefined if the schema has no references
 */
export function mapperCompiler(
  ownMapperOf: (schema: Schema) => Mapper | undefined,
): (schema: Schema) => Mapper | undefined {
  const compiled = new WeakMap<Schema, Mapper | undefined>();

  function mapperOf(schema: Schema): Mapper | undefined {
    if (!compiled.has(schema)) {
      // This ends the search in a schema that contains itself.
      compiled.set(schema, undefined);
      compiled.set(schema, inherited(schema) ?? compile(schema));
    }
    return compiled.get(schema);
  }

  /** Methods such as `describe` and `max` return a copy of their schema. */
  function inherited(schema: Schema | undefined): Mapper | undefined {
    return schema && (ownMapperOf(schema) ?? inherited(schema._zod.parent));
  }

  function compile(schema: Schema): Mapper | undefined {
    if (schema instanceof z.ZodObject) return ofObject(schema);
    if (schema instanceof z.ZodArray) return ofArray(schema);
    if (schema instanceof z.ZodRecord) return ofRecord(schema);
    if (schema instanceof z.ZodUnion) return ofUnion(schema);
    if (schema instanceof z.ZodPipe) return mapperOf(schema.in) ?? mapperOf(schema.out);
    const { def } = schema._zod;
    return "innerType" in def ? mapperOf(def.innerType as Schema) : undefined;
  }

  function ofObject({ shape }: z.ZodObject): Mapper | undefined {
    const fields = Object.entries<Schema>(shape).flatMap(([field, schema]) => {
      const map = mapperOf(schema);
      return map === undefined ? [] : [{ field, map }];
    });
    if (fields.length === 0) return undefined;
    return (value, rename) => {
      if (!isObject(value)) return value;
      const copy = { ...value };
      for (const { field, map } of fields) if (field in value) copy[field] = map(value[field], rename);
      return copy;
    };
  }

  function ofArray({ element }: z.ZodArray): Mapper | undefined {
    const map = mapperOf(element);
    return (
      map && ((value, rename) => (Array.isArray(value) ? value.map((each) => map(each, rename)) : value))
    );
  }

  function ofRecord({ keyType, valueType }: z.ZodRecord): Mapper | undefined {
    const [mapKey, mapValue] = [mapperOf(keyType), mapperOf(valueType)];
    if (mapKey === undefined && mapValue === undefined) return undefined;
    return (value, rename) => {
      if (!isObject(value)) return value;
      const entries = Object.entries(value);
      return Object.fromEntries(
        entries.map(([key, each]) => [mapKey?.(key, rename) ?? key, mapValue?.(each, rename) ?? each]),
      );
    };
  }

  /** As in parsing, the first option that fits decides. So the value `on` is a command, and not a formula. */
  function ofUnion({ options }: z.ZodUnion): Mapper | undefined {
    if (options.every((option) => mapperOf(option) === undefined)) return undefined;
    return (value, rename) => {
      const option = options.find((each) => z.safeParse(each, value).success);
      return (option && mapperOf(option)?.(value, rename)) ?? value;
    };
  }

  return mapperOf;
}

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
