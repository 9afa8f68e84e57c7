import { type ErrorCode, MeshError } from "@pi-controller/schema";

/** The exit codes of pictl, as listed in docs/reference/commands.md. */
export const exitCodes = {
  done: 0,
  failed: 1,
  usage: 2,
  unreachable: 3,
  denied: 4,
  notFound: 5,
  conflict: 6,
  pending: 7,
  interrupted: 130,
} as const;

const byErrorCode: Partial<Record<ErrorCode, number>> = {
  INVALID_ARGUMENT: exitCodes.usage,
  OUT_OF_RANGE: exitCodes.usage,
  UNAVAILABLE: exitCodes.unreachable,
  DEADLINE_EXCEEDED: exitCodes.unreachable,
  UNAUTHENTICATED: exitCodes.denied,
  PERMISSION_DENIED: exitCodes.denied,
  NOT_FOUND: exitCodes.notFound,
  ALREADY_EXISTS: exitCodes.conflict,
  FAILED_PRECONDITION: exitCodes.conflict,
  ABORTED: exitCodes.conflict,
  CANCELLED: exitCodes.interrupted,
};

export function exitCodeOf(code: ErrorCode): number {
  return byErrorCode[code] ?? exitCodes.failed;
}

/** The exit code of a command that ends with this error. */
export function exitCodeOfError({ code, details }: MeshError): number {
  const exitCode = exitCodeOf(code);
  const isAboutCaller = exitCode === exitCodes.unreachable || exitCode === exitCodes.interrupted;
  // Only an error from a node has a correlation id: that node did answer, and something behind it failed or gave up.
  return isAboutCaller && details.correlationId !== undefined ? exitCodes.failed : exitCode;
}

/** The error for a failure that pictl finds in a node's answer. It exits with 1. */
export function workFailed(message: string): MeshError {
  return new MeshError("INTERNAL", message);
}
