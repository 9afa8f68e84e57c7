import { closeSync, createReadStream, openSync, readSync } from "node:fs";

/** The limit on a file that a person writes, unless its reader states another. */
export const MAX_TYPED_FILE_BYTES = 1024 ** 2;

/** Reads a stream until it ends, or has given more than `maxBytes`. So a longer result means that it was cut off. */
export async function readUpTo(stream: AsyncIterable<Uint8Array>, maxBytes: number): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of stream) {
    chunks.push(chunk);
    length += chunk.length;
    if (length > maxBytes) break;
  }
  return Buffer.concat(chunks);
}

/**
 * Reads a file that a user has named. It may be a pipe or a device, whose size is not known in advance.
 *
 * @throws RangeError if it has more than `maxBytes`; file system errors
 */
export async function readLimitedFile(path: string, maxBytes = MAX_TYPED_FILE_BYTES): Promise<Buffer> {
  return withinLimit(await readUpTo(createReadStream(path, { end: maxBytes }), maxBytes), maxBytes);
}

/** Like `readLimitedFile`, for code that cannot wait. */
export function readLimitedFileSync(path: string): Buffer {
  const content = Buffer.alloc(MAX_TYPED_FILE_BYTES + 1);
  const file = openSync(path, "r");
  try {
    let length = 0;
    for (let count = 1; count > 0 && length < content.length; length += count)
      count = readSync(file, content.subarray(length));
    return withinLimit(content.subarray(0, length), MAX_TYPED_FILE_BYTES);
  } finally {
    closeSync(file);
  }
}

/** @returns the same bytes @throws RangeError that states the limit */
export function withinLimit<Bytes extends Uint8Array>(bytes: Bytes, maxBytes: number): Bytes {
  if (bytes.length <= maxBytes) return bytes;
  const limit = maxBytes < 1024 ** 2 ? `${maxBytes / 1024} KiB` : `${maxBytes / 1024 ** 2} MiB`;
  throw new RangeError(`it is larger than the limit of ${limit}`);
}
