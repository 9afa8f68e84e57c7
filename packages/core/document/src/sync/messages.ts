import { MeshError, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { epochSchema, guidSchema } from "../names.ts";

export const SYNC_METHOD = "document.sync";
export const UPDATE_TOPIC = "document";
/** Carries the same frames as the topic, to a peer that gossip has missed. */
export const UPDATE_METHOD = "document.update";

/**
 * Node documents are compared in this many buckets, so that comparing peers in sync costs about a kilobyte.
 */
export const BUCKETS = 64;
/** Maximum number of documents per request. */
export const MAX_FETCH = 256;
/** Response size limit; the rest is requested again. A single document may exceed it. */
export const FETCH_BUDGET_BYTES = 4 * 1024 * 1024;

const digestSchema = z.string().regex(/^[0-9a-f]{16}$/);

/** Describes a peer's copy of one node document. */
const holdingSchema = z.object({ node: nodeIdSchema, guid: guidSchema, digest: digestSchema });
export type Holding = z.infer<typeof holdingSchema>;

/** Names the mesh document or one generation of a node's document. */
const documentNameSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("mesh") }),
  z.object({ kind: z.literal("node"), node: nodeIdSchema, guid: guidSchema }),
]);
export type DocumentName = z.infer<typeof documentNameSchema>;

export const syncRequestSchema = z.discriminatedUnion("kind", [
  /** Sends this peer's digests and asks which documents differ. */
  z.object({
    kind: z.literal("compare"),
    mesh: digestSchema,
    buckets: z.array(digestSchema).length(BUCKETS),
    /** The sender's generation of the receiver's document, so that the receiver learns of one that it has lost. */
    yourGuid: guidSchema.optional(),
  }),
  /**
   * Requests missing updates. Each document has one part: its state vector, or empty for the whole document.
   */
  z.object({
    kind: z.literal("fetch"),
    documents: z.array(documentNameSchema).min(1).max(MAX_FETCH),
  }),
]);

export const compareAnswerSchema = z.object({
  meshDiffers: z.boolean(),
  /** The mesh document's checksum, if the digests match. */
  meshChecksum: digestSchema.optional(),
  /** The holdings in the buckets that differ. */
  holdings: z.array(holdingSchema).max(100_000),
});

export const fetchAnswerSchema = z.object({
  /** Whether each requested document is held, for a prefix of the request. Each held one has a part. */
  held: z.array(z.boolean()).min(1).max(MAX_FETCH),
});

/**
 * Header of a gossiped update. The only part is the update, which is omitted and must be fetched if it is too
 * large.
 */
export const updateHeaderSchema = z.discriminatedUnion("kind", [
  z.object({
    kind: z.literal("mesh"),
    /** With the sender's id, determines the client ids allowed in the update. */
    epoch: epochSchema,
  }),
  /** An update to the sender's own document. */
  z.object({ kind: z.literal("node"), guid: guidSchema }),
]);
export type UpdateHeader = z.infer<typeof updateHeaderSchema>;

const LENGTH_BYTES = 4;
/** Guards against memory exhaustion. */
const MAX_PARTS = 1024;

const envelopeSchema = z.object({
  header: z.unknown(),
  parts: z.array(z.int().nonnegative()).max(MAX_PARTS),
});

interface Frame<Header> {
  readonly header: Header;
  readonly parts: readonly Uint8Array[];
}

/**
 * Encodes a JSON header with binary parts: the JSON's length (4 bytes, big-endian), the JSON `{ "header":
 * ..., "parts": [lengths] }`, then the concatenated parts.
 */
export function encodeFrame(header: object, parts: readonly Uint8Array[]): Uint8Array {
  const json = Buffer.from(JSON.stringify({ header, parts: parts.map(({ length }) => length) }));
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32BE(json.length);
  return Buffer.concat([length, json, ...parts]);
}

/** @throws MeshError INVALID_ARGUMENT if the frame is malformed or its header fails `schema` */
export function decodeFrame<Schema extends z.ZodType>(
  schema: Schema,
  bytes: Uint8Array,
): Frame<z.infer<Schema>> {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (buffer.length < LENGTH_BYTES) throw invalidMessage("it is too short");
  const bodyStart = LENGTH_BYTES + buffer.readUInt32BE();
  if (buffer.length < bodyStart) throw invalidMessage("it is truncated");
  let json: unknown;
  try {
    json = JSON.parse(buffer.toString("utf8", LENGTH_BYTES, bodyStart));
  } catch (error) {
    throw invalidMessage("its header is not JSON", error);
  }
  const envelope = envelopeSchema.safeParse(json);
  if (!envelope.success) throw invalidMessage("its envelope is malformed", envelope.error);
  const header = schema.safeParse(envelope.data.header);
  if (!header.success) throw invalidMessage("its header is malformed", header.error);
  const parts: Uint8Array[] = [];
  let start = bodyStart;
  for (const length of envelope.data.parts) {
    parts.push(buffer.subarray(start, start + length));
    start += length;
  }
  if (start !== buffer.length) throw invalidMessage("the lengths of its parts do not match its size");
  return { header: header.data, parts };
}

export function invalidMessage(reason: string, cause?: unknown): MeshError {
  return new MeshError("INVALID_ARGUMENT", `Invalid document message: ${reason}`, { cause });
}
