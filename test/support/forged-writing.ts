// Simulates a malicious member that forges writes to another node's document.
import { join } from "node:path";
import { levelStore, type StoredLog } from "@pi-controller/document";
import type { NodeId } from "@pi-controller/schema";
import { encodeWrites, type Write } from "../../packages/core/document/src/content/draft.ts";
import { SharedDocument } from "../../packages/core/document/src/content/shared-document.ts";
import { nodeClient, parseNodeLog } from "../../packages/core/document/src/names.ts";

/** A record that the node never wrote. */
export interface ForgedRecord {
  readonly collection: string;
  readonly id: string;
  readonly value: object;
}

/**
 * Appends to another node's document, as stored on a card, as if that node had written it. Peers cannot detect the forgery,
 * and the node itself concludes that it has lost those writes.
 *
 * @param directory of a stopped peer
 */
export async function forgeWriting(
  directory: string,
  victim: NodeId,
  forged: readonly ForgedRecord[],
): Promise<void> {
  const store = levelStore({ directory: join(directory, "documents") });
  await store.open();
  try {
    const stored: StoredLog[] = [];
    for await (const log of store.read()) stored.push(log);
    const found = stored.find(({ log }) => parseNodeLog(log)?.id === victim);
    const guid = parseNodeLog(found?.log ?? "")?.guid;
    if (found === undefined || guid === undefined) {
      throw new Error(`There is no document of ${victim} in ${directory}`);
    }
    const document = new SharedDocument();
    document.apply(...found.entries);
    const writes = forged.map(
      ({ collection, id, value }): Write => ({ collection, id, record: JSON.stringify(value) }),
    );
    const entry = encodeWrites(document, nodeClient(victim, guid), writes);
    await store.write([{ kind: "append", log: found.log, entry }]);
  } finally {
    await store.close();
  }
}
