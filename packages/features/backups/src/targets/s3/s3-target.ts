import { createHash } from "node:crypto";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import type { ByteRange, ListedFile } from "@pi-controller/hosts/ssh";
import { type CopyTarget, type TargetSettings, wrongField } from "../copy-target.ts";
import { Bucket, incompleteList, isTransient } from "./bucket.ts";
import { parseS3Address } from "./s3-address.ts";
import { S3Refusal, s3ErrorCode } from "./s3-errors.ts";
import { putObject, uploadFile } from "./upload.ts";

const RANGE_NOT_SATISFIABLE = 416;
const PROBE = "pi-controller-test";

/**
 * A bucket of an S3 service, addressed by path: `https://s3.example.org/BUCKET`, optionally followed by a folder.
 *
 * @param onVersionsKept see `openTarget`
 * @throws MeshError INVALID_ARGUMENT naming the field
 */
export async function s3Target(
  { place, region, targetPassword, userName }: TargetSettings,
  onVersionsKept?: (reason: string) => void,
): Promise<CopyTarget> {
  const address = parseS3Address(place);
  // Both go into an HTTP header.
  if (userName === undefined || !/^[ -~]+$/.test(userName))
    throw wrongField("userName", "must be the access key id");
  if (region !== undefined && !/^[\w.-]+$/.test(region))
    throw wrongField("region", "must be a region, such as eu-central-1");
  if (targetPassword === undefined) throw wrongField("targetPassword", "must be the secret access key");
  const credentials = { accessKeyId: userName, secretAccessKey: targetPassword };
  const bucket = await Bucket.open({ address, credentials, region });
  return {
    write: (name, content) => putObject(bucket, name, () => Readable.from([content])),
    writeFile: (name, file) => uploadFile(bucket, name, file),
    read: (name, range) => read(bucket, name, range),
    list: (subfolder) => list(bucket, subfolder),
    sizeOf: (name) => sizeOf(bucket, name),
    hashOf: (name) => download(bucket, name, sha256Of),
    remove: (name) => remove(bucket, name, onVersionsKept),
    close: () => bucket.close(),
  };
}

function download<T>(
  bucket: Bucket,
  name: string,
  consume: (body: Readable, contentRange?: string) => Promise<T>,
  range?: ByteRange,
): Promise<T> {
  const part = range && { Range: `bytes=${range.offset}-${range.offset + range.bytes - 1}` };
  return bucket.run("read", async (s3) => {
    const { Body, ContentRange } = await s3.getObject({ ...bucket.locate(name), ...part });
    return consume(Body as Readable, ContentRange);
  });
}

async function read(bucket: Bucket, name: string, range?: ByteRange): Promise<Uint8Array> {
  const content = await download(bucket, name, (body) => buffer(body), range);
  // A server that ignores the range sends the whole file. The status does not tell: rclone sends a part with 200.
  if (range === undefined || content.length <= range.bytes) return content;
  return content.subarray(range.offset, range.offset + range.bytes);
}

async function list(bucket: Bucket, subfolder: string): Promise<readonly ListedFile[]> {
  const { Key: prefix, ...place } = bucket.locate(`${subfolder}/`);
  const files: ListedFile[] = [];
  let token: string | undefined;
  do {
    const query = { ...place, Prefix: prefix, ContinuationToken: token };
    const page = await bucket.run("read", (s3) => s3.listObjectsV2(query));
    token = page.NextContinuationToken || undefined;
    if (token === undefined && page.IsTruncated) throw incompleteList();
    for (const { Key: key = "", Size: bytes = 0 } of page.Contents ?? [])
      if (!key.endsWith("/")) files.push({ path: key.slice(prefix.length), bytes });
  } while (token !== undefined);
  return files;
}

/** Asks for the first byte, because the answer to a HEAD request could not say why it failed. */
async function sizeOf(bucket: Bucket, name: string): Promise<number | undefined> {
  try {
    return await download(bucket, name, totalBytesOf, { offset: 0, bytes: 1 });
  } catch (error) {
    if (!(error instanceof S3Refusal)) throw error;
    if (error.answer.status === RANGE_NOT_SATISFIABLE) return 0;
    const code = s3ErrorCode(error.answer);
    // Amazon reports a missing file as AccessDenied if the access key may not list the bucket.
    if (code === "AccessDenied") await requireReadAccess(bucket);
    else if (code !== "NoSuchKey" && code !== "NoSuchBucket") throw error;
    return undefined;
  }
}

/** Reads a file that is known to exist. @throws S3Refusal */
async function requireReadAccess(bucket: Bucket): Promise<void> {
  await putObject(bucket, PROBE, () =>
    Readable.from([Buffer.from("Pi-Controller is checking its access.\n")]),
  );
  await read(bucket, PROBE).finally(() => remove(bucket, PROBE));
}

/** A server that ignores the range sends the whole file. */
async function totalBytesOf(body: Readable, contentRange = ""): Promise<number> {
  let received = 0;
  for await (const chunk of body as AsyncIterable<Buffer>) received += chunk.length;
  return Number(/\/(\d+)$/.exec(contentRange)?.[1] ?? received);
}

async function sha256Of(body: Readable): Promise<string> {
  const hash = createHash("sha256");
  for await (const chunk of body as AsyncIterable<Buffer>) hash.update(chunk);
  return hash.digest("hex");
}

async function remove(
  bucket: Bucket,
  name: string,
  onVersionsKept?: (reason: string) => void,
): Promise<void> {
  const deletion = await bucket
    .run("delete", (s3) => s3.deleteObject(bucket.locate(name)))
    .catch(unlessMissing);
  if (!deletion?.DeleteMarker && deletion?.VersionId === undefined) return;
  // The file is only hidden so far.
  try {
    await removeVersions(bucket, name);
  } catch (error) {
    // Owners withhold this right on purpose, so a refusal must not stop backups. After any other failure, callers try again.
    if (!(error instanceof S3Refusal) || isTransient(error)) throw error;
    onVersionsKept?.(error.message);
  }
}

/** Delete markers go last, since removing one would bring back any version that is left. */
async function removeVersions(bucket: Bucket, name: string): Promise<void> {
  const file = bucket.locate(name);
  const [versions, markers]: [(string | undefined)[], (string | undefined)[]] = [[], []];
  const idsIn = (entries: readonly { Key?: string | undefined; VersionId?: string | undefined }[] = []) =>
    entries.filter(({ Key }) => Key === file.Key).map(({ VersionId }) => VersionId);
  for (let start = {}, isDone = false; !isDone;) {
    const query = { Bucket: file.Bucket, Prefix: file.Key, ...start };
    const page = await bucket.run("list the versions of", (s3) => s3.listObjectVersions(query));
    versions.push(...idsIn(page.Versions));
    markers.push(...idsIn(page.DeleteMarkers));
    start = { KeyMarker: page.NextKeyMarker, VersionIdMarker: page.NextVersionIdMarker };
    isDone = !page.IsTruncated || !page.NextKeyMarker;
  }
  for (const id of [...versions, ...markers])
    await bucket
      .run("delete the versions of", (s3) => s3.deleteObject({ ...file, VersionId: id }))
      .catch(unlessMissing);
}

/** Amazon reports success for deleting what is missing, but not every service does. */
function unlessMissing(error: unknown): undefined {
  const code = error instanceof S3Refusal ? s3ErrorCode(error.answer) : undefined;
  if (code !== "NoSuchKey" && code !== "NoSuchVersion") throw error;
}
