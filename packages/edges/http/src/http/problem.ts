import { STATUS_CODES } from "node:http";
import type { Duplex } from "node:stream";
import type { Logger, Random } from "@pi-controller/runtime";
import {
  correlationIdSchema,
  type ErrorCode,
  MeshError,
  type Problem,
  statusOfCode,
} from "@pi-controller/schema";

/** A request that is wrong in a way only HTTP knows, and that RFC 9110 has a status of its own for. */
export class HttpRejection extends MeshError {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;

  constructor(status: number, code: ErrorCode, message: string, headers: HttpRejection["headers"] = {}) {
    super(code, message);
    this.status = status;
    this.headers = headers;
  }
}

export const methodNotAllowed = (method: string, path: string, allowed: readonly string[]) =>
  new HttpRejection(405, "UNIMPLEMENTED", `${path} supports ${allowed.join(", ")}, not ${method}`, {
    allow: allowed.join(", "),
  });

export const clientGone = (cause?: unknown) =>
  new MeshError("CANCELLED", "The client closed the connection", { cause });

interface ProblemAnswer {
  readonly problem: Problem;
  readonly headers: Readonly<Record<string, string>>;
}

const HIDDEN = "Internal error. The log of this node has the details under this correlation id.";

export function statusOf(error: MeshError): number {
  return error instanceof HttpRejection ? error.status : statusOfCode[error.code].http;
}

/** Pure: how an error is told over HTTP. What is not a MeshError says nothing about itself. */
export function problemOf(error: unknown, correlationId: string): ProblemAnswer {
  const shown = error instanceof MeshError ? error : new MeshError("INTERNAL", HIDDEN);
  const status = statusOf(shown);
  const { fields, retryAfterMs } = shown.details;
  const problem: Problem = {
    type: "about:blank",
    title: STATUS_CODES[status] ?? shown.code,
    status,
    code: shown.code,
    detail: shown.message,
    correlationId,
    ...(fields === undefined ? {} : { fields: [...fields] }),
  };
  const headers = {
    "content-type": "application/problem+json",
    // RFC 9110 section 11.6.1 asks for it; a cookie is no scheme that it could name.
    ...(status === 401 ? { "www-authenticate": "Bearer" } : {}),
    ...(shown instanceof HttpRejection ? shown.headers : {}),
    ...(retryAfterMs === undefined ? {} : { "retry-after": String(Math.ceil(retryAfterMs / 1_000)) }),
  };
  return { problem, headers };
}

/** As `problemOf`; an error that is hidden from the client is logged, with the fields. */
export function loggedProblem(
  logger: Logger,
  fields: { readonly error: unknown; readonly correlationId: string; readonly [name: string]: unknown },
  message: string,
): ProblemAnswer {
  if (!(fields.error instanceof MeshError)) logger.error(fields, message);
  return problemOf(fields.error, fields.correlationId);
}

/** Answers on a bare socket, where there is no request that HTTP could make sense of, and closes it. */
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

/** The client's correlation id when it is a proper one, a new one otherwise. */
export function correlationIdOf(header: string | readonly string[] | undefined, random: Random): string {
  const given = correlationIdSchema.safeParse(header);
  return given.success ? given.data : newCorrelationId(random);
}

/** 16 hexadecimal digits. No secret: it only has to differ from those of the same days. */
function newCorrelationId(random: Random): string {
  const word = () =>
    Math.floor(random.next() * 2 ** 32)
      .toString(16)
      .padStart(8, "0");
  return word() + word();
}
