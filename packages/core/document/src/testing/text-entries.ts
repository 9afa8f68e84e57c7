// Log entries that are easy to compare: each is a Yjs update that inserts one text.
import * as Y from "yjs";
import { STORAGE_LOG, type Store } from "../store/store.ts";

export function entryOf(text: string): Uint8Array {
  const doc = new Y.Doc();
  doc.clientID = 1;
  doc.getArray("texts").push([text]);
  return Y.encodeStateAsUpdate(doc);
}

export function textOfEntry(entry: Uint8Array): string {
  const doc = new Y.Doc();
  Y.applyUpdate(doc, entry);
  return doc.getArray<string>("texts").get(0);
}

/** Everything that a store holds, as text. */
export async function contentOf(store: Store): Promise<Record<string, readonly string[]>> {
  const logs: Record<string, readonly string[]> = {};
  for await (const { log, entries } of store.read()) {
    logs[log] = entries.map((entry) =>
      log === STORAGE_LOG ? Buffer.from(entry).toString() : textOfEntry(entry),
    );
  }
  return logs;
}
