import { pipeline, Readable } from "node:stream";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import type { Clock, Logger, Random } from "@pi-controller/runtime";
import type { MeshError } from "@pi-controller/schema";
import type { Context, Middleware, Next } from "koa";
import type { Caller } from "../access/caller.ts";
import type { RequestMetrics } from "../prometheus/peer-metrics.ts";
import type { RouteAnswer } from "../routes/route.ts";
import { type FindRoute, type RequestTarget, type RouteMatch } from "../routes/router.ts";
import { V2 } from "../routes/second-paths.ts";
import { acceptsEncoding } from "../ui/ui-files.ts";
import { correlationIdOf, loggedProblem } from "./problem.ts";
import type { Defer, RequestFilter, Traffic } from "./request-filter.ts";
import { dataHeaders } from "./security-headers.ts";

/** The state of a request that the middleware layers share. */
interface RequestState {
  correlationId: string;
  /** When the request arrived, by the monotonic clock. */
  startedMs: number;
  /** For logs and metrics: the route's path pattern, or the kind of request. */
  route: string;
  target: RequestTarget;
  match: RouteMatch;
  /** Set once the caller is identified. */
  caller?: Caller;
  /** For the audit log, if the path does not name the object. */
  auditTarget?: string;
  isDryRun?: true;
  /** See `GatewayCaller.overLimit`. */
  overLimit?: MeshError;
  /** Replaces the names in the body with ids. @throws MeshError */
  resolveNames?: (body: unknown) => void;
  answer?: RouteAnswer;
}

export function stateOf(ctx: Context): RequestState {
  return ctx.state;
}

export function isRead({ method }: { readonly method: string }): boolean {
  return method === "GET" || method === "HEAD";
}

export function isApiPath(path: string): boolean {
  return path === "/api" || path.startsWith("/api/");
}

const METHODS = ["GET", "HEAD", "POST", "PUT", "DELETE", "OPTIONS", "PATCH"];

/**
 * The outermost middleware: sends a body that is a stream. Koa would first compare it with `Response`, which makes Node load all
 * of `fetch` in one turn and keep it in memory.
 */
export async function sendStreams(ctx: Context, next: Next): Promise<void> {
  await next();
  const { body } = ctx;
  if (!(body instanceof Readable) || ctx.method === "HEAD" || !ctx.writable) return;
  ctx.respond = false;
  pipeline(body, ctx.res, (error) => error && ctx.onerror(error));
}

/** Logs and counts requests. The layers inside it must not throw. */
export function measureRequests(
  components: { readonly clock: Clock; readonly logger: Logger; readonly metrics: RequestMetrics },
  isStopping: () => boolean,
): Middleware {
  return async (ctx, next) => {
    const startedMs = components.clock.monotonic();
    const state = stateOf(ctx);
    state.startedMs = startedMs;
    state.route = "none";
    await next();
    // Otherwise a client that stays connected would be cut off during its next request.
    if (isStopping()) ctx.set("connection", "close");
    const durationMs = components.clock.monotonic() - startedMs;
    const method = METHODS.includes(ctx.method) ? ctx.method : "other";
    const { route, correlationId } = state;
    components.metrics.record({ method, route, status: ctx.status, durationMs });
    // Not the path, where people paste tokens by mistake. The audit log has the valid ids.
    components.logger.debug(
      { method, route, status: ctx.status, durationMs, correlationId },
      "Handled a request",
    );
  };
}

/** Turns every error into `application/problem+json`, and adds the correlation id to every response. */
export function withProblems(components: { readonly logger: Logger; readonly random: Random }): Middleware {
  return async (ctx, next) => {
    const correlationId = correlationIdOf(ctx.headers["x-correlation-id"], components.random);
    const state = stateOf(ctx);
    state.correlationId = correlationId;
    ctx.set("x-correlation-id", correlationId);
    try {
      await next();
    } catch (error) {
      const fields = { error, correlationId, method: ctx.method, route: state.route };
      const { problem, headers } = loggedProblem(components.logger, fields, "A request failed");
      ctx.status = problem.status;
      ctx.body = JSON.stringify(problem);
      ctx.set({ ...dataHeaders, ...headers });
      // Without it, an installed SDK may take a 403 or 404 for a node that lacks /api/v2, and stop using that.
      if (ctx.url.startsWith(V2)) ctx.set("api-version", "2");
    }
  };
}

export function filterRequests(requestFilter: RequestFilter): Middleware {
  return async (ctx, next) => {
    const traffic = trafficOf(ctx);
    const defer = deferralOf(ctx);
    // Reads need no origin check: without CORS, other pages cannot see the response.
    requestFilter.admit(ctx.req, !isRead(ctx) && !mayComeFromOtherNodes(ctx), traffic, defer);
    const { match } = stateOf(ctx);
    const isStop = match.kind === "route" && match.route.policy?.isUrgent === true;
    await (isStop ? next() : requestFilter.run(next, traffic, defer));
  };
}

