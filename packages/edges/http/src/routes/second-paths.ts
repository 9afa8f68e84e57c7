// The API is /api/v2. A few of its routes also answer in /api/v1.

export const V1 = "/api/v1/";
export const V2 = "/api/v2/";

/** By route: the 18 paths that the specification names, and the redirect URI that is registered with OpenID providers. */
const SECOND_PATHS: Readonly<Record<string, string>> = {
  "GET /api/v2/clusters": "GET /api/v1/clusters",
  "POST /api/v2/clusters": "POST /api/v1/clusters",
  "GET /api/v2/clusters/{id}": "GET /api/v1/clusters/{id}",
  "PUT /api/v2/clusters/{id}": "PUT /api/v1/clusters/{id}",
  "DELETE /api/v2/clusters/{id}": "DELETE /api/v1/clusters/{id}",
  "GET /api/v2/clusters/{id}/nodes": "GET /api/v1/clusters/{id}/nodes",
  "POST /api/v2/clusters/{id}/nodes": "POST /api/v1/clusters/{id}/nodes",
  "DELETE /api/v2/clusters/{id}/nodes/{node}": "DELETE /api/v1/clusters/{id}/nodes/{node}",
  "GET /api/v2/nodes": "GET /api/v1/nodes",
  "GET /api/v2/nodes/{id}": "GET /api/v1/nodes/{id}",
  "PATCH /api/v2/nodes/{id}": "PUT /api/v1/nodes/{id}",
  "POST /api/v2/nodes/{id}/provision": "POST /api/v1/nodes/{id}/provision",
  "POST /api/v2/nodes/{id}/deprovision": "POST /api/v1/nodes/{id}/deprovision",
  "GET /api/v2/pins": "GET /api/v1/gpio",
  "POST /api/v2/pins": "POST /api/v1/gpio",
  "GET /api/v2/pins/{id}": "GET /api/v1/gpio/{id}",
  "PUT /api/v2/pins/{id}": "PUT /api/v1/gpio/{id}",
  "DELETE /api/v2/pins/{id}": "DELETE /api/v1/gpio/{id}",
  "GET /api/v2/oidc/callback": "GET /api/v1/oidc/callback",
};

/** @returns the method and path of a route in /api/v1, if it has any */
export function secondPathOf({ method, path }: { method: string; path: string }): string | undefined {
  return SECOND_PATHS[`${method} ${path}`];
}

/** Translates a path of /api/v1. The result need not exist. */
export function successorOf(path: string): string {
  const rest = path
    .slice(V1.length)
    .replace(/^(nodes\/[^/]+\/)?gpio(?=\/|$)/, "$1pins")
    .replace(/^(nodes\/[^/]+\/)?gpio-/, "$1pin-")
    .replace(/^key-replacement/, "keys/replacement");
  return V2 + rest;
}
