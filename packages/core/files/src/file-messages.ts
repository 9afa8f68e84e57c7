import {
  encodeJson,
  NO_INPUT,
  type PeerInput,
  type PeerOutput,
  peerMethod,
  RAW_BYTES,
  readPayload,
} from "@pi-controller/mesh";
import { nodeIdSchema, sha256Schema } from "@pi-controller/schema";
import * as z from "zod";
import { MAX_FILE_BYTES, type StoredFile } from "./file-store.ts";
import { HASH_BYTES, type PieceList, pieceCount } from "./pieces.ts";

/** The gossip topic on which a node announces its `HeldList`. */
export const HELD_TOPIC = "files";

const MAX_QUESTION_BYTES = 16 * 1024;
/** Limit on the files that one node announces. */
export const MAX_FILES = 1_000;
const MAX_NODES = 1_000;
/** Limit on the nodes listed in a piece request. */
export const MAX_ASKED = 64;

const storedFileSchema = z.strictObject({
  sha256: sha256Schema,
  bytes: z.int().positive().max(MAX_FILE_BYTES),
});

/** The files that a node has. A higher revision supersedes a lower one. */
export const heldListSchema = z.strictObject({
  revision: z.int().nonnegative(),
  files: z.array(storedFileSchema).max(MAX_FILES),
});
export type HeldList = z.infer<typeof heldListSchema>;

/** Asks for a node's own files, and what it knows of other nodes' files. */
export const heldMethod = peerMethod({
  name: "files.held",
  input: NO_INPUT,
  output: z.strictObject({
    own: heldListSchema,
    others: z.array(heldListSchema.extend({ node: nodeIdSchema })).max(MAX_NODES),
  }),
});
export type HeldAnswer = PeerOutput<typeof heldMethod>;

export const piecesMethod = peerMethod({
  name: "files.pieces",
  input: z.strictObject({ sha256: sha256Schema }),
  output: z.strictObject({ bytes: z.int().positive().max(MAX_FILE_BYTES), hashes: z.base64() }),
  maxRequestBytes: MAX_QUESTION_BYTES,
});
type PiecesAnswer = PeerOutput<typeof piecesMethod>;

/** The response is an encoded `ReadAnswer`. */
export const readMethod = peerMethod({
  name: "files.read",
  input: z.strictObject({
    sha256: sha256Schema,
    piece: z.int().nonnegative(),
    /** Nodes that have already failed to supply this piece. */
    asked: z.array(nodeIdSchema).max(MAX_ASKED),
  }),
  output: RAW_BYTES,
  maxRequestBytes: MAX_QUESTION_BYTES,
});
export type ReadQuestion = PeerInput<typeof readMethod>;

/** `ask` redirects to nodes that have recently received the piece. */
export type ReadAnswer = { readonly content: Uint8Array } | { readonly ask: readonly string[] };

const CONTENT = 0;
const ASK = 1;
const askSchema = z.array(nodeIdSchema).min(1).max(MAX_ASKED);

export function encodeReadAnswer(answer: ReadAnswer): Uint8Array {
  const isContent = "content" in answer;
  const body = isContent ? answer.content : encodeJson(answer.ask);
  const payload = new Uint8Array(1 + body.byteLength);
  payload[0] = isContent ? CONTENT : ASK;
  payload.set(body, 1);
  return payload;
}

/** @returns undefined for a malformed answer */
export function decodeReadAnswer(payload: Uint8Array): ReadAnswer | undefined {
  const body = payload.subarray(1);
  if (payload[0] === CONTENT) return { content: body };
  const ask = payload[0] === ASK ? readPayload(askSchema, body) : undefined;
  return ask && { ask };
}

export function encodePieces({ bytes, hashes }: PieceList): PiecesAnswer {
  return { bytes, hashes: hashes.toString("base64") };
}

/** @returns undefined if the answer is not a valid piece list for this file */
export function decodePieces(answer: PiecesAnswer, { bytes }: StoredFile): PieceList | undefined {
  if (answer.bytes !== bytes) return undefined;
  const hashes = Buffer.from(answer.hashes, "base64");
  return hashes.byteLength === pieceCount(bytes) * HASH_BYTES ? { bytes, hashes } : undefined;
}
