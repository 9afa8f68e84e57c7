// This file does not import zod, so that small programs can throw errors without loading it.
import type { ErrorReason } from "./error-reasons.ts";
import type { ManualPlace } from "./manual.ts";

/** A validation error for one input field. */
export type FieldProblem = {
  /** The field's path, such as `labels.role` or `addresses[0]`. */
  field: string;
  /** The expected value. */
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
  /** The specific cause, for programs. In a response, the code stands in for a missing one. */
  readonly reason?: ErrorReason;
  /** The invalid fields, for a validation error. */
  readonly fields?: readonly FieldProblem[];
  /** How long to wait before retrying. */
  readonly retryAfterMs?: number;
  /** Where the manual explains the error, if the user needs more than a corrected field. */
  readonly manual?: ManualPlace;
  /** Set on an error from a remote call. Identifies the request in the remote peer's logs. */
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

  /** A stable name for what went wrong, such as `STALE_REVISION`, or else the code. */
  get reason(): string {
    return this.details.reason ?? this.code;
  }
}

/** The field that a refusal names if the request can be repeated after `second-factor.verify`. */
export const RECENT_CODE_FIELD = "secondFactor";

/** The field that an error names if the caller's revision of a resource is out of date. */
export const REVISION_FIELD = "If-Match";
