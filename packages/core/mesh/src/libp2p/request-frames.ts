import { errorCodeSchema, fieldProblemSchema, MeshError } from "@pi-controller/schema";
import { Uint8ArrayList } from "uint8arraylist";
import * as z from "zod";
import { decodeJson, encodeJson } from "../json-payload.ts";
import { MAX_REQUEST_BYTES } from "../network.ts";
import type { Answer } from "../request-handlers.ts";

/**
 * A frame on a request stream. The side that opened the stream sends `request`, `more`, `cancel` and `ping`;
 * the other sends `answer`, `more`, `error` and `pong`. A payload too large for one frame continues in `more`
 * frames with the same id until `totalBytes` have arrived.
 */
export type Frame =
  | {
      readonly kind: "request";
      readonly id: number;
      readonly timeoutMs: number;
      readonly totalBytes: number;
      readonly method: string;
      readonly part: Uint8Array;
    }
  | {
      readonly kind: "answer";
      readonly id: number;
      readonly totalBytes: number;
      readonly part: Uint8Array;
    }
  | { readonly kind: "more"; readonly id: number; readonly part: Uint8Array }
  | { readonly kind: "error"; readonly id: number; readonly error: Answer & { ok: false } }
  | { readonly kind: "cancel" | "ping" | "pong"; readonly id: number };

/** Bytes of payload in one frame: small enough that a probe does not wait long behind a large document. */
export const FRAME_PAYLOAD_BYTES = 32 * 1024;
/** Payload plus the longest header. */
const MAX_FRAME_BYTES = FRAME_PAYLOAD_BYTES + 1024;
const PREFIX_BYTES = 4;
const HEADER_BYTES = 5;
const BODY_OFFSET = PREFIX_BYTES + HEADER_BYTES;
const MAX_METHOD_BYTES = 255;
const NOTHING = new Uint8Array();

const KINDS = ["request", "answer", "more", "error", "cancel", "ping", "pong"] as const;

const errorBodySchema = z.object({
  code: errorCodeSchema,
  message: z.string(),
  details: z
    .object({
      fields: z.array(fieldProblemSchema).exactOptional(),
      retryAfterMs: z.number().nonnegative().exactOptional(),
      manual: z.string().exactOptional(),
      reason: z.string().exactOptional(),
    })
    .default({}),
});

const decoder = new TextDecoder("utf-8", { fatal: true });

/** @returns the length-prefixed frame: u32 length, u8 kind, u32 id, then the body for that kind */
export function encodeFrame(frame: Frame): Uint8Array {
  switch (frame.kind) {
    case "request": {
      const methodBytes = Buffer.byteLength(frame.method);
      if (methodBytes > MAX_METHOD_BYTES) {
        throw new MeshError("INVALID_ARGUMENT", "The method name is too long");
      }
      const bytes = allocateFrame(frame, 9 + methodBytes, frame.part);
      bytes.writeUInt32BE(Math.min(Math.max(0, Math.ceil(frame.timeoutMs)), 2 ** 31 - 1), BODY_OFFSET);
      bytes.writeUInt32BE(frame.totalBytes, BODY_OFFSET + 4);
      bytes.writeUInt8(methodBytes, BODY_OFFSET + 8);
      bytes.write(frame.method, BODY_OFFSET + 9, methodBytes);
      return bytes;
    }
    case "answer": {
      const bytes = allocateFrame(frame, 4, frame.part);
      bytes.writeUInt32BE(frame.totalBytes, BODY_OFFSET);
      return bytes;
    }
    case "more":
      return allocateFrame(frame, 0, frame.part);
    case "error":
      return allocateFrame(frame, 0, encodeError(frame.error));
    case "cancel":
    case "ping":
    case "pong":
    default:
      return allocateFrame(frame, 0, NOTHING);
  }
}

/**
 * Writes a frame into Node's buffer pool, which spares a small one its own allocation.
 *
 * @param headBytes the gap between the header and `rest`. It is uninitialised, so the caller must fill all of it
 */
