import type { IncomingMessage } from "node:http";
import type { UploadedFile } from "@pi-controller/procedures/upload";
import type { Clock } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { clientGone, HttpRejection } from "./problem.ts";

const JSON_TYPE = /^application\/json\s*(;|$)/i;
const PATCH_TYPE = /^application\/(merge-patch\+)?json\s*(;|$)/i;

/**
 * Reads the JSON body of a request.
 *
 * @throws HttpRejection 413, 415
 * @throws MeshError INVALID_ARGUMENT with the line and column of a syntax error; CANCELLED if the client disconnected
 */
export async function readJsonBody(request: IncomingMessage, maxBytes: number): Promise<unknown> {
  const { "content-type": contentType = "none" } = request.headers;
  const accepted = request.method === "PATCH" ? PATCH_TYPE : JSON_TYPE;
  if (!accepted.test(contentType)) throw unsupportedMediaType(contentType.slice(0, 100));
  checkBodyHeaders(request, maxBytes);
  return parseJson(await readBytes(request, maxBytes));
}

/** Like `readJsonBody`, but a missing body counts as `{}`. */
export async function readOptionalJsonBody(request: IncomingMessage, maxBytes: number): Promise<unknown> {
  if (hasNoBody(request)) return {};
  const { "content-length": length, "content-type": contentType } = request.headers;
  if (contentType !== undefined || length !== undefined) return readJsonBody(request, maxBytes);
  // Some HTTP/2 clients end every POST with an empty frame.
  if ((await readBytes(request, maxBytes)).length > 0) throw unsupportedMediaType("none");
  return {};
}

/** A request has a body only if one of these headers announces it (RFC 9112 section 6.3). */
export function hasNoBody({ headers }: IncomingMessage): boolean {
  return headers["transfer-encoding"] === undefined && Number(headers["content-length"] ?? 0) === 0;
}

/** @throws HttpRejection 413, 415 */
function checkBodyHeaders({ headers }: IncomingMessage, maxBytes: number): void {
  const { "content-encoding": encoding, "content-length": length = 0 } = headers;
  if (encoding !== undefined && encoding !== "identity") throw unsupportedMediaType(`${encoding} encoding`);
  if (Number(length) > maxBytes) throw bodyTooLarge(maxBytes);
}

/** Accounts for a chunk that is kept in memory. @returns the reason if there is no room for it */
export type HoldBytes = (bytes: number) => MeshError | undefined;

/** @throws HttpRejection 408, 413; MeshError CANCELLED if the client disconnected; the refusal of `hold` */
export function readBytes(request: IncomingMessage, maxBytes: number, hold?: HoldBytes): Promise<Buffer> {
  // Not `for await`: leaving such a loop early destroys the socket, and the client would never see the 413.
  return new Promise((resolve, reject) => {
    // A request that has been destroyed emits no more events.
    if (request.destroyed) return reject(readFailure(request.errored));
    const chunks: Buffer[] = [];
    let bytes = 0;
    let refusal: MeshError | undefined;
    request.on("data", (chunk: Buffer) => {
      bytes += chunk.length;
      refusal ??= bytes > maxBytes ? bodyTooLarge(maxBytes) : hold?.(chunk.length);
      if (refusal !== undefined) {
        chunks.length = 0;
        reject(refusal);
      } else {
        chunks.push(chunk);
      }
    });
    request.on("end", () => resolve(Buffer.concat(chunks)));
    request.on("error", (error) => reject(readFailure(error)));
  });
}

function readFailure(error: unknown): MeshError {
  return error instanceof MeshError ? error : clientGone(error);
}

const decoder = new TextDecoder("utf-8", { fatal: true });

export function parseJson(bytes: Uint8Array): unknown {
  let text: string;
  try {
    text = decoder.decode(bytes);
  } catch (error) {
    throw new MeshError("INVALID_ARGUMENT", "The body must be UTF-8", { cause: error });
  }
  try {
    return JSON.parse(text) as unknown;
  } catch {
    // V8's message quotes the body, which may hold a password.
    throw new MeshError("INVALID_ARGUMENT", "The body is not valid JSON");
  }
}

/** Emitted on a request to exempt its body from the request timeout. */
export const UPLOAD_BEGINS = "upload";

/** Calls `onTimeout` if the body does not arrive in time, unless the request turns out to be an upload. */
export function watchBody(
  request: IncomingMessage,
  { clock, requestTimeoutMs }: { readonly clock: Clock; readonly requestTimeoutMs: number },
  onTimeout: () => void,
): void {
  if (hasNoBody(request)) return;
  const timer = clock.setTimer(() => {
    if (!request.complete) onTimeout();
  }, requestTimeoutMs);
  const cancel = () => timer.cancel();
  request.once(UPLOAD_BEGINS, cancel).once("end", cancel).once("close", cancel);
}

interface UploadOptions {
  readonly clock: Pick<Clock, "monotonic">;
  readonly maxBytes: number;
  /** Called after the last byte; may throw. */
  readonly atEnd: () => void;
}

/** After its first minute, a slower upload is treated as an attempt to hold a connection open. */
const MIN_BYTES_PER_SECOND = 4 * 1024;
const FIRST_MINUTE_MS = 60_000;

/** Streams the body of a request. A client that is too slow is disconnected. @throws HttpRejection 413, 415 */
export function openUpload(request: IncomingMessage, options: UploadOptions): UploadedFile {
  checkBodyHeaders(request, options.maxBytes);
  const length = request.headers["content-length"];
  return { bytes: length === undefined ? undefined : Number(length), content: contentOf(request, options) };
}

async function* contentOf(request: IncomingMessage, options: UploadOptions): AsyncGenerator<Uint8Array> {
  const { clock, maxBytes, atEnd } = options;
  request.emit(UPLOAD_BEGINS);
  const startedAtMs = clock.monotonic();
  let bytes = 0;
  try {
    // A handler that stops reading early still wants to answer on this connection.
    for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      bytes += chunk.byteLength;
      if (bytes > maxBytes) throw bodyTooLarge(maxBytes);
      const elapsedMs = clock.monotonic() - startedAtMs;
      if (elapsedMs > FIRST_MINUTE_MS && (bytes / elapsedMs) * 1_000 < MIN_BYTES_PER_SECOND) {
        throw new HttpRejection(408, "DEADLINE_EXCEEDED", "The upload is too slow");
      }
      yield chunk;
    }
  } catch (error) {
    throw readFailure(error);
  }
  atEnd();
}

export const bodyTooLarge = (maxBytes: number) =>
  new HttpRejection(413, "INVALID_ARGUMENT", `The body is larger than ${maxBytes} bytes`);

const unsupportedMediaType = (found: string) =>
  new HttpRejection(415, "INVALID_ARGUMENT", `The body must have the type application/json, not ${found}`);
