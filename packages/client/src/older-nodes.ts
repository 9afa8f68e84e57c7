// Nodes up to release 0.3.0 serve only /api/v1. This file translates for them.
import { EXTENDED_JSON, V2, VERSION_HEADER, v1Method, v1Path } from "@pi-controller/procedures/v1";
import type { ClientResponse } from "./fetch-types.ts";

/** The revision tells the node that this client reads every rule, and that a replacement leaves out a protection on purpose. */
const ACCEPTS_EVERYTHING = `${EXTENDED_JSON}; revision=2, application/json`;

/** How a member, and a node that is not set up, refuse a path that they do not know. */
const UNKNOWN_PATH_STATUSES = [404, 403];

/** Whether a request was refused because the node has no /api/v2. */
export function lacksV2(path: string, { headers, status }: ClientResponse): boolean {
  const isFromNode = headers.get("content-type")?.startsWith("application/problem+json") === true;
  const isUnknown = UNKNOWN_PATH_STATUSES.includes(status) && headers.get(VERSION_HEADER) === null;
  return path.startsWith(V2) && isFromNode && isUnknown;
}

/** Translates a request for /api/v2. Others are unchanged. */
export function v1Request<Request extends { method: string; path: string; accept?: string | undefined }>(
  request: Request,
): Request {
  const { accept = ACCEPTS_EVERYTHING, method, path } = request;
  if (!path.startsWith(V2)) return request;
  // The only query of a PATCH is `SHALLOW`, which is what a PUT in /api/v1 means.
  const query = method === "PATCH" && { query: {} };
  return { ...request, ...query, method: v1Method(method), path: v1Path(path), accept };
}

/** The queries that ask a stream of /api/v1 for everything, newest first. An older node refuses those that it does not know. */
export function v1StreamQueries(procedure: string): readonly Readonly<Record<string, string>>[] {
  return procedure === "devices.watch" ? [{ kinds: "latest" }, { kinds: "all" }] : [];
}

/** Undoes `splitRules` in a session, a role or an API token, or in a list of them. */
export function withWholeRights(body: unknown): unknown {
  if (typeof body !== "object" || body === null || Array.isArray(body)) return body;
  const { extraRules, extraScope, laterRules, laterScope, ...whole } = body as Record<string, unknown>;
  const { items, principal, rules, scope } = whole;
  if (Array.isArray(rules)) whole["rules"] = rules.concat(laterRules ?? [], extraRules ?? []);
  if (Array.isArray(scope)) whole["scope"] = scope.concat(laterScope ?? [], extraScope ?? []);
  if (Array.isArray(items)) whole["items"] = items.map(withWholeRights);
  if (principal !== undefined) whole["principal"] = withWholeRights(principal);
  return whole;
}
