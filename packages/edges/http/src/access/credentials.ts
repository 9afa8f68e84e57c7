import type { IncomingHttpHeaders } from "node:http";
import type { PresentedCredentials } from "@pi-controller/access";
import { MeshError } from "@pi-controller/schema";
import type { ConnectionInfo } from "../http/connection-info.ts";
import { cookieOf } from "./cookies.ts";

/** An API token or a JWT (RFC 6750 section 2.1), with a bound above what a JWT of ours takes. */
const BEARER = /^Bearer +([A-Za-z0-9._~+/-]{1,8192}=*)$/i;

/**
 * Pure: what a request shows of who makes it. A browser shows the certificate that is installed in it to any server:
 * what was chosen for this very request, a login or a token, counts instead. So it does for a Unix user.
 *
 * @param sessionCookie name of the cookie
 * @param connection what is known of the client by its connection
 * @throws MeshError UNAUTHENTICATED for what cannot be a credential of ours
 */
export function presentedCredentials(
  headers: Pick<IncomingHttpHeaders, "authorization" | "cookie">,
  sessionCookie: string,
  { clientCertificate, unixUser }: Pick<ConnectionInfo, "clientCertificate" | "unixUser">,
): PresentedCredentials {
  const session = cookieOf(headers.cookie, sessionCookie);
  const bearer = bearerOf(headers.authorization);
  if (session !== undefined || bearer !== undefined) {
    return { ...(session === undefined ? {} : { session }), ...(bearer === undefined ? {} : { bearer }) };
  }
  return {
    ...(clientCertificate === undefined ? {} : { clientCertificate }),
    ...(unixUser === undefined ? {} : { unixUser }),
  };
}

function bearerOf(header: string | undefined): string | undefined {
  if (header === undefined) return undefined;
  const token = BEARER.exec(header)?.[1];
  if (token === undefined) {
    throw new MeshError(
      "UNAUTHENTICATED",
      "The Authorization header must be Bearer, followed by an API token or a JWT",
    );
  }
  return token;
}
