import { WebSocket } from "ws";
import type { OpenApiDocument } from "../openapi/document.ts";
import { publicDocument } from "../openapi/public-document.ts";
import { createRoutes } from "../routes/create-routes.ts";
import { built } from "../routes/deferred-route.ts";
import type { Route } from "../routes/route.ts";
import { memoryComponents } from "./memory-components.ts";
import { routeRequests } from "./route-requests.ts";

/** The actual route table that a member serves. */
export function memberRoutes(): readonly Route[] {
  const exporter = { scrape: async () => "", targets: () => [] };
  return createRoutes(memoryComponents(), { loadExporter: async () => exporter }).map(built);
}

/** Describes those routes, including the internal ones, without the notes that the build takes from the sources. */
export function memberDocument(): OpenApiDocument {
  const routes = memberRoutes().map(({ isInternal: _isInternal, ...route }) => route);
  const sources = {
    constants: new Map(),
    examples: {},
    fieldComments: new Map(),
    namedKinds: [],
    typeNames: {},
  };
  return publicDocument(routes, "1", sources);
}

export const nameOf = ({ method, path }: Pick<Route, "method" | "path">) => `${method} ${path}`;

/** Sends a valid request to a route, which is given as method and path. */
export function ask(url: string, route: string, headers: Record<string, string> = {}): Promise<Response> {
  const request = routeRequests[route];
  if (request === undefined) throw new Error(`There is no sample request of ${route}`);
  const { path, body } = request;
  const type: Record<string, string> = body === undefined ? {} : { "content-type": "application/json" };
  return fetch(url + path, {
    method: route.split(" ")[0] ?? "",
    headers: { ...type, ...headers },
    body: body === undefined ? null : JSON.stringify(body),
    redirect: "manual",
  });
}

/** The status with which a WebSocket handshake is refused; 101 when it is not. */
export function handshake(url: string, path: string, headers: Record<string, string>): Promise<number> {
  const socket = new WebSocket(url.replace("http", "ws") + path, { headers });
  return new Promise((resolve) => {
    socket.on("unexpected-response", (request, response) => {
      request.destroy();
      resolve(response.statusCode ?? 0);
    });
    socket.on("open", () => {
      socket.terminate();
      resolve(101);
    });
    socket.on("error", () => undefined);
  });
}
