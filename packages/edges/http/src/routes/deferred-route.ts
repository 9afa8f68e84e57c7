import type { Route, RouteSpec } from "./route.ts";

/** The fields by which a route is found. */
export type RouteKey = Pick<
  RouteSpec,
  "allowsFinalSlash" | "isPrefix" | "method" | "operationId" | "path" | "tag"
>;

interface DeferredRoute extends RouteKey {
  readonly build: () => Route;
}

/** An entry in a table of routes. A peer never serves most of its routes, and building them all takes about 1 MB a table. */
export type ListedRoute = Route | DeferredRoute;

/** Lists a route that is built once, when it is first needed. */
export function deferred(key: RouteKey, build: () => Route): ListedRoute {
  const { allowsFinalSlash, isPrefix, method, operationId, path, tag } = key;
  let route: Route | undefined;
  return {
    allowsFinalSlash,

    isPrefix,
    method,
    operationId,
    path,
    tag,
    build: () => (route ??= build()),
  };
}

export function built(listed: ListedRoute): Route {
  return "build" in listed ? listed.build() : listed;
}
