import type { ProcedureDefinition } from "@pi-controller/procedures";
import { v1Path } from "@pi-controller/procedures/v1";
import type * as z from "zod";
import type { AnswerSpec, RawRequest, Route, RouteAnswer } from "../routes/route.ts";
import { v1Bindings } from "./bindings.ts";

/** Reads what a request is about to change. The caller needs no right to that, so the result must not be shown. */
export type Peek = <Output extends z.ZodType>(
  request: RawRequest,
  definition: ProcedureDefinition<z.ZodObject, Output>,
) => Promise<z.output<Output>>;

/** How a route of /api/v1 differs from the one in /api/v2 that does its work. */
export interface Adapter {
  /** Replaces the schemas of its answers in the OpenAPI document. */
  readonly schemas?: Pick<AnswerSpec, "body" | "extendedBody">;
  /** Translates a request's body, which has not been validated. @throws MeshError */
  body?(body: unknown, request: RawRequest): Promise<unknown>;
  answer?(answer: RouteAnswer, request: RawRequest): RouteAnswer;
}

/** By the operation id in /api/v2. */
export type Adapters = Readonly<Record<string, Adapter>>;

/** The routes of /api/v1. Each has the rights, limits and audit records of its counterpart. */
export function adaptedRoutes(routes: readonly Route[], adapters: Adapters = {}): readonly Route[] {
  return routes.flatMap((route) =>
    v1Bindings(route).map((binding) => adapt(overlay(route, binding), adapters[route.operationId] ?? {})),
  );
}

function adapt(route: Route, { answer, body, schemas }: Adapter): Route {
  let answers: Route["answers"] | undefined;
  return overlay(route, {
    get answers() {
      return (answers ??= schemas === undefined ? route.answers : withSchemas(route.answers, schemas));
    },
    async answer(request) {
      const readBody = async () => (body === undefined ? request.readBody() : body(await request.readBody(), request));
      const current = withV1Location(await route.answer({ ...request, readBody }));
      return answer?.(current, request) ?? current;
    },
  });
}

function withSchemas(answers: Route["answers"], schemas: Adapter["schemas"]): Route["answers"] {
  return Object.fromEntries(Object.entries(answers).map(([status, spec]) => [status, { ...spec, ...schemas }]));
}

function withV1Location(answer: RouteAnswer): RouteAnswer {
  const location = answer.headers?.["location"];
  return location === undefined ? answer : { ...answer, headers: { ...answer.headers, location: v1Path(location) } };
}

/** Unlike a spread, this does not evaluate a route's lazy properties. */
function overlay(route: Route, changes: Partial<Route>): Route {
  const properties = {
    ...Object.getOwnPropertyDescriptors(route),
    ...Object.getOwnPropertyDescriptors(changes),
  };
  return Object.defineProperties({}, properties as PropertyDescriptorMap) as Route;
}
