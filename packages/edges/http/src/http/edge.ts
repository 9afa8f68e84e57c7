import type { RequestListener } from "node:http";
import type { Clock } from "@pi-controller/runtime";
import Koa, { type Middleware } from "koa";
import type { ApiSettings } from "../options.ts";
import type { RequestMetrics } from "../prometheus/peer-metrics.ts";
import type { Route } from "../routes/route.ts";
import { type Answering, answered, matched } from "./dispatch.ts";
import { HttpServer } from "./http-server.ts";
import { compressed, filtered, measured, sharedWithOtherNodes, withProblems } from "./middleware.ts";
import type { RequestFilter } from "./request-filter.ts";
import type { ServerComponents } from "./request-parser.ts";

/** What the peer gives to each of its APIs. */
export type EdgeBasics = Pick<ServerComponents, "clock" | "logger" | "random" | "tls">;

interface Components extends Answering, Omit<ServerComponents, "onRequest"> {
  readonly clock: Clock;
  readonly requestFilter: RequestFilter;
  readonly routes: readonly Route[];
  /** Around all that can refuse a request; records what became of it. */
  readonly audit?: Middleware;
  /** Finds out who asks and whether they may. */
  readonly access: Middleware;
  readonly metrics: RequestMetrics;
}

/** What every API of a peer has in common: one port, its bounds, and the layers that a request goes through, in this order. */
export function createEdge(components: Components, settings: ApiSettings): HttpServer {
  const { access, audit, logger, requestFilter, routes } = components;
  const koa = new Koa();
  koa.on("error", (error: Error) => {
    // The error middleware has told the client of all others; this one came while its answer was sent.
    logger.debug({ error: error.message }, "Could not send a response");
  });
  koa.use(measured(components, () => server.isStopping()));
  koa.use(withProblems(components));
  koa.use(compressed);
  koa.use(matched(routes));
  koa.use(sharedWithOtherNodes(requestFilter, routes));
  if (audit !== undefined) koa.use(audit);
  koa.use(filtered(requestFilter));
  koa.use(access);
  koa.use(answered(components, settings.limits.maxBodyBytes));
  const answer = koa.callback();
  const onRequest: RequestListener = (request, response) => void answer(request, response);
  const server = new HttpServer({ ...components, onRequest }, settings);
  return server;
}
