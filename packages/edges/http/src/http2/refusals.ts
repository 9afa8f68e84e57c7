import { type IncomingHttpHeaders, METHODS } from "node:http";
import type { TLSSocket } from "node:tls";
import type { MeshError } from "@pi-controller/schema";
import { hostNameOf } from "../http/host-check.ts";
import { HttpRejection, headersTooLarge, malformedRequest } from "../http/problem.ts";

/**
 * Makes the checks that Node's parser makes for HTTP/1.1, and those that only HTTP/2 needs.
 *
 * @param fields the request's headers and pseudo-headers
 * @returns why the request must be refused, if it must
 */
export function refusalOf(
  fields: IncomingHttpHeaders,
  socket: TLSSocket,
  maxHeaderBytes: number,
): MeshError | undefined {
  const { ":authority": authority, ":method": method, ":path": path, expect, host } = fields;
  const bytes = Object.entries(fields).reduce(
    (sum, [name, value]) => sum + name.length + String(value).length,
    0,
  );
  if (bytes > maxHeaderBytes) return headersTooLarge();
  // Only CONNECT has no path.
  if (path === undefined || !METHODS.includes(String(method))) return malformedRequest();
  // A proxy may have checked the other one (RFC 9113 section 8.3.1).
  if (host !== undefined && host.toLowerCase() !== String(authority ?? host).toLowerCase())
    return malformedRequest();
  if (expect !== undefined && expect.toLowerCase() !== "100-continue")
    return new HttpRejection(417, "INVALID_ARGUMENT", "The only supported expectation is 100-continue");
  if (isCoalesced(fields, socket))
    return new HttpRejection(421, "FAILED_PRECONDITION", "This host name needs a connection of its own");
  return undefined;
}

/**
 * Whether a browser has reused a connection for another name that the certificate covers (RFC 9113 section 9.1.1). That name may
 * have another certificate, or belong to another server behind a proxy that routes by SNI. After 421, the browser connects again.
 * Programs and reverse proxies would not, and may send any name.
 */
function isCoalesced(fields: IncomingHttpHeaders, socket: TLSSocket): boolean {
  const { servername } = socket;
  const isBrowser = fields["sec-fetch-site"] !== undefined && fields["x-forwarded-for"] === undefined;
  if (!isBrowser || typeof servername !== "string") return false;
  const name = hostNameOf(String(fields[":authority"]));
  // `checkHost` throws for some characters that no host name has.
  if (name === hostNameOf(servername) || !/^[\w.-]+$/.test(name)) return false;
  return socket.getX509Certificate()?.checkHost(name) !== undefined;
}
