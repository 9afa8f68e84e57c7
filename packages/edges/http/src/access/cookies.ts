import { MeshError, type NodeId } from "@pi-controller/schema";

interface CookieNames {
  readonly session: string;
  /** Ties a login through an OpenID provider to the browser that began it. */
  readonly oidcState: string;
}

/** Base64url, with a length limit above that of our longest value. */
const COOKIE_VALUE = /^[A-Za-z0-9_-]{1,256}$/;
const NODE_DIGITS = 8;
/** The time allowed for logging in at the provider. */
const OIDC_STATE_SECONDS = 600;

/**
 * Cookies ignore ports, and several nodes can share an address, so each node has its own names. They use the end of its id,
 * because all ids begin alike. With `__Host-`, browsers accept the cookie only over TLS and from this exact host (RFC 6265bis
 * section 4.1.3.2).
 *
 * @param secure whether the connection uses TLS; otherwise it is over loopback
 */
export function cookieNames(node: NodeId, secure: boolean): CookieNames {
  const suffix = node.slice(-NODE_DIGITS);
  const prefix = secure ? "__Host-" : "";
  return { session: `${prefix}session-${suffix}`, oidcState: `${prefix}oidc-${suffix}` };
}

/**
 * Reads one cookie.
 *
 * @param header the `Cookie` header
 * @returns undefined if there is no cookie of this name
 * @throws MeshError UNAUTHENTICATED if it is malformed, or if there are several: another program on this host may have set one
 */
export function cookieOf(header: string | undefined, name: string): string | undefined {
  const values = (header ?? "")
    .split(";")
    .map((pair) => pair.trim())
    .filter((pair) => pair.startsWith(`${name}=`))
    .map((pair) => pair.slice(name.length + 1));
  const [value] = values;
  if (value === undefined) return undefined;
  if (values.length > 1)
    throw new MeshError("UNAUTHENTICATED", "The request has two cookies with the same name");
  if (!COOKIE_VALUE.test(value)) throw new MeshError("UNAUTHENTICATED", "The cookie is not from this node");
  return value;
}

/** A string sets a cookie, null clears it, and undefined leaves it unchanged. */
interface CookieChanges {
  readonly session?: string | null | undefined;
  /** Makes the session cookie outlive the browser. */
  readonly keepSessionForMs?: number | undefined;
  readonly oidcState?: string | null | undefined;
}

/**
 * Builds `Set-Cookie` headers. Scripts cannot read the cookies, and other sites' pages do not send them. The node expires a
 * session by its own clock, however long the browser keeps the cookie.
 */
export function setCookieHeaders(changes: CookieChanges, names: CookieNames, secure: boolean): string[] {
  const { session, keepSessionForMs, oidcState } = changes;
  const header = (name: string, value: string | null, sameSite: string, expiry = "") =>
    `${name}=${value ?? ""}; Path=/; HttpOnly${secure ? "; Secure" : ""}; SameSite=${sameSite}` +
    (value === null ? "; Max-Age=0" : expiry);
  const headers: string[] = [];
  if (session !== undefined) {
    const expiry = keepSessionForMs === undefined ? "" : `; Max-Age=${Math.floor(keepSessionForMs / 1_000)}`;
    headers.push(header(names.session, session, "Strict", expiry));
  }
  if (oidcState !== undefined) {
    // Lax, because a Strict cookie would not be sent when the provider redirects the browser back.
    headers.push(header(names.oidcState, oidcState, "Lax", `; Max-Age=${OIDC_STATE_SECONDS}`));
  }
  return headers;
}
