// The messages of `deployments.call`: the length of a JSON head in four bytes, the head, and the body as it is.
import { encodeJson, readPayload } from "@pi-controller/mesh";
import { MAX_RELAYED_BYTES } from "@pi-controller/procedures/relay";
import { correlationIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { CALL_TIMEOUT_MS } from "./call.ts";

const LENGTH_BYTES = 4;
const MAX_HEAD_BYTES = 128 * 1024;

const name = z.string().regex(/^[\w.-]{1,200}$/);
const objectId = z.string().regex(/^[a-z0-9_.:-]{1,160}$/);
const classShape = { class: name, partition: z.int().min(0).max(99_999) };
const headerValue = z.string().regex(/^[\t\x20-\x7e\x80-\xff]*$/);
/** Framing headers are set by the delivering node. */
const requestHeaderName = z
  .string()
  .regex(
    /^(?!(connection|content-length|expect|host|keep-alive|te|trailer|transfer-encoding|upgrade)$)[a-z0-9-]+$/,
  );

export const callHeadSchema = z.object({
  target: z.discriminatedUnion("action", [
    z.object({ action: z.literal("invoke"), ...classShape, binding: name, objectId: objectId.optional() }),
    z.object({ action: z.enum(["get", "put", "delete"]), ...classShape, objectId }),
    z.object({ action: z.literal("list"), ...classShape }),
  ]),
  /** A user's evidence for the receiving node, or a pod whose token the sending node has verified. */
  caller: z.union([
    z.object({ evidence: z.string() }),
    z.object({ pod: z.object({ deployment: name, functionKey: z.string().max(253) }) }),
  ]),
  correlationId: correlationIdSchema,
  timeoutMs: z.number().min(0).max(CALL_TIMEOUT_MS),
  method: z.string().regex(/^(?!CONNECT$)[A-Z-]{1,20}$/),
  subPath: z.string().regex(/^(\/[\x21-\xff]*)?$/),
  query: z.string().regex(/^[\x21-\xff]*$/),
  headers: z.record(requestHeaderName, headerValue),
});
export type CallHead = z.infer<typeof callHeadSchema>;

export const responseHeadSchema = z.union([
  z.object({ status: z.int().min(200).max(599), headers: z.record(z.string(), z.string()) }),
  z.object({ notDelivered: z.string().max(2_000) }),
]);
export type ResponseHead = z.infer<typeof responseHeadSchema>;

export function encodeMessage(
  head: CallHead | ResponseHead,
  body: Uint8Array = new Uint8Array(),
): Uint8Array {
  const json = encodeJson(head);
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32BE(json.byteLength);
  return Buffer.concat([length, json, body]);
}

/** @returns undefined if the message is invalid or too long */
export function decodeMessage<Head>(
  schema: z.ZodType<Head>,
  message: Uint8Array,
): { readonly head: Head; readonly body: Uint8Array } | undefined {
  if (message.byteLength < LENGTH_BYTES) return undefined;
  const end = LENGTH_BYTES + new DataView(message.buffer, message.byteOffset).getUint32(0);
  if (end > message.byteLength || message.byteLength - end > MAX_RELAYED_BYTES) return undefined;
  const head = readPayload(schema, message.subarray(LENGTH_BYTES, end), MAX_HEAD_BYTES);
  return head === undefined ? undefined : { head, body: message.subarray(end) };
}
