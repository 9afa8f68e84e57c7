import { STATUS_CODES } from "node:http";
import type { Gateway, GatewayCallOptions } from "@pi-controller/access";
import {
  type CallFacts,
  type HttpBinding,
  type ProcedureDefinition,
  type Procedures,
  pathFields,
  takesKey,
} from "@pi-controller/procedures";
import { isInQuery, JSON_LINES } from "@pi-controller/procedures/route";
import { type ErrorCode, parseInput } from "@pi-controller/schema";
import * as z from "zod";
import { clientHas, entityTag, revisionOf, revisionsOfIfMatch } from "../http/entity-tag.ts";
import { jsonSchemaOf } from "../openapi/json-schema.ts";
import { deferred, type ListedRoute } from "./deferred-route.ts";
import { clientEpochOf, idempotencyKeyOf } from "./retry-headers.ts";
import type { RevisionComponents } from "./revisions.ts";
import { type AnswerSpec, type RawRequest, type Route, type RouteAnswer, type RouteSpec } from "./route.ts";
import { routeNames } from "./route-names.ts";

type Fields = Readonly<Record<string, unknown>>;
interface Components extends RevisionComponents {
  readonly gateway: Gateway;
}
type RequestSpec = Omit<RouteSpec, "answers">;

const READ_ERRORS: readonly ErrorCode[] = ["NOT_FOUND", "FAILED_PRECONDITION", "DEADLINE_EXCEEDED"];
const WRITE_ERRORS: readonly ErrorCode[] = [...READ_ERRORS, "ALREADY_EXISTS", "ABORTED"];
const PENDING = "Saved. A node that is down applies it when it is back";
const NOT_MODIFIED: AnswerSpec = {
  description: "The client's copy is current",
  body: null,
  headers: ["ETag"],
};

/** Creates a route for each procedure that has an HTTP binding, except streams. */
export function procedureRoutes(
  procedures: Pick<Procedures, "call" | "definitions">,
  gateway: Gateway,
): readonly ListedRoute[] {
  const components = { gateway, procedures };
  return procedures.definitions.flatMap((definition) => {
    const { http, yields } = definition;
    if (http === undefined || yields === true) return [];
    const key = { method: http.method, path: http.path, ...routeNames(definition.name) };
    return deferred(key, () => routeOf(definition, http, components));
  });
}

function routeOf(definition: ProcedureDefinition, http: HttpBinding, components: Components): Route {
  const { gateway } = components;
  const spec = specOf(definition, http);
  let queryTypes: Fields | undefined;
  let isBodyOptional: boolean | undefined;
  let answers: RouteSpec["answers"] | undefined;
  const success = successOf(definition.output, http);
  return {
    ...spec,
    get answers() {
      // V8 stores an object with keys such as 200 as an array of that length, which makes 1 MB for all routes.
      return (answers ??= answersOf(definition, http));
    },
    get bodyOptional() {
      // A PUT replaces its object, so a missing body is a mistake.
      isBodyOptional ??= http.method === "POST" && spec.body?.safeParse({}).success === true;
      return isBodyOptional || undefined;
    },
    async answer(request) {
      queryTypes ??= typesOf(spec.query);
      const input = await inputOf(withLooseBody(request, definition), spec, queryTypes);
      let facts: CallFacts = {};
      const dispatch = (options?: GatewayCallOptions) =>
        gateway.dispatch(request.caller, definition, input, {
          arrival: request.arrival,
          elapsedMs: request.elapsedMs(),
          isAbandoned: request.isAbandoned,
          idempotencyKey: idempotencyKeyOf(definition, request.idempotencyKey),
          clientEpoch: clientEpochOf(definition, request.rawHeaders["client-epoch"]),
          ...(definition.isRevised === true ? { ifMatch: revisionsOfIfMatch(request.ifMatch) } : {}),
          ...request.call,
          ...options,
          tell(told) {
            facts = { ...facts, ...told };
            if (told.target !== undefined) request.nameTarget(told.target);
          },
        });
      const output = await (hasCondition(definition, request)
        ? (await import("./revisions.ts")).changeIfCurrent(components, { definition, request }, dispatch)
        : dispatch());
      const answer = answerOf(http, success, { output, facts, ifNoneMatch: request.ifNoneMatch });
      if (http.continuation === undefined || !request.rawHeaders.accept?.includes(JSON_LINES)) return answer;
      const next = http.continuation(output);
      return (await import("./continued-answer.ts")).continuedAnswer({ gateway, request }, answer, next);
    },
  };
}

