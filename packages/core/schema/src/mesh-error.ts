// This file does not import zod, so that small programs can throw errors without loading it.

/** A validation error for one input field. */
export type FieldProblem = {
  /** The field's path, such as `labels.role` or `addresses[0]`. */
  field: string;
  /** What was expected there. */
  message: string;
};

/** gRPC's canonical codes, the only ones in this system (google.rpc.Code). */
export const errorCodes = [
  "INVALID_ARGUMENT",
  "NOT_FOUND",
  "ALREADY_EXISTS",
  "PERMISSION_DENIED",
  "UNAUTHENTICATED",
  "RESOURCE_EXHAUSTED",
  "FAILED_PRECONDITION",
  "ABORTED",
  "OUT_OF_RANGE",
  "UNIMPLEMENTED",
  "INTERNAL",
  "UNAVAILABLE",
  "DATA_LOSS",
  "DEADLINE_EXCEEDED",
  "CANCELLED",
] as const;

export type ErrorCode = (typeof errorCodes)[number];

export interface ErrorDetails {
  /** The fields of the input that are wrong, when that is what is wrong. */
  readonly fields?: readonly FieldProblem[];
  /** After how long trying again makes sense, in ms. */
  readonly retryAfterMs?: number;
  /** Set on an error that came as the answer to a request: finds it in the logs of the peer that made it. */
  readonly correlationId?: string;
}

/** The one error class that crosses a boundary. Anything else becomes `INTERNAL` there, logged and hidden. */
export class MeshError extends Error {
  override readonly name = "MeshError";
  readonly code: ErrorCode;
  readonly details: ErrorDetails;

  /** @param message one sentence for the person who made the request; never a secret */
  constructor(
    code: ErrorCode,
    message: string,
    { cause, ...details }: ErrorDetails & { readonly cause?: unknown } = {},
  ) {
    super(message, cause === undefined ? undefined : { cause });
    this.code = code;
    this.details = details;
  }
}
