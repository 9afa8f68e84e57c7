import { wrongField } from "../copy-target.ts";

/** As in `s3.eu-central-1.amazonaws.com`, `s3.dualstack.us-east-2.amazonaws.com` or `s3-us-west-2.amazonaws.com`. */
const AMAZON_REGION = /[.-]([a-z]{2}(?:-gov)?-[a-z]+-\d+)\.amazonaws\.com(?:\.cn)?$/;

export interface S3Address {
  /** Scheme, host and port. */
  readonly server: URL;
  readonly bucket: string;
  readonly folders: readonly string[];
}

/**
 * Parses `https://HOST/BUCKET/FOLDER...`. The folders are taken literally: `%20`, `?` and `#` are part of their names.
 *
 * @throws MeshError INVALID_ARGUMENT naming `place`
 */
export function parseS3Address(place: string): S3Address {
  const [, origin = "", path = ""] = /^(https?:\/\/[^/\\?#@]+)\/(.*)$/is.exec(place) ?? [];
  const [bucket, ...folders] = path.split("/").filter((segment) => segment !== "");
  if (!URL.canParse(origin) || bucket === undefined) {
    throw wrongField("place", "must be the address of a bucket, such as https://s3.example.org/backups");
  }
  if ([bucket, ...folders].some((segment) => segment === "." || segment === "..")) {
    throw wrongField("place", "must not contain . or .. as a folder");
  }
  // The SDK would take it for the name of one of Amazon's access points.
  if (bucket.startsWith("arn:"))
    throw wrongField("place", "must have a bucket's name after the host, not its ARN");
  return { server: new URL(origin), bucket, folders };
}

/** Amazon refuses a signature for any region but the bucket's. Most other services accept `auto`. */
export function defaultRegion(hostname: string): string {
  return AMAZON_REGION.exec(hostname)?.[1] ?? (hostname.endsWith(".amazonaws.com") ? "us-east-1" : "auto");
}
