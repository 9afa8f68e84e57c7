import { STATUS_CODES } from "node:http";
import { JSON_LINES } from "@pi-controller/procedures/contract";
import { clientEpochSchema, type ErrorCode, idempotencyKeySchema, statusOfCode } from "@pi-controller/schema";
import type * as z from "zod";
import { accessText } from "../access/route-access.ts";
import type { AnswerSpec, RouteSpec } from "../routes/route.ts";
import { type JsonSchema, jsonSchemaOf } from "./json-schema.ts";
import { COOKIE_PLACEHOLDER } from "./served-document.ts";

const COMMON_ERRORS: readonly ErrorCode[] = [
  "PERMISSION_DENIED",
  "RESOURCE_EXHAUSTED",
  "INTERNAL",
  "UNAVAILABLE",
];

const headers: Readonly<Record<string, { description: string; schema: JsonSchema }>> = {
  ETag: {
    description: "The entity tag of this response, for If-None-Match and If-Match",
    schema: { type: "string" },
  },
  Location: { description: "The URL of the object, or the target of a redirect", schema: { type: "string" } },
  "Set-Cookie": { description: "Sets or clears the session cookie", schema: { type: "string" } },
  "X-Correlation-Id": {
    description: "The request's correlation id, or a new one. It identifies the request in logs and events",
    schema: { type: "string" },
  },
};

const requestHeaders: Readonly<Record<NonNullable<RouteSpec["headers"]>[number], JsonSchema>> = {
  "If-Match": {
    description: "Comma-separated entity tags, or *. Nothing is changed unless one of them is current",
    schema: { type: "string" },
  },
  "If-None-Match": {
    description: "Comma-separated entity tags. The response is 304 if one of them is current",
    schema: { type: "string" },
  },
  "Idempotency-Key": {
    description:
      "A key of your choice that makes retries safe. For ten minutes, a repeated request with the same key " +
      "runs only once, and gets the same response. Quotes around the key are optional",
    schema: jsonSchemaOf(idempotencyKeySchema, "input"),
  },
  "Client-Epoch": {
    description:
      "Your program's random id, a dot, and how often it has moved to another node. A change is refused if one with " +
      "a higher number has reached its pin's or device's node first",
    schema: jsonSchemaOf(clientEpochSchema, "input"),
  },
};

const ONLY_IF_NEW: JsonSchema = {
  description: "With *, the response is 412 if the object already exists",
  schema: { type: "string", pattern: "^\\*$" },
};

/** The security schemes; any one of them is enough. */
const LOGINS = ["session", "bearer", "clientCertificate"] as const;

/** Describes the schemas of routes. */
export interface Schemas {
  /** @returns an object schema with the fields of a path or a query */
  parameters(schema: z.ZodObject, route: RouteSpec): JsonSchema;
  body(schema: z.ZodType, route: RouteSpec): JsonSchema;
  answer(schema: z.ZodType, route: RouteSpec): JsonSchema;
  /** The named schemas that the results of the other methods refer to. They must include `Problem`. */
  named(): Record<string, JsonSchema>;
}

/** By media type. */
export type Content = Record<string, { schema: JsonSchema; example?: unknown; "x-event-data"?: JsonSchema }>;

export interface Operation extends JsonSchema {
  readonly operationId: string;
  readonly parameters: readonly JsonSchema[];
  readonly requestBody?: { readonly required: boolean; readonly content: Content };
  /** By status. */
  readonly responses: Record<string, Response>;
}

interface Response {
  readonly description: string;
  readonly headers?: JsonSchema;
  readonly content?: Content;
}

export interface OpenApiDocument extends JsonSchema {
  /** By path, and by method in lower case. */
  readonly paths: Record<string, Record<string, Operation>>;
  readonly components: { readonly schemas: Record<string, JsonSchema>; readonly securitySchemes: JsonSchema };
}

export const schemaUri = (name: string): string => `#/components/schemas/${name}`;
/** Undefined unless the schema is a reference. */
export const schemaNameOf = ({ $ref }: JsonSchema): string | undefined =>
  ($ref as string | undefined)?.split("/").at(-1);

/** Builds the OpenAPI 3.1 document for a list of routes. That takes half a minute on a Pi, so the build does it. */
export function openApiDocument(
  routes: readonly RouteSpec[],
  version: string,
  schemas: Schemas,
): OpenApiDocument {
  const paths: OpenApiDocument["paths"] = {};
  for (const route of routes)
    paths[route.path] = { ...paths[route.path], [route.method.toLowerCase()]: operationOf(route, schemas) };
  return {
    openapi: "3.1.1",
    jsonSchemaDialect: "https://json-schema.org/draft/2020-12/schema",
    info: {
      title: "Pi-Controller",
      version,
      description: "The API of one peer. Every peer serves the whole mesh.",
      license: { name: "Apache-2.0", identifier: "Apache-2.0" },
    },
    servers: [{ url: "/" }],
    paths,
    components: { schemas: schemas.named(), securitySchemes: securitySchemes() },
  };
}

