// Reads documents from a store's logs, for tests that check what peers have stored.
import { SharedDocument } from "../../packages/core/document/src/content/shared-document.ts";
import { STORAGE_LOG } from "../../packages/core/document/src/store/store.ts";

/** The documents in a store, by the name of their log: `mesh`, or `node/<id>/<guid>`. */
export function storedDocuments(
  logs: Iterable<readonly [log: string, entries: readonly Uint8Array[]]>,
): ReadonlyMap<string, SharedDocument> {
  const documents = new Map<string, SharedDocument>();
  for (const [log, entries] of logs) {
    if (log === STORAGE_LOG) continue;
    const document = new SharedDocument();
    document.apply(...entries);
    documents.set(log, document);
  }
  return documents;
}
