import { STATUS_CODES } from "node:http";
import type { Duplex } from "node:stream";
import type { Logger, Random } from "@pi-controller/runtime";
import {
  correlationIdSchema,
  type ErrorCode,
  type ErrorDetails,
  MeshError,
  type Problem,
  statusOfCode,
} from "@pi-controller/schema";

/** An error that is specific to HTTP, and has a status of its own in RFC 9110. */
export class HttpRejection extends MeshError {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;

  constructor(
    status: number,
    code: ErrorCode,
    message: string,
    headers: HttpRejection["headers"] = {},
    details: ErrorDetails = {},
  ) {
    super(code, message, details);
    this.status = status;
    this.headers = headers;
  }
}

export const methodNotAllowed = (method: string, path: string, allowed: readonly string[]) =>
  new HttpRejection(405, "UNIMPLEMENTED", `${path} supports ${allowed.join(", ")}, not ${method}`, {
    allow: allowed.join(", "),
  });

export const malformedRequest = () => new MeshError("INVALID_ARGUMENT", "Malformed HTTP request");

export const headersTooLarge = () => new HttpRejection(431, "INVALID_ARGUMENT", "The headers are too large");

export const requestTimedOut = () => new HttpRejection(408, "DEADLINE_EXCEEDED", "The request timed out");

export const clientGone = (cause?: unknown) =>
  new MeshError("CANCELLED", "The client closed the connection", { cause });

/** Scripts and small devices send a request and disconnect at once. They still want it to run, unless it has to wait. */
const FIRE_AND_FORGET_MS = 500;

/** Whether a client has given up on its request. @param elapsedMs the time since the request arrived */
export function hasGivenUp(response: { readonly closed: boolean }, elapsedMs: number): boolean {
  return response.closed && elapsedMs > FIRE_AND_FORGET_MS;
}

interface ProblemAnswer {
  readonly problem: Problem;
  readonly headers: Readonly<Record<string, string>>;
}

const HIDDEN = "Internal error. The log of this node has the details under this correlation id.";

export function statusOf(error: MeshError): number {
  return error instanceof HttpRejection ? error.status : statusOfCode[error.code].http;
}

/** Converts an error into an HTTP problem. The details of anything but a MeshError are hidden. */
export function problemOf(error: unknown, correlationId: string): ProblemAnswer {
  const shown = error instanceof MeshError ? error : new MeshError("INTERNAL", HIDDEN);
  const status = statusOf(shown);
  const { fields, manual, reason = shown.code, retryAfterMs } = shown.details;
  const problem: Problem = {
    type: "about:blank",
    title: STATUS_CODES[status] ?? shown.code,
    status,
    code: shown.code,
    reason,
    detail: shown.message,
    correlationId,
    ...(fields === undefined ? {} : { fields: [...fields] }),
    ...(manual === undefined ? {} : { manual }),
  };
  const headers = {
    "content-type": "application/problem+json",
    // Required by RFC 9110 section 11.6.1. There is no scheme for cookies.
    ...(status === 401 ? { "www-authenticate": "Bearer" } : {}),
    ...(shown instanceof HttpRejection ? shown.headers : {}),
    ...(retryAfterMs === undefined ? {} : { "retry-after": String(Math.ceil(retryAfterMs / 1_000)) }),
  };
  return { problem, headers };
}

/** Like `problemOf`, but logs an error that is hidden from the client. */
export function loggedProblem(
  logger: Logger,
  fields: { readonly error: unknown; readonly correlationId: string; readonly [name: string]: unknown },
  message: string,
): ProblemAnswer {
  if (!(fields.error instanceof MeshError)) logger.error(fields, message);
  return problemOf(fields.error, fields.correlationId);
}

/** Writes an error response directly to a socket that has no usable request, and closes it. */
export function answerOnSocket(socket: Duplex, { problem, headers }: ProblemAnswer): void {
  if (!socket.writable) {
    socket.destroy();
    return;
  }
  const body = JSON.stringify(problem);
  const lines = Object.entries({
    connection: "close",
    "content-length": String(Buffer.byteLength(body)),
    "x-correlation-id": problem.correlationId,
    ...headers,
  }).map(([name, value]) => `${name}: ${value}`);
  const status = `HTTP/1.1 ${problem.status} ${STATUS_CODES[problem.status] ?? ""}`;
  socket.end([status, ...lines, "", body].join("\r\n"), () => socket.destroy());
}

/** The client's correlation id if it is valid, otherwise a new one. */
export function correlationIdOf(header: string | readonly string[] | undefined, random: Random): string {
  // A failed parse is slow, and most requests have no such header.
  if (header === undefined) return newCorrelationId(random);
  const given = correlationIdSchema.safeParse(header);
  return given.success ? given.data : newCorrelationId(random);
}

/** 16 hexadecimal digits. It is not a secret, and only has to be unique for a few days. */
function newCorrelationId(random: Random): string {
  const word = () =>
    Math.floor(random.next() * 2 ** 32)
      .toString(16)
      .padStart(8, "0");
  return word() + word();
}
