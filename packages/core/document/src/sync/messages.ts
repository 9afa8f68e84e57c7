import { MeshError, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { epochSchema, guidSchema } from "../names.ts";

export const SYNC_METHOD = "document.sync";
export const UPDATE_TOPIC = "document";

/** Node documents are compared in this many groups, so that what is in sync costs about a kilobyte in all. */
export const BUCKETS = 64;
/** Documents asked for in one request. */
export const MAX_FETCH = 256;
/** Answers stop growing here; what is left is asked for again. One document may be larger. */
export const FETCH_BUDGET_BYTES = 4 * 1024 * 1024;

const digestSchema = z.string().regex(/^[0-9a-f]{16}$/);

/** One node document as somebody holds it. */
const holdingSchema = z.object({ node: nodeIdSchema, guid: guidSchema, digest: digestSchema });
export type Holding = z.infer<typeof holdingSchema>;

/** Which document: the mesh document, or a generation of a node's. */
const documentNameSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("mesh") }),
  z.object({ kind: z.literal("node"), node: nodeIdSchema, guid: guidSchema }),
]);
export type DocumentName = z.infer<typeof documentNameSchema>;

export const syncRequestSchema = z.discriminatedUnion("kind", [
  /** "This is what I hold: what do you hold that differs?" */
  z.object({
    kind: z.literal("compare"),
    mesh: digestSchema,
    buckets: z.array(digestSchema).length(BUCKETS),
  }),
  /** "Give me what I lack": one part a document, its state vector, or nothing for all of it. */
  z.object({ kind: z.literal("fetch"), documents: z.array(documentNameSchema).min(1).max(MAX_FETCH) }),
]);

export const compareAnswerSchema = z.object({
  meshDiffers: z.boolean(),
  /** What is held in the groups that differ. */
  holdings: z.array(holdingSchema).max(100_000),
});

export const fetchAnswerSchema = z.object({
  /** Whether each of the first documents asked for is held; one part for each that is. */
  held: z.array(z.boolean()).min(1).max(MAX_FETCH),
});

/** Header of a gossiped update. The only part is the update; none when it is too large: then fetch it. */
export const updateHeaderSchema = z.discriminatedUnion("kind", [
  z.object({
    kind: z.literal("mesh"),
    /** With the sender's id it gives the client id that all of the update must be of. */
    epoch: epochSchema,
  }),
  /** Of the sender's own document. */
  z.object({ kind: z.literal("node"), guid: guidSchema }),
]);
export type UpdateHeader = z.infer<typeof updateHeaderSchema>;

const LENGTH_BYTES = 4;
/** More parts than this are an attack on memory. */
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
 * A message of JSON with bytes: length of the JSON (4 bytes, big-endian), JSON
 * `{ "header": ..., "parts": [lengths] }`, then the parts one after the other.
 */
export function encodeFrame(header: object, parts: readonly Uint8Array[]): Uint8Array {
  const json = Buffer.from(JSON.stringify({ header, parts: parts.map(({ length }) => length) }));
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32BE(json.length);
  return Buffer.concat([length, json, ...parts]);
}

/** @throws MeshError INVALID_ARGUMENT when it is not a frame, or its header not one of `schema` */
export function decodeFrame<Schema extends z.ZodType>(
  schema: Schema,
  bytes: Uint8Array,
): Frame<z.infer<Schema>> {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (buffer.length < LENGTH_BYTES) throw invalidMessage("it is too short");
  const bodyStart = LENGTH_BYTES + buffer.readUInt32BE();
  if (buffer.length < bodyStart) throw invalidMessage("it is cut off");
  let json: unknown;
  try {
    json = JSON.parse(buffer.toString("utf8", LENGTH_BYTES, bodyStart));
  } catch (error) {
    throw invalidMessage("its header is not JSON", error);
  }
  const envelope = envelopeSchema.safeParse(json);
  if (!envelope.success) throw invalidMessage("it has the wrong form", envelope.error);
  const header = schema.safeParse(envelope.data.header);
  if (!header.success) throw invalidMessage("its header has the wrong form", header.error);
  const parts: Uint8Array[] = [];
  let start = bodyStart;
  for (const length of envelope.data.parts) {
    parts.push(buffer.subarray(start, start + length));
    start += length;
  }
  if (start !== buffer.length) throw invalidMessage("its parts do not add up");
  return { header: header.data, parts };
}

export function invalidMessage(reason: string, cause?: unknown): MeshError {
  return new MeshError("INVALID_ARGUMENT", `Invalid document message: ${reason}`, { cause });
}
