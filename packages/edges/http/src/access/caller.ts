import type { IncomingHttpHeaders } from "node:http";
import type { GatewayCaller, PresentedCredentials } from "@pi-controller/access";
import { MeshError } from "@pi-controller/schema";
import type { ConnectionInfo } from "../http/connection-info.ts";
import { cookieOf } from "./cookies.ts";

/** Who makes a request, and how it came. */
export interface Caller extends GatewayCaller {
  /** What this node was asked for by, as `https://pi.local:8080`. */
  readonly url: string;
  readonly secure: boolean;
  /** Of a browser that logs in through an OpenID provider. */
  readonly oidcState: string | undefined;
  /** True when the session that the browser's cookie names is over. */
  readonly staleSession: boolean;
}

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
  if (token !== undefined) return token;
  const message = "The Authorization header must be Bearer, followed by an API token or a JWT";
  throw new MeshError("UNAUTHENTICATED", message);
}

/** The page itself, or the person by the address bar; programs and old browsers send nothing. */
const OWN_SITES: readonly unknown[] = [undefined, "same-origin", "none"];

/**
 * Refuses what a page of somebody else had the browser send (Fetch Metadata, W3C). `same-site` is somebody else too:
 * another port of this machine may be another program's.
 *
 * @throws MeshError PERMISSION_DENIED
 */
export function refuseOtherSites(headers: IncomingHttpHeaders): void {
  if (OWN_SITES.includes(headers["sec-fetch-site"])) return;
  throw new MeshError("PERMISSION_DENIED", "Requests from pages of other origins are not allowed");
}
