import { manifests } from "@pi-controller/catalog/manifests";
import { accessModelOf, resourceSchema } from "@pi-controller/schema";
import * as z from "zod";

export type JsonSchema = Record<string, unknown>;
/** Whether a schema describes a request or an answer. A field with a default is optional only in requests. */
export type Io = "input" | "output";

type Override = (converted: { readonly zodSchema: z.core.$ZodType; readonly jsonSchema: JsonSchema }) => void;
type Options = Omit<z.core.ToJSONSchemaParams, "override"> & { readonly override?: Override };

/** @param options zod's; an `override` runs after the corrections that are made here */
export function jsonSchemaOf(schema: z.ZodType, io: Io, options: Options = {}): JsonSchema {
  const override: Override = (converted) => {
    correct(converted.zodSchema, converted.jsonSchema, io);
    options.override?.(converted);
  };
  // In OpenAPI, the document sets the dialect and the location gives the name.
  const {
    $schema: _dialect,
    $id: _name,
    ...rest
  } = z.toJSONSchema(schema, { ...options, io, target: "draft-2020-12", override });
  return rest;
}

function correct(schema: z.core.$ZodType, jsonSchema: JsonSchema, io: Io): void {
  // Contracts accept any resource name, but a request may only use those that the manifests declare.
  if (io === "input" && schema === resourceSchema) {
    delete jsonSchema["pattern"];
    jsonSchema["enum"] = accessModelOf(Object.values(manifests)).resources;
  }
  // Responses may gain fields, which would break a client that rejects unknown ones.
  if (io === "output" && jsonSchema["additionalProperties"] === false)
    delete jsonSchema["additionalProperties"];
  describeTuple(jsonSchema);
  // `format` is enough, and the pattern adds half a kilobyte each time.
  if (jsonSchema["format"] === "date-time") delete jsonSchema["pattern"];
}

/**
 * Describes a tuple as an array of fixed length. `prefixItems` with `items: false` is correct, but many client generators fail
 * on it or ignore it.
 */
function describeTuple(jsonSchema: JsonSchema): void {
  const { prefixItems } = jsonSchema;
  if (!Array.isArray(prefixItems)) return;
  const kinds = new Map(prefixItems.map((item) => [JSON.stringify(item), item as unknown]));
  delete jsonSchema["prefixItems"];
  jsonSchema["items"] = kinds.size === 1 ? prefixItems[0] : { anyOf: [...kinds.values()] };
  jsonSchema["minItems"] = prefixItems.length;
  jsonSchema["maxItems"] = prefixItems.length;
}
