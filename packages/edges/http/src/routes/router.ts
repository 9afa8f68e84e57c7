import { MeshError } from "@pi-controller/schema";
import type { Method, Route } from "./route.ts";

export interface RequestTarget {
  /** Not decoded. */
  readonly path: string;
  /** A repeated parameter has an array of values. */
  readonly query: Readonly<Record<string, string | readonly string[]>>;
}

/**
 * Splits the target of a request line into path and query.
 *
 * @throws MeshError INVALID_ARGUMENT for the forms that are meant for proxies (RFC 9112 section 3.2)
 */
export function parseTarget(target: string): RequestTarget {
  if (!target.startsWith("/"))
    throw new MeshError("INVALID_ARGUMENT", "The request must be for a path such as /api/v1/nodes");
  const mark = target.indexOf("?");
  if (mark === -1) return { path: target, query: {} };
  const search = new URLSearchParams(target.slice(mark + 1));
  const entries = [...new Set(search.keys())].map((name) => {
    const values = search.getAll(name);
    return [name, values.length === 1 ? (values[0] ?? "") : values] as const;
  });
  // Avoids assignment, because the name could be `__proto__`.
  return { path: target.slice(0, mark), query: Object.fromEntries(entries) };
}

export type RouteMatch =
  | { readonly kind: "route"; readonly route: Route; readonly params: Readonly<Record<string, string>> }
  /** The path exists, but only with these methods. */
  | { readonly kind: "other-method"; readonly allowed: readonly string[] }
  | { readonly kind: "none" };

/** Creates a linear search for the first matching route. It takes the undecoded path without the query. */
export function createRouter(routes: readonly Route[]): (method: string, path: string) => RouteMatch {
  const patterns = routes.flatMap((route) => {
    const paths = route.allowsFinalSlash === true ? [route.path, `${route.path}/`] : [route.path];
    return paths.map((path) => ({ route, pattern: path.split("/") }));
  });
  return (method, path) => {
    const segments = path.split("/");
    const allowed = new Set<Method | "HEAD">();
    for (const { route, pattern } of patterns) {
      const params = paramsOf(
        pattern,
        route.isPrefix === true ? segments.slice(0, pattern.length) : segments,
      );
      if (params === undefined) continue;
      if (
        route.isPrefix === true ||
        route.method === method ||
        (route.method === "GET" && method === "HEAD")
      ) {
        return { kind: "route", route, params };
      }
      allowed.add(route.method);
      if (route.method === "GET") allowed.add("HEAD");
    }
    return allowed.size > 0 ? { kind: "other-method", allowed: [...allowed] } : { kind: "none" };
  };
}

function paramsOf(
  pattern: readonly string[],
  segments: readonly string[],
): Record<string, string> | undefined {
  if (pattern.length !== segments.length) return undefined;
  const params: Record<string, string> = {};
  for (const [index, expected] of pattern.entries()) {
    const segment = segments[index] ?? "";
    // Invalid percent encoding is passed on unchanged, for the parameter's schema to reject.
    if (expected.startsWith("{")) params[expected.slice(1, -1)] = percentDecoded(segment) ?? segment;
    else if (expected !== segment) return undefined;
  }
  return params;
}

/** @returns undefined for invalid percent encoding */
export function percentDecoded(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch (error) {
    if (error instanceof URIError) return undefined;
    throw error;
  }
}
