import { MeshError } from "@pi-controller/schema";
import type { Connection } from "./contexts.ts";

const LOG_IN = "pictl login";

/** Whether the mesh is unreachable or the login is insufficient, as opposed to an error about a request or a password. */
export function isConnectionError(error: unknown): error is MeshError {
  if (!(error instanceof MeshError)) return false;
  if (error.code === "UNAUTHENTICATED") return error.details.fields === undefined;
  if (error.code === "PERMISSION_DENIED") return true;
  return error.code === "UNAVAILABLE" && error.cause !== undefined;
}

/** Returns the error with advice on what to type next, if there is any. */
export function addAdvice(error: MeshError, connection: Connection): MeshError {
  const advice = adviceFor(error, connection);
  if (advice === undefined) return error;
  return new MeshError(error.code, `${error.message}\n${advice}`, { ...error.details, cause: error });
}

function adviceFor(
  { code, message }: MeshError,
  { socketPath, urls, userName }: Connection,
): string | undefined {
  if (code === "UNAUTHENTICATED") return `Log in again: ${LOG_IN} ${urls[0]} --user ${userName}`;
  if (code !== "PERMISSION_DENIED")
    return `Is the mesh on, and this computer in its network? To use another node: ${LOG_IN} ADDRESS`;
  return socketPath === undefined || message.includes(LOG_IN)
    ? undefined
    : `To do more than the Unix group may: ${LOG_IN}`;
}
