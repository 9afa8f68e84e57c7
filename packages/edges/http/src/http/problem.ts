import { STATUS_CODES } from "node:http";
import type { Duplex } from "node:stream";
import type { Random } from "@pi-controller/runtime";
import {
  correlationIdSchema,
  type ErrorCode,
  type ErrorDetails,
  MeshError,
  type Problem,
  statusOfCode,
} from "@pi-controller/schema";

/** A request that is wrong in a way only HTTP knows, and that RFC 9110 has a status of its own for. */
export class HttpRejection extends MeshError {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;

  constructor(
    status: number,
    code: ErrorCode,
    message: string,
    headers: Readonly<Record<string, string>> = {},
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

export const bodyTooLarge = (maxBytes: number) =>
  new HttpRejection(413, "INVALID_ARGUMENT", `The body is larger than ${maxBytes} bytes`);

export const unsupportedMediaType = (found: string) =>
  new HttpRejection(415, "INVALID_ARGUMENT", `The body must have the type application/json, not ${found}`);

interface ProblemAnswer {
  readonly problem: Problem;
  readonly headers: Readonly<Record<string, string>>;
  /** True when the error was not meant for the client, and has to be logged. */
  readonly hidden: boolean;
}

/** Pure: how an error is told over HTTP. What is not a MeshError says nothing about itself. */
export function problemOf(error: unknown, correlationId: string): ProblemAnswer {
  const hidden = !(error instanceof MeshError);
  const shown = hidden
    ? new MeshError(
        "INTERNAL",
        "Internal error. The log of this node has the details under this correlation id.",
      )
    : error;
  const status = shown instanceof HttpRejection ? shown.status : statusOfCode[shown.code].http;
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
    // RFC 9110 section 11.6.1 asks for it; a cookie is no scheme that it could name.
    ...(status === 401 ? { "www-authenticate": "Bearer" } : {}),
    ...(shown instanceof HttpRejection ? shown.headers : {}),
    ...(retryAfterMs === undefined ? {} : { "retry-after": String(Math.ceil(retryAfterMs / 1_000)) }),
  };
  return { problem, headers, hidden };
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
    "content-type": "application/problem+json",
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
