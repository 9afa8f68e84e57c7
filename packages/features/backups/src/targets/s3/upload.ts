import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { Readable } from "node:stream";
import type { CompletedPart, S3 } from "@aws-sdk/client-s3";
import { type LargeFile, PART_BYTES } from "../copy-target.ts";
import type { Bucket } from "./bucket.ts";
import { S3Refusal } from "./s3-errors.ts";

/** "Method Not Allowed" and "Not Implemented". */
const UNSUPPORTED_STATUSES = new Set([405, 501]);
const SMALL_BODY_BYTES = 64 * 1024;

interface Content {
  readonly Body: Readable;
  readonly ContentLength: number;
  /** Buckets with Object Lock require it. */
  readonly ContentMD5: string;
}

/** Uploads a file in a single request. @param open is called more than once */
export async function putObject(bucket: Bucket, name: string, open: () => Readable): Promise<void> {
  await send(bucket, open, (s3, content) => s3.putObject({ ...bucket.locate(name), ...content }));
}

/** Uploads a file, in parts if it is large and the server supports that. It is never held in memory. */
export async function uploadFile(bucket: Bucket, name: string, { bytes, path }: LargeFile): Promise<void> {
  const range = (start: number, end: number) => () =>
    end > start ? createReadStream(path, { start, end: end - 1 }) : Readable.from([]);
  const uploadId = bytes > PART_BYTES ? await beginUpload(bucket, name) : undefined;
  if (uploadId === undefined) return putObject(bucket, name, range(0, bytes));
  const upload = { ...bucket.locate(name), UploadId: uploadId };
  try {
    const parts: CompletedPart[] = [];
    for (let start = 0; start < bytes; start += PART_BYTES) {
      const part = { PartNumber: parts.length + 1 };
      const { ETag } = await send(bucket, range(start, Math.min(start + PART_BYTES, bytes)), (s3, content) =>
        s3.uploadPart({ ...upload, ...part, ...content }),
      );
      parts.push({ ...part, ETag });
    }
    const completion = { ...upload, MultipartUpload: { Parts: parts } };
    await bucket.run("write", (s3) => s3.completeMultipartUpload(completion), { isSlow: true });
  } catch (error) {
    // The parts of an unfinished upload are invisible, but take space. If this fails too, the first error matters more.
    await bucket.run("delete", (s3) => s3.abortMultipartUpload(upload)).catch(() => undefined);
    throw error;
  }
}

/** @returns the upload's id; undefined if the server has no multipart uploads */
async function beginUpload(bucket: Bucket, name: string): Promise<string | undefined> {
  const file = { ...bucket.locate(name), ContentType: "application/octet-stream" };
  try {
    return (await bucket.run("write", (s3) => s3.createMultipartUpload(file))).UploadId;
  } catch (error) {
    if (error instanceof S3Refusal && UNSUPPORTED_STATUSES.has(error.answer.status)) return undefined;
    throw error;
  }
}

async function send<T>(
  bucket: Bucket,
  open: () => Readable,
  request: (s3: S3, content: Content) => Promise<T>,
): Promise<T> {
  const md5 = createHash("md5");
  let bytes = 0;
  for await (const chunk of open() as AsyncIterable<Uint8Array>) {
    md5.update(chunk);
    bytes += chunk.length;
  }
  const measures = { ContentLength: bytes, ContentMD5: md5.digest("base64") };
  const attempt = (s3: S3) => {
    // The SDK reports the stream's error, but only listens once the request is under way.
    const body = open().on("error", () => {});
    // A server may refuse an upload before it has received all of it.
    return request(s3, { ...measures, Body: body }).finally(() => body.destroy());
  };
  return bucket.run("write", attempt, { isSlow: bytes > SMALL_BODY_BYTES });
}
