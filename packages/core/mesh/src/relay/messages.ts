// The wire format of relayed requests; see docs/internals/protocol/requests.md.
import { MeshError, type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { decodeError, encodeError } from "../libp2p/request-frames.ts";
import { peerMethod } from "../peer-method.ts";
import type { Answer } from "../request-handlers.ts";
import { REACH_METHOD } from "./ports.ts";

export const reachMethod = peerMethod({
  name: REACH_METHOD,
  input: z.object({ peer: nodeIdSchema, mayDial: z.boolean() }),
  output: z.boolean(),
  maxRequestBytes: 512,
  maxResponseBytes: 16,
});

/** The number of the envelope that carries a session's offer. Its requests count from 1. */
export const OFFER_NUMBER = 0;

/** All that a relay can read. */
export interface Envelope {
  /** The target on the way to the relay, and the origin on the way from it. */
  readonly peer: NodeId;
  readonly number: number;
  readonly body: Uint8Array;
}

export interface RelayedRequest {
  readonly method: string;
  readonly payload: Uint8Array;
  readonly timeoutMs: number;
  /** When it was sent, in ms since the session was offered. */
  readonly sentAtMs: number;
}

export function encodeEnvelope(peer: NodeId, number: number, body: readonly Uint8Array[]): Uint8Array {
  return Buffer.concat([encodeHead([number], peer), ...body]);
}

/** @throws MeshError INVALID_ARGUMENT */
export function decodeEnvelope(bytes: Uint8Array): Envelope {
  const { numbers, rest, text } = decodeHead(bytes, 1);
  if (!nodeIdSchema.safeParse(text).success) throw malformed("peer is missing or invalid");
  return { peer: text, number: numbers[0] ?? 0, body: rest };
}

export function encodeRequest({ method, payload, sentAtMs, timeoutMs }: RelayedRequest): Uint8Array[] {
  return [encodeHead([timeoutMs, sentAtMs], method), payload];
}

/** @throws MeshError INVALID_ARGUMENT */
export function decodeRequest(bytes: Uint8Array): RelayedRequest {
  const { numbers, rest, text } = decodeHead(bytes, 2);
  const [timeoutMs = 0, sentAtMs = 0] = numbers;
  return { method: text, payload: rest, timeoutMs, sentAtMs };
}

export function encodeAnswer(answer: Answer): Uint8Array[] {
  return answer.ok ? [Uint8Array.of(0), answer.payload] : [Uint8Array.of(1), encodeError(answer)];
}

/** @throws MeshError INVALID_ARGUMENT */
export function decodeAnswer(bytes: Uint8Array): Answer {
  return bytes[0] === 0 ? { ok: true, payload: plain(bytes.subarray(1)) } : decodeError(bytes.subarray(1));
}

/** Unsigned 32-bit numbers, then a text with its length in one byte. */
function encodeHead(numbers: readonly number[], text: string): Buffer {
  const head = Buffer.alloc(4 * numbers.length + 1 + Buffer.byteLength(text));
  for (const [index, number] of numbers.entries()) {
    head.writeUInt32BE(Math.min(Math.ceil(number), 2 ** 32 - 1), 4 * index);
  }
  head.write(text, head.writeUInt8(Buffer.byteLength(text), 4 * numbers.length));
  return head;
}

function decodeHead(bytes: Uint8Array, count: number): { numbers: number[]; text: string; rest: Uint8Array } {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const start = 4 * count + 1;
  const end = start + (buffer[start - 1] ?? 0);
  if (buffer.byteLength < end) throw malformed("the header is truncated");
  const numbers = Array.from({ length: count }, (_, index) => buffer.readUInt32BE(4 * index));
  return { numbers, text: buffer.toString("utf8", start, end), rest: plain(buffer.subarray(end)) };
}

/** Not a Buffer, whose `slice` would not copy: callers must see no difference from a direct request. */
function plain({ buffer, byteLength, byteOffset }: Uint8Array): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength);
}

function malformed(problem: string): MeshError {
  return new MeshError("INVALID_ARGUMENT", `Invalid relayed request: ${problem}`);
}
