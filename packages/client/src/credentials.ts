import { MeshError } from "@pi-controller/schema";

/** An API token or a JWT. A page that the peer served needs none, because the browser sends its session cookie. */
export interface ClientCredentials {
  /** Sent as `Authorization: Bearer`. A function is called before each request and each connection of a stream. */
  readonly bearer?: string | (() => string | Promise<string>);
}

/**
 * The value of the `Authorization` header.
 *
 * @returns undefined without a bearer token. A promise only if `bearer` is a function; it rejects with that function's
 *   MeshError, or else with UNAVAILABLE
 */
export function authorizationOf(
  credentials: ClientCredentials | undefined,
): string | undefined | Promise<string> {
  const bearer = credentials?.bearer;
  if (bearer === undefined) return undefined;
  return typeof bearer === "string" ? `Bearer ${bearer}` : resolveBearer(bearer);
}

async function resolveBearer(bearer: () => string | Promise<string>): Promise<string> {
  try {
    return `Bearer ${await bearer()}`;
  } catch (error) {
    if (error instanceof MeshError) throw error;
    throw new MeshError("UNAVAILABLE", "No token was given", { cause: error });
  }
}
