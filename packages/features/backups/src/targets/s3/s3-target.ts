import { createHash } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { buffer, text } from "node:stream/consumers";
import type { ByteRange, ListedFile } from "@pi-controller/hosts/ssh";
import { MeshError } from "@pi-controller/schema";
import { type CopyTarget, type TargetSettings, wrongField } from "../copy-target.ts";
import { bodyOf } from "./request-body.ts";
import { parseS3Address } from "./s3-address.ts";
import { S3Client, S3ResponseError } from "./s3-client.ts";
import { s3ErrorCode } from "./s3-errors.ts";
import { putObject, uploadFile } from "./upload.ts";
import { elementText } from "./xml.ts";

const RANGE_NOT_SATISFIABLE = 416;
const PROBE = "pi-controller-test";

/**
 * A bucket of an S3 service, addressed by path: `https://s3.example.org/BUCKET`, optionally followed by a folder.
 *
 * @throws MeshError INVALID_ARGUMENT naming the field
 */
export async function s3Target({
  place,
  region,
  targetPassword,
  userName,
}: TargetSettings): Promise<CopyTarget> {
  const address = parseS3Address(place);
  // Both go into an HTTP header.
  if (userName === undefined || !/^[ -~]+$/.test(userName))
    throw wrongField("userName", "must be the access key id");
  if (region !== undefined && !/^[\w.-]+$/.test(region))
    throw wrongField("region", "must be a region, such as eu-central-1");
  if (targetPassword === undefined) throw wrongField("targetPassword", "must be the secret access key");
  const credentials = { accessKeyId: userName, secretAccessKey: targetPassword };
  const client = await S3Client.open({ address, credentials, region });
  return {
    write: async (name, content) => putObject(client, name, await bodyOf(content)),
    writeFile: (name, file) => uploadFile(client, name, file),
    read: (name, range) =>
      range ? readRange(client, name, range) : client.stream({ method: "GET", name }, buffer),
    list: (subfolder) => list(client, [...address.folders, subfolder, ""].join("/")),
    sizeOf: (name) => sizeOf(client, name),
    hashOf: (name) => client.stream({ method: "GET", name }, sha256Of),
    remove: (name) => remove(client, name),
    close: () => client.close(),
  };
}

function readRange(client: S3Client, name: string, { bytes, offset }: ByteRange): Promise<Uint8Array> {
  const headers = { range: `bytes=${offset}-${offset + bytes - 1}` };
  return client.stream({ method: "GET", name, headers }, async (response) => {
    const content = await buffer(response);
    // A server that ignores the range sends the whole file. The status does not tell: rclone sends a part with 200.
    return content.length <= bytes ? content : content.subarray(offset, offset + bytes);
  });
}

/** Uses ListObjectsV2, which returns up to 1,000 keys at a time. */
async function list(client: S3Client, prefix: string): Promise<readonly ListedFile[]> {
  const files: ListedFile[] = [];
  let token: string | undefined;
  do {
    const query = { "list-type": "2", prefix, ...(token !== undefined && { "continuation-token": token }) };
    const page = await client.stream({ method: "GET", name: undefined, query }, text);
    token = elementText(page, "NextContinuationToken");
    const isCutShort = token === undefined && elementText(page, "IsTruncated") === "true";
    if (isCutShort || !page.includes("</ListBucketResult>"))
      throw new MeshError("UNAVAILABLE", "The S3 server sent an incomplete list of files");
    for (const [entry] of page.matchAll(/<Contents>[^]*?<\/Contents>/g)) {
      const key = elementText(entry, "Key") ?? "";
      if (!key.endsWith("/"))
        files.push({ path: key.slice(prefix.length), bytes: Number(elementText(entry, "Size")) });
    }
  } while (token !== undefined);
  return files;
}

/** Asks for the first byte, because the answer to a HEAD request could not say why it failed. */
async function sizeOf(client: S3Client, name: string): Promise<number | undefined> {
  try {
    return await client.stream({ method: "GET", name, headers: { range: "bytes=0-0" } }, totalBytesOf);
  } catch (error) {
    if (!(error instanceof S3ResponseError)) throw error;
    if (error.answer.status === RANGE_NOT_SATISFIABLE) return 0;
    const code = s3ErrorCode(error.answer);
    // Amazon reports a missing file as AccessDenied if the access key may not list the bucket.
    if (code === "AccessDenied") await requireReadAccess(client);
    else if (code !== "NoSuchKey" && code !== "NoSuchBucket") throw error;
    return undefined;
  }
}

/** Reads a file that is known to exist. @throws S3ResponseError */
async function requireReadAccess(client: S3Client): Promise<void> {
  await putObject(client, PROBE, await bodyOf(Buffer.from("Pi-Controller is checking its access.\n")));
  try {
    await client.call({ method: "GET", name: PROBE });
  } finally {
    await remove(client, PROBE);
  }
}

/** A server that ignores the range sends the whole file. */
async function totalBytesOf(response: IncomingMessage): Promise<number> {
  let received = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) received += chunk.length;
  return Number(/\/(\d+)$/.exec(response.headers["content-range"] ?? "")?.[1] ?? received);
}

async function sha256Of(response: IncomingMessage): Promise<string> {
  const hash = createHash("sha256");
  for await (const chunk of response as AsyncIterable<Buffer>) hash.update(chunk);
  return hash.digest("hex");
}

async function remove(client: S3Client, name: string): Promise<void> {
  try {
    await client.call({ method: "DELETE", name });
  } catch (error) {
    // Amazon reports success for a missing file, but not every service does.
    if (!(error instanceof S3ResponseError && s3ErrorCode(error.answer) === "NoSuchKey")) throw error;
  }
}
