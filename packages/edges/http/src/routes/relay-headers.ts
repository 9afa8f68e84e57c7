// Users' programs answer under the same origin as the API and the web UI. These allow-lists keep the two apart.
import type { IncomingHttpHeaders } from "node:http";
import { FUNCTION_STATUS_HEADER } from "@pi-controller/procedures/relay";
import { MeshError } from "@pi-controller/schema";
import { refuseOtherSites } from "../access/caller.ts";

const REQUEST_HEADERS: ReadonlySet<string> = new Set([
  "accept",
  "accept-encoding",
  "accept-language",
  "content-encoding",
  "content-language",
  "content-type",
  "idempotency-key",
  "if-match",
  "if-modified-since",
  "if-none-match",
  "if-range",
  "if-unmodified-since",
  "range",
  "traceparent",
  "tracestate",
  "user-agent",
]);

const RESPONSE_HEADERS: ReadonlySet<string> = new Set([
  "accept-ranges",
  "allow",
  "content-disposition",
  "content-encoding",
  "content-language",
  "content-range",
  "content-type",
  "etag",
  "last-modified",
  "retry-after",
  "vary",
  FUNCTION_STATUS_HEADER,
]);

/** For a program's own headers. Other `x-` headers can carry a proxy's credentials, or give it orders. */
const APP_HEADER = /^x-app-[a-z0-9-]+$/;
const VALID_VALUE = /^[\t\x20-\x7e\x80-\xff]*$/;

/** Each part of such a response has headers of its own, and browsers have let those set cookies and replace the policy. */
const REPLACING_TYPE = /multipart\/x-mixed-replace/i;

/** The sandbox gives a page an origin of its own, and allows no scripts or forms. */
const SANDBOX =
  "sandbox; default-src 'none'; style-src 'unsafe-inline'; img-src data:; frame-ancestors 'none'";

/** Values of `Sec-Fetch-Dest` for which a browser does not run the response as part of a page. Programs send none. */
const PASSIVE_DESTINATIONS: readonly unknown[] = [undefined, "empty", "document", "image", "audio", "video"];

/**
 * Refuses what a browser must not do with a user's login. Even a GET may change something in a user's program, and a script
 * from this origin would pass the web UI's content security policy.
 *
 * @throws MeshError PERMISSION_DENIED
 */
export function refuseUnsafeBrowserUse(headers: IncomingHttpHeaders): void {
  refuseOtherSites(headers);
  if (PASSIVE_DESTINATIONS.includes(headers["sec-fetch-dest"])) return;
  throw new MeshError("PERMISSION_DENIED", "The response of a function cannot be loaded as part of a page");
}

export function relayedRequestHeaders(headers: IncomingHttpHeaders): Record<string, string> {
  const relayed: Record<string, string> = {};
  for (const [name, value] of Object.entries(headers)) {
    if (typeof value === "string" && (REQUEST_HEADERS.has(name) || APP_HEADER.test(name)))
      relayed[name] = value;
  }
  return relayed;
}

export interface RelayLocation {
  /** The request's `Host`, from which a program may build its redirects. */
  readonly host: string;
  /** The path at which the client reaches the program's root, without a slash at the end. */
  readonly prefix: string;
  readonly subPath: string;
}

/** @param headers untrusted: they come from a user's program, possibly through another peer */
export function relayedResponseHeaders(
  headers: Readonly<Record<string, string>>,
  place: RelayLocation,
): Record<string, string> {
  const relayed: Record<string, string> = { "content-security-policy": SANDBOX };
  for (const [name, value] of Object.entries(headers)) {
    if ((RESPONSE_HEADERS.has(name) || APP_HEADER.test(name)) && VALID_VALUE.test(value))
      relayed[name] = value;
  }
  if (REPLACING_TYPE.test(relayed["content-type"] ?? ""))
    relayed["content-type"] = "application/octet-stream";
  const location =
    headers["location"] === undefined ? undefined : confinedLocation(headers["location"], place);
  return location === undefined ? relayed : { ...relayed, location };
}

const PROGRAM_HOST = "program.invalid";

/**
 * Moves a redirect below the program's own prefix. Any other target is dropped, because it could be a route of this API, to
 * which the client would repeat its request with its credentials.
 */
function confinedLocation(location: string, { host, prefix, subPath }: RelayLocation): string | undefined {
  const url = URL.parse(location, `http://${PROGRAM_HOST}${subPath}`);
  // Does not compare `origin`: a `blob:` URL has the origin of the URL inside it, and keeps its dot segments.
  if (url?.protocol !== "http:" && url?.protocol !== "https:") return undefined;
  if (url.host !== PROGRAM_HOST && url.host !== host.toLowerCase()) return undefined;
  // A reverse proxy may decode an escaped slash, and then resolve dot segments.
  if (/%2f|%5c/i.test(url.pathname)) return undefined;
  const hasPrefix = url.pathname === prefix || url.pathname.startsWith(`${prefix}/`);
  return `${hasPrefix ? "" : prefix}${url.pathname}${url.search}${url.hash}`;
}
