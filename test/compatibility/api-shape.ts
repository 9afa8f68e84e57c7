/** The parts of a JSON schema that decide whether a value is valid. */
export interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly default?: unknown;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: boolean | Schema;
  readonly propertyNames?: Schema;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly pattern?: string;
  readonly format?: string;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly exclusiveMinimum?: number;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly minItems?: number;
  readonly maxItems?: number;
}
/** One route of the OpenAPI document, without its descriptive text. */
export interface RouteShape {
  /** Generated clients name their functions after it. */
  readonly operationId: string;
  /** Path parameters, query, headers and the body (as `body`), and which of them are required. */
  readonly request: Schema;
  /** By status: the JSON schema, or else the media type; null if there is no body. */
  readonly answers: Readonly<Record<string, Schema | string | null>>;
}
export interface ApiShape {
  readonly routes: Readonly<Record<string, RouteShape>>;
  /** What `$ref` names. */
  readonly schemas: Readonly<Record<string, Schema>>;
}

type Json = Readonly<Record<string, unknown>>;
interface Operation {
  readonly operationId: string;
  readonly parameters: readonly { name: string; required?: boolean; schema: Json }[];
  readonly requestBody?: { readonly required: boolean; readonly content: Content };
  readonly responses: Readonly<Record<string, { readonly content?: Content }>>;
}
type Content = Readonly<Record<string, { readonly schema: Json }>>;
interface Document {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, Json>> };
}

const JSON_TYPE = "application/json";

/** The essentials of an OpenAPI document. */
export function shapeOf(document: unknown): ApiShape {
  const { paths, components } = document as Document;
  const routes = Object.entries(paths).flatMap(([path, operations]) =>
    Object.entries(operations).map(([method, operation]) => [
      `${method.toUpperCase()} ${path}`,
      { operationId: operation.operationId, request: requestOf(operation), answers: answersOf(operation) },
    ]),
  );
  return {
    routes: Object.fromEntries(routes) as ApiShape["routes"],
    schemas: mapValues(components.schemas, bare),
  };
}

function requestOf({ parameters, requestBody }: Operation): Schema {
  const body = requestBody?.content[JSON_TYPE]?.schema;
  const properties = parameters.map(({ name, schema }) => [name, bare(schema)]);
  const required = parameters.filter((parameter) => parameter.required).map(({ name }) => name);
  return {
    properties: Object.fromEntries([
      ...properties,
      ...(body === undefined ? [] : [["body", bare(body)]]),
    ]) as Record<string, Schema>,
    required: [...required, ...(requestBody?.required === true ? ["body"] : [])],
    additionalProperties: false,
  };
}

function answersOf({ responses }: Operation): RouteShape["answers"] {
  const good = Object.entries(responses).filter(([status]) => Number(status) < 400);
  return Object.fromEntries(
    good.map(([status, { content }]) => {
      const [mediaType = null] = Object.keys(content ?? {});
      return [status, mediaType === JSON_TYPE ? bare(content?.[JSON_TYPE]?.schema ?? {}) : mediaType];
    }),
  );
}

/** Strips descriptive text, but keeps properties that happen to have the same names. */
export function bare(schema: Json): Schema {
  const kept = Object.entries(schema).filter(([key]) => !["description", "title", "examples"].includes(key));
  return Object.fromEntries(
    kept.map(([key, value]) => {
      if (key === "properties") return [key, mapValues(value as Readonly<Record<string, Json>>, bare)];
      if (Array.isArray(value))
        return [key, value.map((item) => (isSchema(item) ? bare(item) : (item as unknown)))];
      return [key, isSchema(value) && key !== "default" ? bare(value) : value];
    }),
  );
}

function isSchema(value: unknown): value is Json {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function mapValues<From, To>(record: Readonly<Record<string, From>>, change: (value: From) => To) {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, change(value)]));
}
