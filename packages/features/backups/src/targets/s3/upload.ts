import { type LargeFile, PART_BYTES } from "../copy-target.ts";
import { bodyOf, bodyOfFile, type RequestBody } from "./request-body.ts";
import { type S3Client, S3ResponseError } from "./s3-client.ts";
import { elementText, escapeXml } from "./xml.ts";

const BINARY = { "content-type": "application/octet-stream" };
/** "Method Not Allowed" and "Not Implemented". */
const UNSUPPORTED_STATUSES = new Set([405, 501]);

/** Uploads a file in a single request. */
export async function putObject(client: S3Client, name: string, body: RequestBody): Promise<void> {
  await client.call({ method: "PUT", name, headers: BINARY, body });
}

/** Uploads a file, in parts if it is large and the server supports that. */
export async function uploadFile(client: S3Client, name: string, file: LargeFile): Promise<void> {
  const uploadId = file.bytes > PART_BYTES ? await beginUpload(client, name) : undefined;
  if (uploadId === undefined) return putObject(client, name, await bodyOfFile(file.path, 0, file.bytes));
  try {
    await uploadParts(client, { name, uploadId }, file);
  } catch (error) {
    // The parts of an unfinished upload are invisible, but take space. If this fails too, the first error matters more.
    await client.call({ method: "DELETE", name, query: { uploadId } }).catch(() => undefined);
    throw error;
  }
}

/** @returns the upload's id; undefined if the server has no multipart uploads */
async function beginUpload(client: S3Client, name: string): Promise<string | undefined> {
  try {
    const { text } = await client.call({ method: "POST", name, query: { uploads: "" }, headers: BINARY });
    return elementText(text, "UploadId");
  } catch (error) {
    if (error instanceof S3ResponseError && UNSUPPORTED_STATUSES.has(error.answer.status)) return undefined;
    throw error;
  }
}

async function uploadParts(
  client: S3Client,
  { name, uploadId }: { readonly name: string; readonly uploadId: string },
  { bytes, path }: LargeFile,
): Promise<void> {
  const parts: string[] = [];
  for (let start = 0; start < bytes; start += PART_BYTES) {
    const partNumber = String(parts.length + 1);
    const body = await bodyOfFile(path, start, Math.min(start + PART_BYTES, bytes));
    const { headers } = await client.call({ method: "PUT", name, query: { partNumber, uploadId }, body });
    parts.push(
      `<Part><PartNumber>${partNumber}</PartNumber><ETag>${escapeXml(headers.etag ?? "")}</ETag></Part>`,
    );
  }
  const body = await bodyOf(
    Buffer.from(`<CompleteMultipartUpload>${parts.join("")}</CompleteMultipartUpload>`),
  );
  const headers = { "content-type": "application/xml" };
  await client.call({ method: "POST", name, query: { uploadId }, headers, body, isSlow: true });
}
