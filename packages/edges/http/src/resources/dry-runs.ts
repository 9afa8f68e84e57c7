// Gives the routes of changes `?dryRun=true`.
import { DryRunPassed } from "@pi-controller/procedures";
import { parseInput } from "@pi-controller/schema";
import * as z from "zod";
import { type AnswerSpec, overlay, type RawRequest, type Route, type RouteAnswer } from "../routes/route.ts";
import { isFields } from "./merge-patch.ts";

const dryRun = z.boolean().optional().describe("Only check the request, and change nothing");
const NOTHING_CHANGED: AnswerSpec = { description: "Nothing was changed, as in a dry run", body: null };
const switchSchema = z.enum(["true", "false"]).optional();

/** @throws MeshError INVALID_ARGUMENT, so that `dryRun=yes` does not make the change */
export function isSwitchedOn({ query }: RawRequest, name: string): boolean {
  return parseInput(z.object({ [name]: switchSchema }), query, "query")[name] === "true";
}

/** Where a procedure takes `dryRun` itself. It then answers a dry run with a preview. */
export function ownDryRunOf({ body, query }: Route): "body" | "query" | undefined {
  if (query?.shape["dryRun"] !== undefined) return "query";
  return body instanceof z.ZodObject && "dryRun" in body.shape ? "body" : undefined;
}

/**
 * @param answer does the work, and ends in `forward`
 * @param moreQuery the other switches that `answer` reads
 */
export function withDryRun(route: Route, answer: Route["answer"], moreQuery: z.ZodRawShape = {}): Route {
  let answers: Route["answers"] | undefined;
  return overlay(route, {
    query: z.strictObject({ dryRun, ...route.query?.shape, ...moreQuery }),
    get answers() {
      return (answers ??= {
        ...(ownDryRunOf(route) === undefined && { 204: NOTHING_CHANGED }),
        ...route.answers,
      });
    },
    answer(request) {
      // A preview that a body can ask for stays in the audit log, since it may open a backup or check a key.
      if (isSwitchedOn(request, "dryRun") && ownDryRunOf(route) !== "body") request.noteDryRun();
      return answer(request);
    },
  });
}

/**
 * Passes a request to the route of its procedure, as a dry run if its query says so.
 *
 * @param precondition what a dry run checks even if the procedure's handler does not take part
 */
export async function forward(
  route: Route,
  request: RawRequest,
  precondition?: () => Promise<void>,
): Promise<RouteAnswer> {
  const own = ownDryRunOf(route);
  if (own === "query") return route.answer(request);
  const { dryRun: _dryRun, ...query } = request.query;
  if (!isSwitchedOn(request, "dryRun")) return route.answer({ ...request, query });
  if (own === "body") {
    const body = await request.readBody();
    return route.answer({
      ...request,
      query,
      readBody: async () => (isFields(body) ? { ...body, dryRun: true } : body),
    });
  }
  try {
    return await route.answer({ ...request, query, call: { isDryRun: true, precondition } });
  } catch (error) {
    if (error instanceof DryRunPassed) return { status: 204 };
    throw error;
  }
}
