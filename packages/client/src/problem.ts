import { type ErrorCode, errorCodes, MeshError, type Problem, statusOfCode } from "@pi-controller/schema";

/** Codes for the statuses that `statusOfCode` lacks. */
const codeOfStatus: Readonly<Record<number, ErrorCode>> = {
  405: "UNIMPLEMENTED",
  413: "INVALID_ARGUMENT",
  415: "INVALID_ARGUMENT",
};

/**
 * Converts an HTTP error response to a MeshError.
 *
 * @param body the parsed body, which may be anything, since it can come from a proxy
 * @param retryAfter the `Retry-After` header, in seconds
 */
export function errorOfAnswer(status: number, body: unknown, retryAfter: string | null): MeshError {
  const retryAfterSeconds = retryAfter === null ? Number.NaN : Number(retryAfter);
  const retry = Number.isFinite(retryAfterSeconds) ? { retryAfterMs: retryAfterSeconds * 1_000 } : {};
  if (!isProblem(body)) {
    // A peer's errors all have a problem document.
    const advice = status === 413 ? ". Raise its upload limit" : "";
    return new MeshError(
      codeFor(status),
      `A proxy or another server responded with status ${status}${advice}`,
      retry,
    );
  }
  const { code, detail, correlationId, fields, manual, reason } = body;
  return new MeshError(code, detail, {
    ...retry,
    reason,
    correlationId,
    ...(fields === undefined ? {} : { fields }),
    ...(manual === undefined ? {} : { manual }),
  });
}

/** Checks the fields that are used, without `problemSchema`, which would load zod. */
function isProblem(body: unknown): body is Problem {
  const {
    code,
    correlationId,
    detail,
    fields = [],
    manual = "",
    reason = "",
  } = (body ?? {}) as Partial<Problem>;
  if (code === undefined || !errorCodes.includes(code) || !Array.isArray(fields)) return false;
  const texts = [
    correlationId,
    detail,
    manual,
    reason,
    ...fields.flatMap((each) => [each?.field, each?.message]),
  ];
  return texts.every((text) => typeof text === "string");
}

function codeFor(status: number): ErrorCode {
  const known = codeOfStatus[status];
  if (known !== undefined) return known;
  for (const [code, statuses] of Object.entries(statusOfCode)) {
    if (statuses.http === status) return code as ErrorCode;
  }
  return status >= 500 ? "UNAVAILABLE" : "INTERNAL";
}

/** Codes after which the same request fails again, so that a stream ends with them. */
const permanentCodes: readonly ErrorCode[] = [
  "INVALID_ARGUMENT",
  "NOT_FOUND",
  "PERMISSION_DENIED",
  "UNAUTHENTICATED",
  "FAILED_PRECONDITION",
  "UNIMPLEMENTED",
];

export const isPermanent = (code: ErrorCode): boolean => permanentCodes.includes(code);

/** Converts the close code of a WebSocket to an error. If it is `permanent`, reconnecting is pointless. */
export function errorOfClose(closeCode: number, reason: string): { error: MeshError; permanent: boolean } {
  const known = permanentCodes.find((code) => statusOfCode[code].webSocket === closeCode);
  if (known !== undefined) {
    return { error: new MeshError(known, reason || "The peer refused the stream"), permanent: true };
  }
  const code = closeCode === statusOfCode.RESOURCE_EXHAUSTED.webSocket ? "RESOURCE_EXHAUSTED" : "UNAVAILABLE";
  const message = reason || `The connection to the peer was lost (close code ${closeCode})`;
  return { error: new MeshError(code, message), permanent: false };
}

/** Returns a MeshError unchanged, and wraps anything else in an INTERNAL one. */
export function meshErrorOf(error: unknown, message: string): MeshError {
  return error instanceof MeshError ? error : new MeshError("INTERNAL", message, { cause: error });
}
