import { pipeline, Readable } from "node:stream";
import { createGunzip, createZstdDecompress } from "node:zlib";
import { errorCode } from "@pi-controller/runtime";
import { invalidArchive, truncatedArchive } from "./tar.ts";

const MAGIC_BYTES = 4;

/** Recognizes compressed data by its first bytes. */
export function compressionOf(start: Uint8Array): "gzip" | "zstd" | undefined {
  const magic = Buffer.from(start.subarray(0, MAGIC_BYTES)).toString("hex");
  if (magic.startsWith("1f8b")) return "gzip";
  return magic === "28b52ffd" ? "zstd" : undefined;
}

/**
 * Decompresses a gzip or zstd stream, and passes any other through.
 *
 * @throws MeshError INVALID_ARGUMENT if the compressed data is damaged; or the error of `content`
 */
export async function* decompressed(content: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const chunks = content[Symbol.asyncIterator]();
  let start: Uint8Array = new Uint8Array();
  while (start.byteLength < MAGIC_BYTES) {
    const next = await chunks.next();
    if (next.done === true) break;
    start = Buffer.concat([start, next.value]);
  }
  async function* whole(): AsyncGenerator<Uint8Array> {
    yield start;
    yield* { [Symbol.asyncIterator]: () => chunks };
  }
  const compression = compressionOf(start);
  if (compression === undefined) return yield* whole();
  const decoder = compression === "gzip" ? createGunzip() : createZstdDecompress();
  // Not `compose`, which leaves the error of a truncated stream unhandled. Errors surface where the decoder is read.
  pipeline(Readable.from(whole(), { objectMode: false }), decoder, () => {});
  try {
    yield* decoder.on("error", () => {});
  } catch (error) {
    const code = errorCode(error) ?? "";
    if (code === "Z_BUF_ERROR") throw truncatedArchive();
    throw /^(Z|ZSTD)_/.test(code) ? invalidArchive(`its ${compression} data is damaged`) : error;
  }
}
