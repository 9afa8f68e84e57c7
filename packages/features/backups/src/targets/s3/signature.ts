// AWS Signature Version 4 for S3.
import { createHmac, hash } from "node:crypto";

export interface S3Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

export interface UnsignedRequest {
  readonly method: string;
  /** Encoded with `uriEncode`. */
  readonly path: string;
  /** Encoded with `uriEncode`, and sorted by name. */
  readonly query: string;
  /** With names in lower case, including `host`. */
  readonly headers: Readonly<Record<string, string>>;
  /** Hexadecimal. */
  readonly bodySha256: string;
}

/** @returns the request's headers, plus those that authenticate it */
export function signedHeaders(
  request: UnsignedRequest,
  signer: S3Credentials & { readonly region: string; readonly now: Date },
): Record<string, string> {
  const { bodySha256, method, path, query } = request;
  const timestamp = signer.now.toISOString().replaceAll(/[-:]|\.\d+/g, "");
  const headers: Record<string, string> = {
    ...request.headers,
    "x-amz-content-sha256": bodySha256,
    "x-amz-date": timestamp,
  };
  const names = Object.keys(headers).toSorted();
  const lines = names.map((name) => `${name}:${headers[name]}`);
  const canonical = [method, path, query, ...lines, "", names.join(";"), bodySha256].join("\n");
  const scope = [timestamp.slice(0, 8), signer.region, "s3", "aws4_request"];
  const toSign = ["AWS4-HMAC-SHA256", timestamp, scope.join("/"), hash("sha256", canonical)].join("\n");
  const key = scope.reduce(hmac, Buffer.from(`AWS4${signer.secretAccessKey}`));
  const fields = [
    `Credential=${signer.accessKeyId}/${scope.join("/")}`,
    `SignedHeaders=${names.join(";")}`,
    `Signature=${hmac(key, toSign).toString("hex")}`,
  ];
  return { ...headers, authorization: `AWS4-HMAC-SHA256 ${fields.join(", ")}` };
}

/** Encodes every byte except the unreserved characters of RFC 3986, as the server does when it checks the signature. */
export function uriEncode(text: string): string {
  return encodeURIComponent(text.toWellFormed()).replaceAll(
    /[!'()*]/g,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

function hmac(key: Buffer, text: string): Buffer {
  return createHmac("sha256", key).update(text).digest();
}
