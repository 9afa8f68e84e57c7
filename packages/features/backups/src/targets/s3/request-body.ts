import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { Readable } from "node:stream";

/** A body that can be sent more than once, with the digests that go into the headers. */
export interface RequestBody {
  readonly bytes: number;
  /** Hexadecimal. */
  readonly sha256: string;
  /** In base64. Buckets with Object Lock require it. */
  readonly md5: string;
  open(): Readable;
}

export function bodyOf(content: Uint8Array): Promise<RequestBody> {
  return measure(() => Readable.from([content]));
}

/** A range of a file, which is never held in memory. @param end exclusive */
export function bodyOfFile(path: string, start: number, end: number): Promise<RequestBody> {
  return measure(() => (end > start ? createReadStream(path, { start, end: end - 1 }) : Readable.from([])));
}

async function measure(open: () => Readable): Promise<RequestBody> {
  const sha256 = createHash("sha256");
  const md5 = createHash("md5");
  let bytes = 0;
  for await (const chunk of open() as AsyncIterable<Uint8Array>) {
    sha256.update(chunk);
    md5.update(chunk);
    bytes += chunk.length;
  }
  return { bytes, sha256: sha256.digest("hex"), md5: md5.digest("base64"), open };
}
