import type { Endpoint } from "@pi-controller/access";
import type { Right } from "@pi-controller/procedures";
import type { Inventory } from "@pi-controller/schema";
import type { RouteAccess, RouteSpec } from "../routes/route.ts";

/**
 * Describes who may use a route, for the inventory and OpenAPI: `public`, `authenticated`, `delete nodes`, or `delete gpio in
 * its namespace, with force=true revoke gpio in its namespace`.
 */
export function accessText(access: RouteAccess, withForce?: Right): string {
  const forced = withForce === undefined ? "" : `, with force=true ${accessText(withForce)}`;
  if (typeof access === "string") return `${access}${forced}`;
  const place = access.namespace === undefined ? "" : " in its namespace";
  return `${rightText(access)}${place}${forced}`;
}

/** A right as the audit log names it, such as `delete nodes`. */
export function rightText({ verb, resource }: Right): string {
  return `${verb} ${resource}`;
}

/** A cache, because every request needs its endpoint twice. */
const endpoints = new WeakMap<RouteSpec, Endpoint>();

/** Describes a route to the gateway. A GET only reads, whatever right it needs; other routes without an effect are writes. */
export function endpointOf(route: RouteSpec): Endpoint {
  let endpoint = endpoints.get(route);
  if (endpoint === undefined) {
    endpoint = createEndpoint(route);
    endpoints.set(route, endpoint);
  }
  return endpoint;
}

function createEndpoint({ access, action, method, path, policy }: RouteSpec): Endpoint {
  return {
    name: action ?? (typeof access === "string" ? `${method} ${path}` : rightText(access)),
    right: access,
    ...policy,
    effect: method === "GET" ? "read" : (policy?.effect ?? "write"),
  };
}

/** A request method or gossip topic between peers, and who may use it. */
export type PeerProtocol = Inventory["items"][number] & { readonly protocol: "request" | "gossip" };
