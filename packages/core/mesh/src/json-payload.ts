import type * as z from "zod";

const encoder = new TextEncoder();
/** Rejects invalid UTF-8 instead of repairing it. */
const decoder = new TextDecoder("utf-8", { fatal: true });

/** Encodes a value as the JSON payload of a request, response or gossip message. */
export function encodeJson(value: unknown): Uint8Array {
  return encoder.encode(JSON.stringify(value));
}

/**
 * Decodes a JSON payload from another peer. The caller limits its size first, and validates the result.
 *
 * @returns undefined for invalid JSON or UTF-8. It does not throw, because errors of `JSON.parse` quote the input, which may
 *   be a secret
 */
export function decodeJson(payload: Uint8Array): unknown {
  try {
    return JSON.parse(decoder.decode(payload)) as unknown;
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof TypeError) return undefined;
    throw error;
  }
}

/**
 * Decodes and validates JSON that is not a whole request or response, such as a gossip message or part of a binary one. For
 * requests, use `peerMethod`.
 *
 * @returns undefined if it is longer than `maxBytes` or invalid
 */
export function readPayload<T>(
  schema: z.ZodType<T>,
  payload: Uint8Array,
  maxBytes = Infinity,
): T | undefined {
  return payload.byteLength > maxBytes ? undefined : schema.safeParse(decodeJson(payload)).data;
}
