// What the HTTP edge and the SDK both have to know about /api/v1. It loads no schemas.

export const V1 = "/api/v1/";
export const V2 = "/api/v2/";

/** Set on errors of /api/v2. A node that leaves it out has not understood the path, and so has run nothing. */
export const VERSION_HEADER = "api-version";

/** The media type with which clients of /api/v1 ask for the kinds of devices and rules that the first releases reject. */
export const EXTENDED_JSON = "application/vnd.pi-controller.v2+json";

/** Matches the nouns that /api/v1 calls `gpio`: pins, pin-policy, pin-quotas, pin-stops, and a node's pins and pin-stop. */
const PIN_NOUNS = /^(nodes\/[^/]+\/)?pin(?:s|(-policy|-quotas|-stops?))(?=\/|$)/;

/** Translates a path of /api/v2, or its template. Other paths are unchanged. */
export function v1Path(path: string): string {
  if (!path.startsWith(V2)) return path;
  const rest = path.slice(V2.length);
  return V1 + rest.replace(PIN_NOUNS, "$1gpio$2").replace(/^keys\/replacement/, "key-replacement");
}

/** In /api/v1, a PUT may merge. */
export function v1Method<Method extends string>(method: Method): Method | "PUT" {
  return method === "PATCH" ? "PUT" : method;
}