/** @returns undefined unless the request may switch an output off */
export function deferralOf(ctx: Context): Defer | undefined {
  const state = stateOf(ctx);
  if (!mayTurnOff(state.match)) return undefined;
  return (refusal) => {
    state.overLimit ??= refusal;
  };
}

function mayTurnOff(match: RouteMatch): boolean {
  return match.kind === "route" && match.route.policy?.mayTurnOff === true;
}

function trafficOf(ctx: Context): Traffic {
  const { match, target } = stateOf(ctx);
  if (match.kind === "route") return match.route.isRelay === true ? "relay" : "api";
  return match.kind === "none" && isRead(ctx) && !isApiPath(target.path) ? "file" : "api";
}

/** How long a browser may cache a preflight response, in seconds. */
const REMEMBERED_S = 600;

/**
 * Enables CORS for the few routes that allow it, so that a page whose node is down can show the mesh, use devices and stop outputs
 * through another node. Any origin is accepted: only a bearer token counts, which a browser never adds by itself, and responses
 * are shared only with requests that carry no cookie.
 */
export function allowOtherNodes(requestFilter: RequestFilter, findRoute: FindRoute): Middleware {
  return async (ctx, next) => {
    if (ctx.headers.origin === undefined) return next();
    const isPreflight = ctx.method === "OPTIONS";
    const method = isPreflight ? ctx.get("access-control-request-method") : ctx.method;
    const match = await findRoute(method, stateOf(ctx).target.path);
    if (!isShared(match)) return next();
    // Some browsers present a client certificate even with a request that should have no credentials.
    if (!isPreflight && ctx.headers.authorization === undefined) return next();
    ctx.set("access-control-allow-origin", "*");
    if (!isPreflight) return next();
    // A refused preflight would hold back an emergency stop, and answering it costs no more.
    requestFilter.admitTarget(ctx.req, "api", mayTurnOff(match) ? () => undefined : undefined);
    ctx.set({
      "access-control-allow-methods": method,
      "access-control-allow-headers": "authorization, client-epoch, content-type, idempotency-key",
      "access-control-max-age": String(REMEMBERED_S),
    });
    ctx.status = 204;
  };
}

/** Whether a request may come from another origin's page, which requires a bearer token. */
export function mayComeFromOtherNodes(ctx: Context): boolean {
  return isShared(stateOf(ctx).match) && ctx.headers.authorization !== undefined;
}

function isShared(match: RouteMatch): boolean {
  return match.kind === "route" && match.route.fromOtherNodes === true;
}

const gzipped = promisify(gzip);

/** A smaller response fits in one packet anyway. */
const MIN_BYTES = 1_400;
/** Higher levels take a Pi Zero several times as long, and save only a few percent. */
const LEVEL = 2;

/** Compresses large text responses, off the main thread. */
export async function compressResponse(ctx: Context, next: Next): Promise<void> {
  await next();
  const { body } = ctx;
  if (typeof body !== "string" || body.length < MIN_BYTES) return;
  ctx.vary("Accept-Encoding");
  if (ctx.method === "HEAD" || !acceptsEncoding(ctx.get("accept-encoding"), "gzip")) return;
  const type = ctx.response.get("content-type");
  ctx.body = await gzipped(body, { level: LEVEL });
  ctx.set("content-encoding", "gzip");
  ctx.set("content-type", type);
}

/** The user agents of Go's client, such as `kubectl/v1.34.3 (linux/arm64) kubernetes/df11db1`, and of Helm. */
const KUBERNETES_CLIENT = / kubernetes\/|^Helm\//;
const NOT_KUBERNETES =
  "This is Pi-Controller, not Kubernetes. Save a kubeconfig with: pictl clusters kubeconfig CLUSTER > ~/.kube/config";

/** Without a kubeconfig, kubectl asks port 8080 of its own machine. It is told so, instead of being sent the web UI. */
export const answerKubernetesClients: Middleware = async (ctx, next) => {
  if (stateOf(ctx).match.kind !== "none" || !KUBERNETES_CLIENT.test(ctx.get("user-agent"))) return next();
  // kubectl shows a warning even where it ignores the body, as during discovery.
  ctx.set({ ...dataHeaders, warning: `299 - "${NOT_KUBERNETES}"` });
  ctx.status = 400;
  ctx.body = {
    kind: "Status",
    apiVersion: "v1",
    status: "Failure",
    reason: "BadRequest",
    code: 400,
    message: NOT_KUBERNETES,
  };
};
