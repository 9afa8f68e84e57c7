// A document's records are limited in size, so the larger values of a former node are stored in pieces beside its record. The
// record names them by their hashes, and its signature thus covers them.
import { hash } from "node:crypto";
import { defineCollection, type ReadonlyDocument, type WritableDocument } from "@pi-controller/document";
import { MeshError, type NodeId, nodeIdSchema, parseJson, sha256Schema } from "@pi-controller/schema";
import * as z from "zod";

/** Leaves most of a record to the steps. */
const MAX_INLINE_LENGTH = 16 * 1024;
/** Escaping may double it. */
const PIECE_LENGTH = 30 * 1024;

/** In the mesh document, by the former node's id and the hash of the text. */
export const piecesCollection = defineCollection({
  name: "former-node-pieces",
  backup: { omitted: "transient" },
  schema: z.object({ node: nodeIdSchema, text: z.string() }),
});

/**
 * In the mesh document, by `OLD/NEW`: the nodes that have begun to take over from a revoked one. Both sides of a split can
 * replace the same node, and only one of their records survives. These are unsigned, because they only raise a problem.
 */
const successorsCollection = defineCollection({
  name: "former-node-successors",
  backup: { omitted: "transient" },
  schema: z.object({ oldNode: nodeIdSchema, newNode: nodeIdSchema }),
});

/** Stands in for a value that does not fit in the record. */
const referenceSchema = z.strictObject({ pieces: z.array(sha256Schema) });

/** Texts by their SHA-256. */
export type Pieces = ReadonlyMap<string, string>;

export interface PackedData {
  /** By handover: the value, or the hashes of its pieces. */
  readonly saved: Readonly<Record<string, unknown>>;
  readonly pieces: Pieces;
}

/** Keeps as many values as fit in the record, the smallest first. */
export function pack(values: Readonly<Record<string, unknown>>): PackedData {
  const saved = { ...values };
  const pieces = new Map<string, string>();
  const texts = Object.entries(values).map(([name, value]) => ({
    name,
    text: JSON.stringify(value ?? null),
  }));
  let length = 0;
  for (const { name, text } of texts.toSorted((one, other) => one.text.length - other.text.length)) {
    length += text.length;
    if (length <= MAX_INLINE_LENGTH) continue;
    const own = Array.from({ length: Math.ceil(text.length / PIECE_LENGTH) }, (_, index) =>
      text.slice(index * PIECE_LENGTH, (index + 1) * PIECE_LENGTH),
    );
    for (const piece of own) pieces.set(digestOf(piece), piece);
    saved[name] = { pieces: own.map(digestOf) };
  }
  return { saved, pieces };
}

/** @throws MeshError UNAVAILABLE if a piece is missing, or was changed */
export function unpack({ pieces, saved }: PackedData, name: string): unknown {
  const texts = referenceSchema.safeParse(saved[name]).data?.pieces.map((digest) => pieces.get(digest));
  if (texts === undefined) return saved[name];
  if (texts.includes(undefined))
    throw new MeshError("UNAVAILABLE", `Some of the saved ${name} data is missing on this node`);
  return parseJson(texts.join(""));
}

export function readPieces(mesh: WritableDocument, node: NodeId): Pieces {
  const own = mesh
    .collection(piecesCollection)
    .all()
    .filter((piece) => piece.node === node);
  return new Map(own.map(({ text }) => [digestOf(text), text]));
}

/** Replaces all pieces of a former node. @throws MeshError as `Collection.put` */
export async function storePieces(mesh: WritableDocument, node: NodeId, pieces: Pieces): Promise<void> {
  const stored = mesh.collection(piecesCollection);
  for (const [digest, text] of pieces) await stored.put(`${node}/${digest}`, { node, text });
  for (const digest of readPieces(mesh, node).keys())
    if (!pieces.has(digest)) await stored.delete(`${node}/${digest}`);
}

export function deletePieces(mesh: WritableDocument, node: NodeId): Promise<void> {
  return storePieces(mesh, node, new Map());
}

/** Deletes all that is stored beside a former node's record. */
export async function deleteUnsigned(mesh: WritableDocument, node: NodeId): Promise<void> {
  await deletePieces(mesh, node);
  for (const newNode of successorsOf(mesh, node))
    await mesh.collection(successorsCollection).delete(`${node}/${newNode}`);
}

export function successorsOf(mesh: ReadonlyDocument, node: NodeId): NodeId[] {
  return mesh
    .collection(successorsCollection)
    .all()
    .filter(({ oldNode }) => oldNode === node)
    .map(({ newNode }) => newNode);
}

export async function addSuccessor(mesh: WritableDocument, oldNode: NodeId, newNode: NodeId): Promise<void> {
  if (!successorsOf(mesh, oldNode).includes(newNode))
    await mesh.collection(successorsCollection).put(`${oldNode}/${newNode}`, { oldNode, newNode });
}

function digestOf(text: string): string {
  return hash("sha256", text);
}
