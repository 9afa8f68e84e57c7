// A later release may add a kind or a status to any answer, and a client that was generated today must still read it.
import type { NotedSchema } from "./source-notes.ts";

/** Lists today's values of a string that may get more. */
export const KNOWN_VALUES = "x-extensible-enum";

/**
 * Turns the enumerations of an answer into plain strings, and gives each union of kinds a variant for all other kinds.
 *
 * @param variantField stays as it is, because it tells this object from the other variants of its union
 */
export function opened(schema: NotedSchema, variantField?: string): NotedSchema {
  // The keys of a record are open too, and a default means nothing in an answer.
  const { default: _default, propertyNames: _keys, ...rest } = schema;
  const { additionalProperties, anyOf, items, oneOf, properties } = schema;
  const values = valuesOf(schema);
  if (values !== undefined && schema["type"] === "string") {
    const { const: _value, enum: _values, ...text } = rest;
    return { ...text, [KNOWN_VALUES]: values };
  }
  const field = ([name, part]: readonly [string, NotedSchema]) => [
    name,
    name === variantField ? part : opened(part),
  ];
  return {
    ...rest,
    ...(properties && { properties: Object.fromEntries(Object.entries(properties).map(field)) }),
    ...(typeof additionalProperties === "object" && { additionalProperties: opened(additionalProperties) }),
    ...(items && { items: opened(items) }),
    ...(anyOf && { anyOf: openedOptions(anyOf) }),
    ...(oneOf && { oneOf: openedOptions(oneOf) }),
  };
}

function openedOptions(options: readonly NotedSchema[]): NotedSchema[] {
  const field = variantFieldOf(options);
  const variants = options.map((option) => opened(option, field));
  if (field === undefined) return variants;
  const known = options.flatMap(({ properties }) => valuesOf(properties?.[field]) ?? []);
  if (!known.every((value) => typeof value === "string")) return variants;
  // Last, because generated clients take the first variant that fits.
  const other = {
    type: "object",
    description: `Has a \`${field}\` that a later release has added`,
    properties: { [field]: { type: "string", not: { enum: known } } },
    required: [field],
  };
  return [...variants, other];
}

/** The field whose value tells the options of a union apart, such as `kind`. */
export function variantFieldOf(options: readonly NotedSchema[]): string | undefined {
  return Object.keys(options[0]?.properties ?? {}).find((name) => {
    const values = options.map(({ properties }) => valuesOf(properties?.[name]));
    const all = values.flat();
    return options.length > 1 && !all.includes(undefined) && new Set(all).size === all.length;
  });
}

/** The values to which a schema is limited, if it is. The field of the variant for other kinds has none. */
export function valuesOf(schema: NotedSchema = {}): readonly unknown[] | undefined {
  if ("const" in schema) return [schema["const"]];
  return "not" in schema ? [] : (schema["enum"] as readonly unknown[] | undefined);
}
