import { levelStore } from "@pi-controller/document";
import * as Y from "yjs";

export interface Sizes {
  /** All documents as they are, encoded. */
  readonly encodedBytes: number;
  /** Fresh ones with the same content, made and encoded by plain Yjs. */
  readonly freshBytes: number;
  readonly meshBytes: number;
  readonly meshFreshBytes: number;
  /** The records of all documents as one update without history, made by plain Yjs. */
  readonly freshUpdate: Uint8Array;
}

/** Measures what a store holds with Yjs alone. */
export async function sizesIn(directory: string): Promise<Sizes> {
  const store = levelStore({ directory });
  await store.open();
  let encodedBytes = 0;
  let freshBytes = 0;
  let [meshBytes, meshFreshBytes] = [0, 0];
  const all = new Y.Doc();
  let documents = 0;
  for await (const { log, entries } of store.read()) {
    if (log === "storage") continue;
    const doc = new Y.Doc();
    doc.transact(() => entries.forEach((entry) => Y.applyUpdate(doc, entry)));
    const encoded = Y.encodeStateAsUpdate(doc).length;
    const fresh = Y.encodeStateAsUpdate(copyRecords(doc, new Y.Doc(), "")).length;
    copyRecords(doc, all, `${documents++}/`);
    encodedBytes += encoded;
    freshBytes += fresh;
    if (log === "mesh") [meshBytes, meshFreshBytes] = [encoded, fresh];
  }
  await store.close();
  return { encodedBytes, freshBytes, meshBytes, meshFreshBytes, freshUpdate: Y.encodeStateAsUpdate(all) };
}

function copyRecords(doc: Y.Doc, copy: Y.Doc, idPrefix: string): Y.Doc {
  copy.transact(() => {
    for (const name of doc.share.keys()) {
      const target = copy.getMap(name);
      doc.getMap(name).forEach((value, id) => target.set(idPrefix + id, value));
    }
  });
  return copy;
}
