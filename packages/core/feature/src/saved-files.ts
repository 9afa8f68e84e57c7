import { buffer } from "node:stream/consumers";
import type { FileStore, StoredFile } from "@pi-controller/files";
import { MeshError } from "@pi-controller/schema";

const READ_TIMEOUT_MS = 15_000;

/**
 * Reads files of the mesh for a backup, the smallest first, as far as they fit into `maxBytes` together.
 *
 * @returns their contents in base64, by SHA-256; without those that no running node has
 */
export async function readFilesThatFit(
  store: Pick<FileStore, "read">,
  files: readonly StoredFile[],
  maxBytes: number,
): Promise<ReadonlyMap<string, string>> {
  const contents = new Map<string, string>();
  const signal = AbortSignal.timeout(READ_TIMEOUT_MS);
  let totalBytes = 0;
  for (const { bytes, sha256 } of files.toSorted((one, other) => one.bytes - other.bytes)) {
    if (contents.has(sha256) || totalBytes + bytes > maxBytes) continue;
    try {
      contents.set(sha256, (await buffer(store.read({ bytes, sha256 }, { signal }))).toString("base64"));
      totalBytes += bytes;
    } catch (error) {
      if (!(error instanceof MeshError) && !signal.aborted) throw error;
    }
  }
  return contents;
}