/** An emergency stop runs whatever its headers say. */
function hasCondition({ effect, isUrgent }: ProcedureDefinition, { ifMatch, method }: RawRequest): boolean {
  const isChange = effect !== "read" && method !== "GET" && isUrgent !== true;
  return isChange && revisionsOfIfMatch(ifMatch) !== undefined;
}

function withLooseBody(request: RawRequest, { http, input }: ProcedureDefinition): RawRequest {
  const field = http?.looseField;
  if (field === undefined) return request;
  return {
    ...request,
    async readBody() {
      const { readLooseBody } = await import("./loose-body.ts");
      const siblings = Object.keys(input.shape).filter((name) => !(name in request.params));
      const { entries, others } = await readLooseBody(request, field, siblings);
      return { ...others, [field]: entries };
    },
  };
}

/** Merges path, query and body into one input. Each is validated separately, so that an error says where it is. */
async function inputOf(request: RawRequest, spec: RequestSpec, queryTypes: Fields): Promise<Fields> {
  const query = spec.query === undefined ? {} : typedFields(request.query, queryTypes);
  if (spec.params !== undefined) parseInput(spec.params, request.params, "path");
  if (spec.query !== undefined) parseInput(spec.query, query, "query");
  if (spec.body === undefined) return { ...query, ...request.params };
  const body = await request.readBody();
  parseInput(spec.body, body, "body");
  return { ...query, ...(body as Fields), ...request.params };
}

function answerOf(
  { path, otherwise, isConditional, isLocated, mayBePending, revisedPart }: HttpBinding,
  success: number,
  { output, facts, ifNoneMatch }: { output: unknown; facts: CallFacts; ifNoneMatch: string | undefined },
): RouteAnswer {
  const {
    endsConnection,
    isPending,
    refusal,
    revision = revisedPart && revisionOf(revisedPart(output)),
  } = facts;
  const etag = revision === undefined ? undefined : entityTag({ value: output, revision });
  if (isConditional === true && etag !== undefined && clientHas(ifNoneMatch, etag)) {
    return { status: 304, headers: { etag } };
  }
  const usual = mayBePending === true && isPending === true ? 202 : success;
  return {
    status: otherwise?.applies(output, facts) === true ? otherwise.status : usual,
    body: output,
    headers: {
      ...(etag === undefined ? {} : { etag }),
      ...(endsConnection === true ? { connection: "close" } : {}),
      ...(isLocated === true ? { location: `${path}/${(output as { readonly id: string }).id}` } : {}),
    },
    ...(refusal === undefined ? {} : { failure: refusal }),
  };
}

function specOf(definition: ProcedureDefinition, http: HttpBinding): RequestSpec {
  const { input, right, effect, withForce, allUsersRight, isUrgent, isSecret, isFrequent, isSampled } =
    definition;
  const { method, path } = http;
  const inPath = pathFields(path);
  const rest = Object.keys(input.shape).filter((field) => !inPath.includes(field));
  const inQuery = rest.filter((field) => isInQuery(http, field));
  const inBody = rest.filter((field) => !inQuery.includes(field));
  return {
    method,
    path,
    ...routeNames(definition.name),
    summary: definition.summary,
    description: definition.description,
    access: right,
    policy: {
      effect,
      withForce,
      allUsersRight,
      isUrgent,
      mayTurnOff: isUrgent ?? ((definition.turnsOff ?? definition.findsOutput) && true),
      isSecret,
      isFrequent,
      isSampled,
      changes: definition.changes,
      takesCode: definition.takesCode,
      isFilteredByRights: definition.isFilteredByRights,
      isOpenBeforeSecondFactor: definition.isOpenBeforeSecondFactor,
    },
    fromOtherNodes: http.fromOtherNodes,
    params: fieldsOf(input, inPath),
    query: fieldsOf(input, inQuery),
    ...(http.looseField !== undefined && { isLoose: true }),
    ...(http.isInternal && { isInternal: true }),
    body: http.body ?? fieldsOf(input, inBody),
    maxBodyBytes: http.maxBodyBytes,
    headers: headersOf(definition, method),
    errors: definition.errors ?? (effect === "read" ? READ_ERRORS : WRITE_ERRORS),
    meanings: definition.meanings,
  };
}

