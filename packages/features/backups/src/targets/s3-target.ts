import { createHash } from "node:crypto";
import { openAsBlob } from "node:fs";
import { MeshError } from "@pi-controller/schema";
import { type CopyTarget, type TargetSettings, wrongField } from "./copy-target.ts";

/** For one request, in addition to the time that its upload may take. */
const TIMEOUT_MS = 60_000;
/** A quarter of a 500 kbit/s uplink, as s3mini sends four parts at once. */
const SLOWEST_BYTES_PER_MS = 500 / 8 / 4;
/** As in `s3.eu-central-1.amazonaws.com`, `s3.dualstack.us-east-2.amazonaws.com` or `s3-us-west-2.amazonaws.com`. */
const AMAZON_REGION = /[.-]([a-z]{2}(?:-gov)?-[a-z]+-\d+)\.amazonaws\.com(?:\.cn)?$/;
const PART_BYTES = 8 * 1024 ** 2;

/** A bucket of a service that speaks S3, by path: `https://s3.example.org/BUCKET`, or with a folder after it. */
export async function s3Target(settings: TargetSettings): Promise<CopyTarget> {
  const { place, region, targetPassword, userName } = settings;
  const url = URL.canParse(place) ? new URL(place) : undefined;
  const [bucket = "", ...folders] = url?.pathname.split("/").filter(Boolean) ?? [];
  if (url === undefined || !/^https?:$/.test(url.protocol) || bucket === "" || url.username !== "") {
    throw wrongField("place", "must be the address of a bucket, such as https://s3.example.org/backups");
  }
  if (userName === undefined) throw wrongField("userName", "must be the access key id");
  if (targetPassword === undefined) throw wrongField("targetPassword", "must be the secret access key");
  const { S3mini } = await import("s3mini");
  const client = new S3mini({
    accessKeyId: userName,
    secretAccessKey: targetPassword,
    endpoint: `${url.origin}/${bucket}`,
    region: region ?? defaultRegion(url.hostname),
    fetch: (input, init) => fetch(input, { ...init, signal: AbortSignal.timeout(timeoutMsFor(init?.body)) }),
  });
  const keyOf = (name: string) => [...folders, name].join("/");
  const guarded = async <T>(work: () => Promise<T>): Promise<T> => {
    try {
      return await work();
    } catch (error) {
      if (error instanceof MeshError) throw error;
      throw problemOf(error as ServiceError, url.host, bucket);
    }
  };
  return {
    write: (name, content) =>
      guarded(
        async () =>
          void (await client.putObject(keyOf(name), Buffer.from(content), "application/octet-stream")),
      ),
    read: (name) =>
      guarded(async () => {
        const content = await client.getObjectArrayBuffer(keyOf(name));
        if (content !== null) return new Uint8Array(content);
        throw new MeshError("NOT_FOUND", `${name} is not in the bucket ${bucket}`);
      }),
    // In parts, a few at a time.
    writeFile: (name, { path }) =>
      guarded(async () => void (await client.putAnyObject(keyOf(name), await openAsBlob(path)))),
    hashOf: (name, bytes) =>
      guarded(async () => {
        const hash = createHash("sha256");
        for (let from = 0; from < bytes; from += PART_BYTES) {
          const to = Math.min(from + PART_BYTES, bytes);
          const part = await client.getObjectRaw(keyOf(name), false, from, to);
          hash.update(new Uint8Array(await part.arrayBuffer()));
        }
        return hash.digest("hex");
      }),
    remove: (name) => guarded(async () => void (await client.deleteObject(keyOf(name)))),
    close() {},
  };
}

/** Amazon refuses a signature for any region but the bucket's. Most other services accept `auto`. */
export function defaultRegion(hostname: string): string {
  return AMAZON_REGION.exec(hostname)?.[1] ?? (hostname.endsWith(".amazonaws.com") ? "us-east-1" : "auto");
}

/** How long a request with this body may take. */
export function timeoutMsFor(body: RequestInit["body"]): number {
  const isBinary = body instanceof ArrayBuffer || ArrayBuffer.isView(body);
  const bytes = body instanceof Blob ? body.size : isBinary ? body.byteLength : 0;
  return TIMEOUT_MS + Math.ceil(bytes / SLOWEST_BYTES_PER_MS);
}

type ServiceError = Error & { readonly status?: number; readonly serviceCode?: string };

/** Without what the service says: it repeats the request, signature included. */
function problemOf({ serviceCode, status }: ServiceError, host: string, bucket: string): MeshError {
  if (serviceCode === "AuthorizationHeaderMalformed") {
    return wrongField("region", `must be the region of the bucket ${bucket}, such as eu-central-1`);
  }
  if (serviceCode === "PermanentRedirect") {
    return wrongField(
      "place",
      "must name the bucket's region, as in https://s3.eu-central-1.amazonaws.com/BUCKET",
    );
  }
  if (status === 403 || status === 401) {
    return new MeshError("PERMISSION_DENIED", `${host} refuses these keys for the bucket ${bucket}`);
  }
  if (status === 404) return new MeshError("NOT_FOUND", `${host} has no bucket ${bucket}`);
  const reason = status === undefined ? "it does not answer" : `it answers with ${serviceCode ?? status}`;
  return new MeshError("UNAVAILABLE", `Cannot use ${host}: ${reason}`);
}