function allocateFrame({ kind, id }: Frame, headBytes: number, rest: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(BODY_OFFSET + headBytes + rest.byteLength);
  bytes.writeUInt32BE(bytes.byteLength - PREFIX_BYTES, 0);
  bytes.writeUInt8(KINDS.indexOf(kind), PREFIX_BYTES);
  bytes.writeUInt32BE(id, PREFIX_BYTES + 1);
  bytes.set(rest, BODY_OFFSET + headBytes);
  return bytes;
}

function encodeError({ code, message, details }: Answer & { ok: false }): Uint8Array {
  const body = encodeJson({ code, message, details });
  if (body.byteLength <= FRAME_PAYLOAD_BYTES) return body;
  return encodeJson({ code, message: message.slice(0, 1024), details: {} });
}

/** @throws MeshError INVALID_ARGUMENT for a malformed frame, and nothing else */
function decodeFrame(bytes: Uint8Array): Frame {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const kind = KINDS[view.getUint8(0)];
  const id = view.getUint32(1);
  const body = bytes.subarray(HEADER_BYTES);
  switch (kind) {
    case "request": {
      if (body.byteLength < 9) throw malformed("a request with a truncated header");
      const methodEnd = 9 + view.getUint8(HEADER_BYTES + 8);
      if (body.byteLength < methodEnd) throw malformed("a truncated method name");
      const totalBytes = view.getUint32(HEADER_BYTES + 4);
      const part = body.subarray(methodEnd);
      checkTotal(totalBytes, part);
      const timeoutMs = view.getUint32(HEADER_BYTES);
      return { kind, id, timeoutMs, totalBytes, method: textOf(body.subarray(9, methodEnd)), part };
    }
    case "answer": {
      if (body.byteLength < 4) throw malformed("a response with a truncated header");
      const totalBytes = view.getUint32(HEADER_BYTES);
      const part = body.subarray(4);
      checkTotal(totalBytes, part);
      return { kind, id, totalBytes, part };
    }
    case "more":
      return { kind, id, part: body };
    case "error":
      return { kind, id, error: decodeError(body) };
    case "cancel":
    case "ping":
    case "pong":
      return { kind, id };
    case undefined:
    default:
      throw malformed("an unknown frame type");
  }
}

function checkTotal(totalBytes: number, part: Uint8Array): void {
  if (totalBytes > MAX_REQUEST_BYTES) throw malformed(`a payload of ${totalBytes} bytes`);
  if (part.byteLength > totalBytes) throw malformed("a larger payload than it announced");
}

/** @throws MeshError INVALID_ARGUMENT */
function decodeError(body: Uint8Array): Answer & { ok: false } {
  const input = decodeJson(body);
  if (input === undefined) throw malformed("an error that is not JSON");
  const parsed = errorBodySchema.safeParse(input);
  if (!parsed.success) throw malformed("a malformed error", parsed.error);
  return { ok: false, ...parsed.data };
}

function textOf(bytes: Uint8Array): string {
  try {
    return decoder.decode(bytes);
  } catch (error) {
    throw malformed("text that is not UTF-8", error);
  }
}

function malformed(what: string, cause?: unknown): MeshError {
  return new MeshError("INVALID_ARGUMENT", `The peer sent ${what}`, { cause });
}

/** Splits a byte stream into frames. Buffers at most one incomplete frame. */
export class FrameReader {
  readonly #buffer = new Uint8ArrayList();

  /** @throws MeshError INVALID_ARGUMENT for a malformed frame, after which the stream is unusable */
  *read(chunk: Uint8Array | Uint8ArrayList): Generator<Frame> {
    this.#buffer.append(chunk);
    while (this.#buffer.byteLength >= PREFIX_BYTES) {
      const length = this.#buffer.getUint32(0);
      if (length < HEADER_BYTES || length > MAX_FRAME_BYTES) throw malformed(`a frame of ${length} bytes`);
      if (this.#buffer.byteLength < PREFIX_BYTES + length) return;
      // Copied: the buffer's memory goes back to the muxer, and parts of payloads are kept for a while.
      const bytes = this.#buffer.slice(PREFIX_BYTES, PREFIX_BYTES + length);
      this.#buffer.consume(PREFIX_BYTES + length);
      yield decodeFrame(bytes);
    }
  }
}