function headersOf(definition: ProcedureDefinition, method: string): RouteSpec["headers"] {
  const { http } = definition;
  const isRevised = definition.isRevised === true || http?.revisedPart !== undefined;
  const headers = [
    ...(http?.isConditional === true ? (["If-None-Match"] as const) : []),
    ...(isRevised && ["PUT", "PATCH", "DELETE"].includes(method) ? (["If-Match"] as const) : []),
    ...(takesKey(definition) ? (["Idempotency-Key"] as const) : []),
    ...(definition.isFenced === true ? (["Client-Epoch"] as const) : []),
  ];
  return headers.length === 0 ? undefined : headers;
}

function answersOf(
  { output, isRevised, returns }: ProcedureDefinition,
  http: HttpBinding,
): RouteSpec["answers"] {
  const { isConditional, isLocated, mayBePending, mediaType, otherwise, revisedPart } = http;
  const isEmpty = output instanceof z.ZodNull;
  const etag = (isRevised === true || revisedPart !== undefined) && !isEmpty ? (["ETag"] as const) : [];
  const success = successOf(output, http);
  const answer = (description: string): AnswerSpec => ({
    description,
    body: isEmpty ? null : (mediaType ?? output),
    isStreamable: http.continuation !== undefined,
    headers: [...etag, ...(isLocated === true ? (["Location"] as const) : [])],
  });
  return {
    [success]: answer(returns ?? STATUS_CODES[success] ?? "Done"),
    ...(otherwise === undefined ? {} : { [otherwise.status]: answer(otherwise.returns) }),
    ...(mayBePending === true ? { 202: answer(PENDING) } : {}),
    ...(isConditional === true ? { 304: NOT_MODIFIED } : {}),
  };
}

function successOf(output: z.ZodType, { status }: HttpBinding): number {
  return status ?? (output instanceof z.ZodNull ? 204 : 200);
}

/** Picks some fields of an input schema. The dispatcher still parses the input as a whole. */
function fieldsOf(input: z.ZodObject, names: readonly string[]): z.ZodObject | undefined {
  if (names.length === 0) return undefined;
  // The whole schema may have a name in the OpenAPI document.
  if (names.length === Object.keys(input.shape).length) return input;
  return z.strictObject(Object.fromEntries(names.map((name) => [name, input.shape[name] as z.ZodType])));
}

/** The JSON Schema type of each query field. */
function typesOf(query: z.ZodObject | undefined): Fields {
  if (query === undefined) return {};
  const { properties } = jsonSchemaOf(query, "input") as { properties: Record<string, { type?: unknown }> };
  return Object.fromEntries(Object.entries(properties).map(([name, { type }]) => [name, type]));
}

/**
 * Converts query strings to the numbers, booleans and arrays that the schema expects. Anything else is left for it to reject.
 */
function typedFields(query: Fields, types: Fields): Fields {
  const typed = ([name, text]: readonly [string, unknown]) => [name, typedValue(text, types[name])] as const;
  return Object.fromEntries(Object.entries(query).map(typed));
}

function typedValue(text: unknown, type: unknown): unknown {
  if (type === "array") return typeof text === "string" ? [text] : text;
  if (type === "boolean" && (text === "true" || text === "false")) return text === "true";
  const isNumber = (type === "integer" || type === "number") && typeof text === "string";
  return isNumber && /^-?\d+(\.\d+)?$/.test(text) ? Number(text) : text;
}
