import type { RequestListener } from "node:http";
import type { Clock } from "@pi-controller/runtime";
import Koa, { type Middleware } from "koa";
import type { ApiSettings } from "../options.ts";
import type { RequestMetrics } from "../prometheus/peer-metrics.ts";
import type { ListedRoute } from "../routes/deferred-route.ts";
import { apiRouter } from "../routes/router.ts";
import { type Answering, answerRequests, matchRoute } from "./dispatch.ts";
import { HttpServer } from "./http-server.ts";
import {
  allowOtherNodes,
  answerKubernetesClients,
  compressResponse,
  filterRequests,
  measureRequests,
  sendStreams,
  withProblems,
} from "./middleware.ts";
import type { RequestFilter } from "./request-filter.ts";
import type { ServerComponents } from "./request-parser.ts";

/** The components that both the member's API and the set-up API need. */
export type EdgeBasics = Pick<ServerComponents, "clock" | "logger" | "ownCertificates" | "random" | "tls">;

interface Components extends Answering, Omit<ServerComponents, "onRequest"> {
  readonly clock: Clock;
  readonly requestFilter: RequestFilter;
  readonly routes: readonly ListedRoute[];
  readonly loadResourceRoutes?: () => Promise<readonly ListedRoute[]>;
  /** Records the outcome of a request. It wraps every layer that can refuse one. */
  readonly audit?: Middleware;
  /** Authenticates and authorizes. */
  readonly access: Middleware;
  readonly metrics: RequestMetrics;
}

/** Creates the server that both APIs use, with the layers that a request passes through, in this order. */
export function createEdge(components: Components, settings: ApiSettings): HttpServer {
  const { access, audit, logger, requestFilter, routes } = components;
  const findRoute = apiRouter(routes, components.loadResourceRoutes);
  const koa = new Koa();
  koa.on("error", (error: Error) => {
    // `withProblems` reports all other errors to the client; this one occurred while the response was being sent.
    logger.debug({ error: error.message }, "Could not send a response");
  });
  koa.use(sendStreams);
  koa.use(measureRequests(components, () => server.isStopping()));
  koa.use(withProblems(components));
  koa.use(compressResponse);
  koa.use(matchRoute(findRoute));
  koa.use(allowOtherNodes(requestFilter, findRoute));
  if (audit !== undefined) koa.use(audit);
  koa.use(filterRequests(requestFilter));
  koa.use(answerKubernetesClients);
  koa.use(access);
  koa.use(answerRequests(components, settings.limits.maxBodyBytes));
  const answer = koa.callback();
  const onRequest: RequestListener = (request, response) => void answer(request, response);
  const server = new HttpServer({ ...components, onRequest }, settings);
  return server;
}
