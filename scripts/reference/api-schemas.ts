// The page of all fields of the API, from its OpenAPI document.
import {
  type Content,
  type OpenApiDocument,
  type Operation,
  schemaNameOf,
} from "../../packages/edges/http/src/openapi/document.ts";
import type { NotedSchema } from "../../packages/edges/http/src/openapi/source-notes.ts";
import { capitalized, code, page, prose, section, table } from "./markdown.ts";

const INTRODUCTION = `The queries, bodies and answers of all public [routes](routes.md), as \`/api/v2/openapi.json\` has them. Generated clients use the same names.

A field in **bold** is always there, or must be given. Answers may gain fields, kinds and statuses, so expect other values than the known ones.`;

export function apiSchemasPage({ components, paths }: OpenApiDocument): string {
  const queries = Object.values(paths)
    .flatMap((methods) => Object.values(methods))
    .flatMap((operation) => queryOf(operation));
  const sections = [...Object.entries<NotedSchema>(components.schemas), ...queries]
    .toSorted(([one], [other]) => (one < other ? -1 : 1))
    .map(([name, schema]) =>
      section(name, prose(schema.description ?? ""), contentsOf(schema), exampleOf(schema)),
    );
  return page("API schemas", INTRODUCTION, ...sections);
}

/** Links to the schemas of a route's request and answer, for another page of the reference. */
export function schemaLinks(operation: Operation): { readonly request: string; readonly answer: string } {
  const nameIn = (content?: Content) =>
    schemaNameOf(
      content?.["application/json"]?.schema ?? content?.["text/event-stream"]?.["x-event-data"] ?? {},
    ) ?? [];
  const links = (names: readonly string[]) =>
    [...new Set(names)].map((name) => link(name, "api-schemas.md")).join(", ");
  return {
    request: links(
      [...queryOf(operation).map(([name]) => name), nameIn(operation.requestBody?.content)].flat(),
    ),
    answer: links(Object.values(operation.responses).flatMap(({ content }) => nameIn(content))),
  };
}

/** Describes a query like a schema. Empty if the operation has none. */
function queryOf({ operationId, parameters }: Operation): (readonly [string, NotedSchema])[] {
  const fields = parameters.filter((parameter) => parameter["in"] === "query");
  const schema = {
    properties: Object.fromEntries(
      fields.map((field) => [String(field["name"]), field["schema"] as NotedSchema]),
    ),
    required: fields.filter((field) => field["required"]).map((field) => field["name"]),
  };
  return fields.length === 0 ? [] : [[`${capitalized(operationId)}Query`, schema]];
}

function contentsOf(schema: NotedSchema): string {
  if (schema.properties === undefined) return `Type: ${typeOf(schema)}`;
  const required = (schema["required"] ?? []) as readonly string[];
  const rows = Object.entries(schema.properties)
    // A request may repeat what GET shows, to no effect.
    .filter(([, field]) => field["readOnly"] !== true)
    .map(([name, field]) => [
      required.includes(name) ? `**${code(name)}**` : code(name),
      typeOf(field) + ("default" in field ? `, by default ${code(JSON.stringify(field["default"]))}` : ""),
      prose(field.description ?? ""),
    ]);
  return table(["field", "type", "meaning"], rows);
}

function exampleOf(schema: NotedSchema): string {
  const [example] = (schema["examples"] ?? []) as readonly unknown[];
  return example === undefined ? "" : ["```json", JSON.stringify(example, null, 2), "```"].join("\n");
}

function typeOf(schema: NotedSchema): string {
  const { additionalProperties, anyOf, items, oneOf = anyOf } = schema;
  const name = schemaNameOf(schema);
  const values = ("const" in schema ? [schema["const"]] : schema["enum"]) as readonly unknown[] | undefined;
  if (name !== undefined) return link(name);
  if (oneOf !== undefined) return [...new Set(oneOf.map(typeOf))].join(" or ");
  if (values !== undefined) return values.map((value) => code(String(value))).join(", ");
  if (items !== undefined) return `list of ${typeOf(items)}`;
  if (typeof additionalProperties === "object") return `map of ${typeOf(additionalProperties)}`;
  return [schema["format"] ?? schema["type"] ?? "anything"].flat().map(String).join(" or ");
}

function link(name: string, file = ""): string {
  return `[${name}](${file}#${name.toLowerCase()})`;
}
