import {
  type LoginRequest,
  MeshError,
  type SessionStatus,
  type sessionStatusSchema,
} from "@pi-controller/schema";
import type { CallOptions } from "./call-options.ts";
import type { HttpConnection } from "./http.ts";

const SESSION = "/api/v2/session";

/** Logs a browser in and out. @param schema returns the schema of the status, which pictl builds only if it asks for one */
export function loginClient(http: HttpConnection, schema?: () => typeof sessionStatusSchema) {
  return {
    /** The state of this peer, and who you are logged in as. Needs no login. */
    status: async (options?: CallOptions) =>
      fromNode(await http.read({ method: "GET", path: SESSION }, schema?.(), options)),
    /**
     * Sets the session cookie in a browser.
     *
     * @throws MeshError UNAUTHENTICATED, with the field `code` if the user's second factor needs one; RESOURCE_EXHAUSTED
     */
    login: async (body: LoginRequest, options?: CallOptions) =>
      fromNode(await http.read({ method: "POST", path: SESSION, body }, schema?.(), options)),
    async logout(options?: CallOptions): Promise<void> {
      await http.read({ method: "DELETE", path: SESSION }, undefined, options);
    },
    /** Where to send the browser for a login through an OpenID provider. */
    oidcLoginUrl: http.url({ path: "/api/v2/oidc/login" }).href,
  };
}

function fromNode(status: SessionStatus): SessionStatus {
  // This is a page's first request, so it is the one that finds another program at the address.
  if (status?.principal === undefined)
    throw new MeshError("INTERNAL", "The response is not from a Pi-Controller node");
  return status;
}
