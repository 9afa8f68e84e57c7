import type { Gateway } from "@pi-controller/access";
import {
  MAX_RELAYED_BYTES,
  type RelayContext,
  type RelayDefinition,
  type RelayImplementation,
} from "@pi-controller/procedures/relay";
import { MeshError, parseInput } from "@pi-controller/schema";
import type { Caller } from "../access/caller.ts";
import { refuseUnsafeBrowserUse, relayedRequestHeaders, relayedResponseHeaders } from "./relay-headers.ts";
import { RelayMemory } from "./relay-memory.ts";
import type { Route, RouteSpec } from "./route.ts";
import { routeNames } from "./route-names.ts";

/** `.` or `..` as a segment, in every spelling that some server or proxy resolves. */
const DOT_SEGMENT = /(?:[/\\]|%2f|%5c)(?:\.|%2e){1,2}(?:$|[/\\;#]|%2f|%5c)/i;

/** Creates the routes that pass requests on to users' programs. */
export function relayRoutes(relays: readonly RelayImplementation[], gateway: Gateway): readonly Route[] {
  const memory = new RelayMemory();
  return relays.map((relay) => relayRoute(relay, gateway, memory));
}

function relayRoute(relay: RelayImplementation, gateway: Gateway, memory: RelayMemory): Route {
  const { definition } = relay;
  const segmentCount = definition.http.path.split("/").length;
  return {
    ...specOf(definition),
    identifyService: relay.identifyService,
    async answer(request) {
      const { caller, method, rawHeaders } = request;
      refuseUnsafeBrowserUse(rawHeaders);
      const params = parseInput(definition.params, request.params, "path");
      request.nameTarget(definition.audited.map((field) => request.params[field]).join("/"));
      const { path, query, subPath } = splitTarget(request.target, segmentCount);
      const signal = request.closeSignal();
      const account = memory.open(signal);
      const body = await request.readBytes(MAX_RELAYED_BYTES, account.holdRequest);
      const { host = "" } = rawHeaders;
      const scheme = caller.secure ? "https" : "http";
      // A reverse proxy may serve this peer below a path of its own.
      const prefix = `${caller.url.slice(`${scheme}://${host}`.length)}${path}`;
      const headers = {
        ...relayedRequestHeaders(rawHeaders),
        "x-forwarded-for": caller.origin.address,
        "x-forwarded-host": host,
        "x-forwarded-prefix": prefix,
        "x-forwarded-proto": scheme,
      };
      const context = { ...contextOf(gateway, caller), signal };
      const response = await relay.run(params, { method, subPath, query, headers, body }, context);
      account.holdResponse(response.body.byteLength);
      return { ...response, headers: relayedResponseHeaders(response.headers, { host, prefix, subPath }) };
    },
  };
}

function specOf({ description, http, name, params, right, summary }: RelayDefinition): RouteSpec {
  const { isPrefix, method, path, status } = http;
  return {
    method,
    path,
    isPrefix,
    isRelay: true,
    ...routeNames(name),
    summary,
    description,
    access: right,
    policy: { isFrequent: true, isHighRate: true },
    params,
    ...(method === "POST" || method === "PUT" ? { upload: { maxBytes: MAX_RELAYED_BYTES } } : {}),
    answers: { [status]: { description: "Done", body: status === 204 ? null : "*/*" } },
    errors: ["NOT_FOUND", "FAILED_PRECONDITION", "DEADLINE_EXCEEDED"],
  };
}

/**
 * Splits a request target after the segments that the route matched.
 *
 * @throws MeshError INVALID_ARGUMENT for dot segments, which a program or a proxy could resolve to a path that was not checked
 */
function splitTarget(target: string, segmentCount: number): { path: string; subPath: string; query: string } {
  const mark = target.indexOf("?");
  const fullPath = mark === -1 ? target : target.slice(0, mark);
  if (DOT_SEGMENT.test(fullPath))
    throw new MeshError("INVALID_ARGUMENT", "The path must not have . or .. as a segment");
  const path = fullPath.split("/", segmentCount).join("/");
  return { path, subPath: fullPath.slice(path.length), query: mark === -1 ? "" : target.slice(mark + 1) };
}

function contextOf(gateway: Gateway, caller: Caller): Omit<RelayContext, "signal"> {
  if (caller.service === undefined) return gateway.contextOf(caller);
  return {
    requester: caller.service,
    correlationId: caller.origin.correlationId,
    evidence: () =>
      Promise.reject(new MeshError("PERMISSION_DENIED", "Only users can make requests to other nodes")),
  };
}