function securitySchemes(): Record<(typeof LOGINS)[number], JsonSchema> {
  return {
    session: {
      type: "apiKey",
      in: "cookie",
      name: COOKIE_PLACEHOLDER,
      description:
        "Set by logging in. Each node has its own cookie, whose name has no `__Host-` prefix over plain HTTP",
    },
    bearer: { type: "http", scheme: "bearer", description: "An API token, or a JWT made from a login" },
    clientCertificate: { type: "mutualTLS", description: "A certificate that the mesh issued" },
  };
}

function operationOf(route: RouteSpec, schemas: Schemas): Operation {
  const answers = Object.entries(route.answers).map(
    ([status, answer]) => [status, responseOf(answer, (schema) => schemas.answer(schema, route))] as const,
  );
  return {
    operationId: route.operationId,
    tags: [route.tag],
    summary: route.summary,
    ...(route.description === undefined ? {} : { description: route.description }),
    security: route.access === "public" ? [] : LOGINS.map((login) => ({ [login]: [] })),
    "x-access": accessText(route.access, route.policy?.withForce),
    parameters: [
      ...parametersOf(route.params && schemas.parameters(route.params, route), "path"),
      ...parametersOf(route.query && schemas.parameters(route.query, route), "query"),
      ...(route.headers ?? []).map((name) => ({
        name,
        in: "header",
        ...(name === "If-None-Match" && route.method === "PUT" ? ONLY_IF_NEW : requestHeaders[name]),
      })),
    ],
    ...requestBodyOf(route, schemas),
    responses: {
      ...problemResponses(route),
      ...Object.fromEntries(answers),
    },
  };
}

function requestBodyOf(route: RouteSpec, schemas: Schemas): Pick<Operation, "requestBody"> {
  const { body, bodyOptional, upload } = route;
  if (body !== undefined) {
    const content = { "application/json": { schema: schemas.body(body, route) } };
    return { requestBody: { required: bodyOptional !== true, content } };
  }
  const content = { "application/octet-stream": { schema: { type: "string", format: "binary" } } };
  return upload === undefined ? {} : { requestBody: { required: true, content } };
}

function parametersOf(schema: JsonSchema | undefined, place: "path" | "query"): JsonSchema[] {
  if (schema === undefined) return [];
  const { properties, required = [] } = schema as {
    properties: Record<string, JsonSchema>;
    required?: readonly string[];
  };
  return Object.entries(properties).map(([name, property]) => ({
    name,
    in: place,
    required: required.includes(name),
    schema: property,
  }));
}

type Describe = (schema: z.ZodType) => JsonSchema;

function responseOf(answer: AnswerSpec, describe: Describe): Response {
  const names = [...(answer.headers ?? []), "X-Correlation-Id"];
  return {
    description: answer.description,
    headers: Object.fromEntries(names.map((name) => [name, headers[name]])),
    ...contentOf(answer, describe),
  };
}

function contentOf(
  { body, isStreamable, messages }: AnswerSpec,
  describe: Describe,
): Pick<Response, "content"> {
  if (body === null) return {};
  // OpenAPI 3.1 has no keyword for the items of a stream.
  const eventData = messages && { "x-event-data": describe(messages()) };
  if (typeof body === "string") return { content: { [body]: { schema: { type: "string" }, ...eventData } } };
  const lines = isStreamable && { [JSON_LINES]: { schema: { type: "string" } } };
  return { content: { "application/json": { schema: describe(body) }, ...lines } };
}

function problemResponses(route: RouteSpec): Record<string, Response> {
  const takesInput = [route.params, route.query, route.body, route.headers].some(
    (part) => part !== undefined,
  );
  const invalid: readonly ErrorCode[] = takesInput ? ["INVALID_ARGUMENT"] : [];
  const login: readonly ErrorCode[] = route.access === "public" ? [] : ["UNAUTHENTICATED"];
  const all = new Set([...invalid, ...login, ...COMMON_ERRORS, ...(route.errors ?? [])]);
  const codesOf = Map.groupBy(all, (code) => statusOfCode[code].http);
  const named = (code: ErrorCode) => {
    const meaning = route.meanings?.[code];
    return meaning === undefined ? code : `${code} (${meaning})`;
  };
  const responses: Record<string, Response> = {};
  for (const [status, codes] of codesOf)
    responses[status] = problemResponse(status, codes.map(named).join(", "));
  const ofBody = route.body === undefined && route.upload === undefined ? [] : [413, 415];
  for (const status of ofBody) responses[status] = problemResponse(status, "INVALID_ARGUMENT");
  return responses;
}

function problemResponse(status: number, codes: string): Response {
  return { description: `${STATUS_CODES[status] ?? "Error"}: ${codes}`, content: problemContent() };
}

export function problemContent(): Content {
  return { "application/problem+json": { schema: { $ref: schemaUri("Problem") } } };
}
