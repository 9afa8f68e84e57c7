// The OpenAPI document, for generating clients. Only the build loads this module.
import { problemSchema } from "@pi-controller/schema";
import type { NamedKind } from "../names/names.ts";
import type { RouteSpec } from "../routes/route.ts";
import {
  type Content,
  type OpenApiDocument,
  type Operation,
  openApiDocument,
  problemContent,
  type Schemas,
  schemaNameOf,
} from "./document.ts";
import type { Io } from "./json-schema.ts";
import { NamedSchemas, pascalCase } from "./named-schemas.ts";
import { opened } from "./open-answers.ts";
import { type NotedSchema, notedSchemaOf, type Schema, type SourceNotes } from "./source-notes.ts";

/** One call, as it could be made. */
export interface Example {
  /** The fields of its path and query. */
  readonly parameters?: Readonly<Record<string, unknown>>;
  readonly body?: unknown;
  readonly answer?: unknown;
}

export interface DocumentSources extends SourceNotes {
  /** By operation id. */
  readonly examples: Readonly<Record<string, Example>>;
  readonly namedKinds: readonly NamedKind[];
  /** See `NamedSchemas`. */
  readonly typeNames: Readonly<Record<string, string>>;
}

const BYTES = "application/octet-stream";

/** Leaves out the internal routes. @throws Error if two schemas have one name */
export function publicDocument(
  routes: readonly RouteSpec[],
  version: string,
  sources: DocumentSources,
): OpenApiDocument {
  const offered = routes.filter(({ isInternal }) => isInternal !== true);
  const document = openApiDocument(offered, version, schemasOf(sources));
  for (const operation of Object.values(document.paths).flatMap((methods) => Object.values(methods))) {
    operation.responses["default"] = { description: "Another error", content: problemContent() };
    for (const { content } of Object.values(operation.responses))
      if (content !== undefined) offerBytes(content);
    addExample(document, operation, sources.examples[operation.operationId] ?? {});
  }
  return document;
}

function schemasOf(sources: DocumentSources): Schemas {
  const named = new NamedSchemas(sources.typeNames);
  function request(schema: Schema, { access, path }: RouteSpec): NotedSchema {
    const kinds = sources.namedKinds.filter(
      ({ under = "" }) => access !== "public" && path.startsWith(under),
    );
    return notedSchemaOf(schema, "input", sources, kinds);
  }
  const answer = (schema: Schema) => opened(notedSchemaOf(schema, "output", sources));
  const add = (noted: NotedSchema, io: Io, name: string, description: string) =>
    named.add(noted, { io, name, description }, { isNamed: true });
  add(answer(problemSchema), "output", "Problem", "An error");
  return {
    parameters(schema, route) {
      const { constant: _constant, ...noted } = request(schema, route);
      const place = {
        io: "input",
        name: pascalCase(route.operationId),
        description: labelOf(route),
      } as const;
      return named.add(noted, place, { isNamed: false });
    },
    body: (schema, route) =>
      add(
        request(schema, route),
        "input",
        `${pascalCase(route.operationId)}Request`,
        `The body of ${labelOf(route)}`,
      ),
    answer(schema, route) {
      const noted = answer(schema);
      const prefix = pascalCase(route.operationId);
      if (route.answers[200]?.messages !== undefined)
        return add(noted, "output", `${prefix}Message`, `The data of an event of ${labelOf(route)}`);
      const item = prefix.endsWith("List") ? noted.properties?.["items"]?.items?.constant : undefined;
      const name =
        item === undefined ? `${prefix}Response` : `${named.nameOf(item).replace(/(View|Summary)$/, "")}List`;
      return add(noted, "output", name, `The answer to ${labelOf(route)}`);
    },
    named: () => named.all(),
  };
}

const labelOf = ({ method, path }: RouteSpec): string => `\`${method} ${path}\``;

/** Generators skip an answer whose media type they do not know, such as YAML, but all of them can return bytes. */
function offerBytes(content: Content): void {
  if (Object.keys(content).some((type) => /^text\/|json$/.test(type))) return;
  for (const type of [...Object.keys(content), BYTES])
    content[type] = { schema: { type: "string", format: "binary" } };
}

/** A schema gets the first example that is given for it. */
function addExample({ components }: OpenApiDocument, operation: Operation, example: Example): void {
  const { parameters, requestBody, responses } = operation;
  for (const parameter of parameters) parameter["example"] = example.parameters?.[String(parameter["name"])];
  // Integer keys come first, and in order.
  const [success] = Object.values(responses);
  for (const [content, value] of [
    [requestBody?.content, example.body],
    [success?.content, example.answer],
  ] as const) {
    const json = content?.["application/json"];
    if (json === undefined || value === undefined) continue;
    json.example = value;
    const schema = components.schemas[schemaNameOf(json.schema) ?? ""];
    if (schema !== undefined) schema["examples"] ??= [value];
  }
}
