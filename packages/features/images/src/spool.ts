import { randomUUID } from "node:crypto";
import { type FileHandle, open, unlink } from "node:fs/promises";
import { join } from "node:path";
import type { FileStore } from "@pi-controller/files";
import { errorCode } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { invalidArchive } from "./archive/tar.ts";

/** Limits what a small compressed file can expand to. */
const MAX_SPOOL_BYTES = 4 * 1024 ** 3;

/**
 * Writes a stream to a temporary file, because an archive's index may come after its layers. The file has no name, so
 * its space is freed when it is closed, even by a crash.
 *
 * @throws MeshError RESOURCE_EXHAUSTED (disk full), INVALID_ARGUMENT (too large); or the error of `content`
 */
export async function spool(
  content: AsyncIterable<Uint8Array>,
  directory: string,
  files: Pick<FileStore, "room">,
): Promise<FileHandle> {
  const { freeBytes } = await files.room();
  const path = join(directory, `image-upload-${randomUUID()}`);
  const file = await open(path, "wx+", 0o600);
  try {
    await unlink(path);
    let bytes = 0;
    for await (const chunk of content) {
      bytes += chunk.byteLength;
      if (bytes > MAX_SPOOL_BYTES) throw invalidArchive("it is larger than 4 GiB when uncompressed");
      if (bytes > freeBytes) throw diskFull();
      await file.appendFile(chunk);
    }
    return file;
  } catch (error) {
    await file.close();
    throw errorCode(error) === "ENOSPC" ? diskFull() : error;
  }
}

function diskFull(): MeshError {
  const message = "Not enough disk space on this node: an upload needs twice the archive's uncompressed size";
  return new MeshError("RESOURCE_EXHAUSTED", message, { reason: "DISK_FULL" });
}
