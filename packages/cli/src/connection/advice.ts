import { isSelfSignedError, MeshError } from "@pi-controller/schema";
import type { Connection } from "./contexts.ts";

const LOG_IN = "pictl login";
/** A refusal that links here already says how to log in. */
const LOG_IN_MANUAL = "guides/cli#log-in";
/** A node's answer to a token that it does not know, which includes those that were created on a revoked node. */
const UNKNOWN_TOKEN = "The token is not valid";
/** The answer of a node that belongs to no mesh, such as a revoked one. */
export const NOT_SET_UP = "This node is not set up yet";

const NEW_ROUTER = "See “After a new router” in the manual's troubleshooting page";

/** Whether the mesh is unreachable or the login is insufficient, as opposed to an error about a request or a password. */
export function isConnectionError(error: unknown): error is MeshError {
  if (!(error instanceof MeshError)) return false;
  if (error.code === "UNAUTHENTICATED") return error.details.fields === undefined;
  if (error.code === "PERMISSION_DENIED" || error.message === NOT_SET_UP) return true;
  return error.code === "UNAVAILABLE" && error.cause !== undefined;
}

/** Returns the error with advice on what to type next, if there is any. */
export function addAdvice(error: MeshError, connection: Connection): MeshError {
  const advice = (connection.isFromEnvironment ? environmentAdvice : adviceFor)(error, connection);
  if (advice === undefined) return error;
  return new MeshError(error.code, `${error.message}\n${advice}`, { ...error.details, cause: error });
}

function environmentAdvice(error: MeshError): string | undefined {
  if (error.code === "PERMISSION_DENIED") return undefined;
  if (error.code === "UNAUTHENTICATED") return "pictl used the token in PICTL_TOKEN";
  return `pictl used the address in PICTL_URL. For HTTPS, PICTL_CA_FILE must name the mesh's root certificate\nIf the address has changed, use the node's .local name. ${NEW_ROUTER}`;
}

function adviceFor(
  error: MeshError,
  { socketPath, tokenExpiresAt, urls, userName }: Connection,
): string | undefined {
  const { code, message } = error;
  const logInAt = (url = "ADDRESS") => `${LOG_IN} ${url} --user ${userName}`;
  if (message === UNKNOWN_TOKEN) {
    // The mesh forgets a token some time after it has expired.
    if (tokenExpiresAt && Date.parse(tokenExpiresAt) < Date.now())
      return `Your login expired on ${tokenExpiresAt.slice(0, 10)}. Log in again: ${logInAt(urls[0])}`;
    return `A login ends when its node has been revoked, or the mesh was restored or got new keys. Log in again: ${logInAt(urls[0])}`;
  }
  if (code === "UNAUTHENTICATED") return `Log in again: ${logInAt(urls[0])}`;
  if (message === NOT_SET_UP || isSelfSignedError(error)) {
    if (socketPath !== undefined) return undefined;
    return `The node may have been revoked, or have left the mesh. Log in on another node: ${logInAt()}`;
  }
  if (code !== "PERMISSION_DENIED")
    return `Check that the nodes are running and that this computer is on their network. To use another node: ${LOG_IN} ADDRESS\nIf their addresses have changed, find them with pictl nodes discover, and log in at NAME.local. ${NEW_ROUTER}`;
  return socketPath === undefined || error.details.manual === LOG_IN_MANUAL
    ? undefined
    : `For more rights than the Unix group has, log in: ${LOG_IN}`;
}
