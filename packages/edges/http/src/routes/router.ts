import { MeshError } from "@pi-controller/schema";
import { built, type ListedRoute, type RouteKey } from "./deferred-route.ts";
import type { Route } from "./route.ts";
import { secondPathOf, successorOf, V1, V2 } from "./second-paths.ts";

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
    throw new MeshError("INVALID_ARGUMENT", "The request must be for a path such as /api/v2/nodes");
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
  | {
      readonly kind: "none";
      /** For a path of /api/v1: the request to send instead. */
      readonly advice?: string;
    };

type Router = (method: string, path: string) => RouteMatch;

/** A tree of path patterns, with a level for each segment. */
interface PathNode {
  /** By the next segment; under `PARAMETER` for all parameters. */
  children: Map<string, PathNode> | undefined;
  /** The routes whose pattern ends here. */
  entries: readonly RouteEntry[];
}

interface RouteEntry {
  readonly route: ListedRoute;
  /** The route's position in the list. Among several matches, the lowest wins. */
  readonly rank: number;
}

/** No segment can be mistaken for it. */
const PARAMETER = "/";

/** Creates a search for the first matching route. It takes the undecoded path without the query. */
export function createRouter(routes: readonly ListedRoute[]): Router {
  const root = emptyNode();
  for (const [rank, route] of routes.entries()) {
    insert(root, route.path, { route, rank });
    if (route.allowsFinalSlash === true) insert(root, `${route.path}/`, { route, rank });
  }
  return (method, path) => {
    const segments = path.split("/");
    const found: RouteEntry[] = [];
    collect(root, segments, 0, found);
    if (found.length === 0) return { kind: "none" };
    found.sort((one, other) => one.rank - other.rank);
    for (const { route } of found) {
      if (route.isPrefix === true || methodsOf(route).includes(method))
        return { kind: "route", route: built(route), params: paramsOf(route, segments) };
    }
    return { kind: "other-method", allowed: [...new Set(found.flatMap(({ route }) => methodsOf(route)))] };
  };
}

export type FindRoute = (
  method: string,
  path: string,
  mayBeDryRun?: boolean,
) => RouteMatch | Promise<RouteMatch>;

/**
 * Like `createRouter`, with the routes of resources and the second paths.
 *
 * @param loadResourceRoutes loads the whole table, with what is derived for resources. An unclaimed node has none
 */
export function apiRouter(
  routes: readonly ListedRoute[],
  loadResourceRoutes?: () => Promise<readonly ListedRoute[]>,
): FindRoute {
  const match = createRouter(routes);
  let loading: Promise<Router> | undefined;
  const find: FindRoute = (method, path, mayBeDryRun = false) => {
    const found = match(method, path);
    if (loadResourceRoutes === undefined || !path.startsWith(V2) || found.kind === "none") return found;
    if (found.kind === "route" && !mayBeDryRun && !mayBeOfResource(found.route)) return found;
    return (loading ??= loadResourceRoutes().then(createRouter)).then((matchAll) => matchAll(method, path));
  };
  return (method, path, mayBeDryRun) => {
    if (!path.startsWith(V1)) return find(method, path, mayBeDryRun);
    const found = matchSecondPath(match, method, path);
    // The procedure's own PATCH is not a merge patch: it replaces the labels as a whole, as a PUT should.
    if (found.kind !== "route" || found.route.method === "PATCH") return found;
    return find(method, successorOf(path), mayBeDryRun);
  };
}

/** Matches a request for /api/v1. Other routes must not answer it, because their PUT would remove the fields that it leaves out. */
function matchSecondPath(match: Router, sent: string, path: string): RouteMatch {
  const successor = successorOf(path);
  const merges = sent === "PUT" && match("PATCH", successor).kind === "route";
  const method = successor === `${V2}pins/batch` ? "POST" : merges ? "PATCH" : sent;
  const found = match(method, successor);
  if (found.kind === "none") return found;
  if (found.kind === "other-method") return { kind: "none", advice: `Use ${successor}` };
  const request = `${sent === "HEAD" ? "GET" : sent} ${path.split("/", 4).join("/")}`;
  if (secondPathOf(found.route)?.startsWith(request) === true) return found;
  const warning = merges ? ". A PUT there would remove the fields that you leave out" : "";
  return { kind: "none", advice: `Use ${method} ${successor}${warning}` };
}

/** Spares reads and commands, such as switching a device, from loading the routes of resources. */
function mayBeOfResource({ access, method, params, policy }: Route): boolean {
  if (method !== "POST") return method !== "GET";
  const creates = typeof access === "object" && access.verb === "create" && params === undefined;
  return creates && (policy?.changes === "configuration" || policy?.changes === "credentials");
}

function emptyNode(): PathNode {
  return { children: undefined, entries: [] };
}

function insert(root: PathNode, pattern: string, entry: RouteEntry): void {
  let node = root;
  for (const segment of pattern.split("/")) {
    const key = segment.startsWith("{") ? PARAMETER : segment;
    node.children ??= new Map();
    const child = node.children.get(key) ?? emptyNode();
    node.children.set(key, child);
    node = child;
  }
  node.entries = node.entries.concat(entry);
}

/** Adds the routes at and below `node` that match the path to `found`. @param depth the number of segments that led to `node` */
function collect(
  node: PathNode | undefined,
  segments: readonly string[],
  depth: number,
  found: RouteEntry[],
): void {
  if (node === undefined) return;
  const segment = segments[depth];
  for (const entry of node.entries) {
    if (segment === undefined || entry.route.isPrefix === true) found.push(entry);
  }
  if (segment === undefined) return;
  collect(node.children?.get(segment), segments, depth + 1, found);
  collect(node.children?.get(PARAMETER), segments, depth + 1, found);
}

function methodsOf({ method }: RouteKey): readonly string[] {
  return method === "GET" ? ["GET", "HEAD"] : [method];
}

function paramsOf({ path }: RouteKey, segments: readonly string[]): Record<string, string> {
  const params: Record<string, string> = {};
  for (const [index, expected] of path.split("/").entries()) {
    const segment = segments[index] ?? "";
    // Invalid percent encoding is passed on unchanged, for the parameter's schema to reject.
    if (expected.startsWith("{")) params[expected.slice(1, -1)] = percentDecoded(segment) ?? segment;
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
