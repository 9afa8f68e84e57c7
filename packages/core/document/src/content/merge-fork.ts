import { hash } from "node:crypto";
import * as Y from "yjs";
import { encodeWrites, type Write } from "./draft.ts";
import type { Head, SharedDocument } from "./shared-document.ts";

/** The update that reconciles one key. */
export interface Repair extends Write {
  readonly update: Uint8Array;
}

/**
 * Reconciles two forked copies of a document. Copies fork when an author reuses clocks after a rollback: one
 * struct id then stands for different writes, which Yjs cannot detect.
 *
 * Each repair has a client id derived from its conflict. Peers that find the same conflict and know the same
 * authors therefore build the same update, and do not undo writes that followed another repair.
 *
 * @param other must have the same digest as `one`
 * @param rebuilt a collection whose conflicting records are deleted, because their owners write them again
 * @returns a repair for each key whose heads differ, except where no client id is left to override them
 */
export function mergeFork(one: SharedDocument, other: SharedDocument, rebuilt?: string): Repair[] {
  const heads = [...headsMissingFrom(other, one), ...headsMissingFrom(one, other)];
  const byKey = Map.groupBy(heads, ({ collection, id }) => `${collection}\0${id}`);
  const byStruct = Map.groupBy(heads, ({ struct }) => struct);
  const clients = [...Y.decodeStateVector(one.stateVector()).keys()];
  const highestClient = clients.reduce((a, b) => Math.max(a, b), 0);
  return [...byKey.values()].flatMap((conflict) => {
    const [{ collection, id, struct }, second] = conflict as [Head, Head?];
    const write = { collection, id, record: collection === rebuilt ? undefined : winner(conflict, byStruct) };
    const client = lowClientId(conflict, write);
    // Among concurrent writes, the highest client id wins. Where possible, let all other writes win.
    if (second?.struct === struct) return { ...write, update: encodeWrites(one, client, [write]) };
    if (!Number.isSafeInteger(highestClient + client)) return [];
    return { ...write, update: encodeWithoutOrigin(highestClient + client, write) };
  });
}

function headsMissingFrom(target: SharedDocument, source: SharedDocument): Head[] {
  return source.collections().flatMap((collection) => {
    const known = new Set(target.heads(collection).map((head) => JSON.stringify(head)));
    return source.heads(collection).filter((head) => !known.has(JSON.stringify(head)));
  });
}

/**
 * Chooses a key's record. One that only one copy has is kept: nobody has deleted it, because both copies have
 * the same deletions. Of two, the one that sorts last tends to have the later time or version.
 */
function winner(
  conflict: readonly Head[],
  byStruct: ReadonlyMap<string, readonly Head[]>,
): string | undefined {
  const certain: string[] = [];
  const doubtful: string[] = [];
  for (const head of conflict) {
    if (head.record === undefined) continue;
    // An overwrite of an ambiguous struct lands under a different key in each copy. Most records contain their
    // key, which shows where they belong.
    const twin = byStruct.get(head.struct)?.find((other) => other !== head && other.record === head.record);
    if (twin !== undefined && containsKey(head) === containsKey(twin)) doubtful.push(head.record);
    else if (twin === undefined || containsKey(head)) certain.push(head.record);
  }
  return certain.sort().at(-1) ?? doubtful.sort().at(-1);
}

function containsKey({ id, record }: Head): boolean {
  return record?.includes(JSON.stringify(id)) === true;
}

/** An id of 32 bits, which is almost certainly below those of real authors with their 53. */
function lowClientId(conflict: readonly Head[], write: Write): number {
  const structs = conflict.map(({ struct }) => struct).sort();
  return 1 + hash("sha256", JSON.stringify([structs, write]), "buffer").readUInt32BE();
}

/** Encodes a write that names its key instead of referring to the previous struct, whose id is ambiguous. */
function encodeWithoutOrigin(client: number, { collection, id, record }: Write): Uint8Array {
  const doc = new Y.Doc({ guid: "" });
  doc.clientID = client;
  doc.getMap(collection).set(id, record);
  if (record === undefined) doc.getMap(collection).delete(id);
  return Y.encodeStateAsUpdate(doc);
}
