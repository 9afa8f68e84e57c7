import type { IncomingHttpHeaders } from "node:http";
import { errorCode } from "@pi-controller/runtime";
import { describeNetworkError, MeshError } from "@pi-controller/schema";
import { wrongField } from "../copy-target.ts";
import type { S3Address } from "./s3-address.ts";

const MAX_QUOTED_CHARACTERS = 200;
/** S3 refuses a request whose date is further off than this. */
const MAX_SKEW_MINUTES = 15;
const UNTRUSTED_CERTIFICATE = /SELF_SIGNED|UNABLE_TO_GET_ISSUER|UNABLE_TO_VERIFY_LEAF/;
const ENTITIES: Readonly<Record<string, string>> = { amp: "&", apos: "'", gt: ">", lt: "<", quot: '"' };

/** An HTTP response with its body as text. */
export interface S3Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

export interface FailedRequest {
  readonly address: S3Address;
  /** The request's purpose, as in "may not read files". */
  readonly action: "read" | "write" | "delete" | "list the versions of" | "delete the versions of";
  readonly region: string;
  /** Removed from whatever is quoted. */
  readonly secretAccessKey: string;
  readonly nowMs: number;
}

/** A request that the server refused. The answer lets callers handle the refusals that they expect. */
export class S3Refusal extends MeshError {
  /** Private, because it may repeat the signed request, and errors are logged with their fields. */
  readonly #answer: S3Answer;
  readonly region: string;

  constructor(answer: S3Answer, request: FailedRequest) {
    const { code, details, message } = refusalError(answer, request);
    super(code, message, details);
    this.#answer = answer;
    this.region = request.region;
  }

  get answer(): S3Answer {
    return this.#answer;
  }
}

/** S3's name for the error, such as `NoSuchKey`. */
export function s3ErrorCode({ text }: S3Answer): string | undefined {
  return /<Error[\s>]/.test(text) ? elementText(text, "Code") : undefined;
}

export function isWebPage({ text }: S3Answer): boolean {
  return /<(?:!doctype html|html|head|body)[\s>]/i.test(text);
}

/** The bucket's region, if the server names one that differs from the region of the request. */
export function expectedRegion({ headers, text }: S3Answer, used: string): string | undefined {
  const message = elementText(text, "Message") ?? "";
  const candidates = [
    /expecting '([\w-]+)'/.exec(message)?.[1],
    elementText(text, "Region"),
    headers["x-amz-bucket-region"]?.toString(),
  ];
  return candidates.find((region) => region !== undefined && region !== used && /^[\w-]{1,64}$/.test(region));
}

/** Whether the server refused the region in the signature. */
export function isWrongRegion(answer: S3Answer, used: string): boolean {
  const code = s3ErrorCode(answer);
  if (code === "InvalidRegion" || code === "IllegalLocationConstraintException") return true;
  // This code also covers other mistakes in the header, such as a slash in the access key id.
  const isAboutRegion = expectedRegion(answer, used) !== undefined || /region|scope/i.test(answer.text);
  return code === "AuthorizationHeaderMalformed" && isAboutRegion;
}

/** Names the cause of a refusal, or quotes the server if the cause is unknown. */
export function refusalError(answer: S3Answer, request: FailedRequest): MeshError {
  if (isWrongRegion(answer, request.region)) {
    const region = expectedRegion(answer, request.region);
    const detail = region === undefined ? ` (${quote(answer, request)})` : `, which is ${region}`;
    return wrongField("region", `must be the region of the bucket ${request.address.bucket}${detail}`);
  }
  return clockError(answer, request) ?? knownError(answer, request) ?? unknownError(answer, request);
}

/** Explains a failed lookup, connection or TLS handshake. */
export function connectionError(error: unknown, { server }: S3Address, idleMs: number): MeshError {
  let cause = describeNetworkError(error);
  // The SDK's own errors have no code, and are worded for programmers.
  if (error instanceof Error && errorCode(error) === undefined) {
    if (error.name === "TimeoutError") cause = `it did not respond for ${idleMs / 1_000} seconds`;
    if ("$response" in error) cause = "its response is not valid S3";
  }
  const advice = UNTRUSTED_CERTIFICATE.test(errorCode(error) ?? "")
    ? ". To trust it, copy the authority's .crt file to /usr/local/share/ca-certificates on the node, and run sudo update-ca-certificates"
    : "";
  return new MeshError("UNAVAILABLE", `Cannot use ${server.host}: ${cause}${advice}`);
}

function knownError(answer: S3Answer, request: FailedRequest): MeshError | undefined {
  const { bucket, server } = request.address;
  const { host } = server;
  switch (s3ErrorCode(answer) ?? "") {
    case "InvalidAccessKeyId":
      return new MeshError("PERMISSION_DENIED", `${host} does not recognize this access key id`);
    case "SignatureDoesNotMatch":
      return new MeshError(
        "PERMISSION_DENIED",
        `${host} rejected the signature: the secret access key is wrong, or a proxy is changing the Host header or the path`,
      );
    case "AccessDenied":
      return new MeshError(
        "PERMISSION_DENIED",
        `This access key is not allowed to ${request.action} files in the bucket ${bucket} (${quote(answer, request)})`,
      );
    case "NoSuchBucket":
      return new MeshError("NOT_FOUND", `Bucket ${bucket} not found on ${host}`);
    case "NoSuchKey":
      return new MeshError("NOT_FOUND", `The file was not found in the bucket ${bucket}`);
    case "InvalidBucketName":
      return wrongField(
        "place",
        `must have a valid bucket name after the host, but ${host} rejected "${bucket}"`,
      );
    case "PermanentRedirect": {
      const region = expectedRegion(answer, request.region) ?? "REGION";
      return wrongField(
        "place",
        `must name the bucket's region: https://s3.${region}.amazonaws.com/${bucket}`,
      );
    }
    default:
      return undefined;
  }
}

function unknownError(answer: S3Answer, request: FailedRequest): MeshError {
  const { headers, status } = answer;
  const { host } = request.address.server;
  const said = quote(answer, request);
  if (status >= 300 && status < 400 && headers.location !== undefined) {
    // A login page's query may hold a token.
    const location = printable(headers.location.replace(/[?#].*/, ""), request);
    return wrongField("place", `must be the S3 server's own address, but ${host} redirects to ${location}`);
  }
  if (status === 413) {
    return new MeshError(
      "RESOURCE_EXHAUSTED",
      `${host} or a proxy in front of it limits the size of uploads (${said})`,
    );
  }
  if (status === 507) return new MeshError("RESOURCE_EXHAUSTED", `${host} is out of space (${said})`);
  if (isWebPage(answer)) {
    return new MeshError(
      "UNAVAILABLE",
      `${host} returned a web page instead of an S3 response (${said}). Check the address, the port and any proxy`,
    );
  }
  const code = status === 401 || status === 403 ? "PERMISSION_DENIED" : "UNAVAILABLE";
  return new MeshError(code, `${host} refused to ${request.action} a file (${said})`);
}

function clockError(answer: S3Answer, { address, nowMs }: FailedRequest): MeshError | undefined {
  const { host } = address.server;
  const code = s3ErrorCode(answer);
  const minutes = Math.round((nowMs - Date.parse(answer.headers.date ?? "")) / 60_000);
  // rclone reports a wrong clock as AccessDenied.
  if (Math.abs(minutes) >= MAX_SKEW_MINUTES && (code === "RequestTimeTooSkewed" || code === "AccessDenied")) {
    const offset = `${Math.abs(minutes)} minutes ${minutes > 0 ? "ahead of" : "behind"}`;
    return new MeshError(
      "FAILED_PRECONDITION",
      `This node's clock is ${offset} the clock of ${host}. Correct the one that is wrong`,
      { manual: "concepts/clocks" },
    );
  }
  if (code !== "RequestTimeTooSkewed") return undefined;
  return new MeshError("FAILED_PRECONDITION", `The clocks of this node and ${host} differ too much`);
}

/** Quotes only the code and message of an S3 error, since its other elements repeat the signed request. */
function quote(answer: S3Answer, request: FailedRequest): string {
  const { status, text } = answer;
  const code = s3ErrorCode(answer);
  const said =
    code === undefined
      ? (elementText(text, "title") ?? text.replaceAll(/<[^<>]*>/g, " "))
      : [code, elementText(text, "Message")].filter(Boolean).join(": ");
  return [`HTTP ${status}`, printable(said, request)].filter(Boolean).join(", ");
}

/** The text of the first element with this name, also in a web page; undefined if there is none, or it is empty. */
function elementText(xml: string, name: string): string | undefined {
  const text = new RegExp(`<${name}(?:\\s[^>]*)?>([^<]+)</${name}>`, "i").exec(xml)?.[1];
  return text?.replaceAll(/&(?:#(\d{1,5})|(\w+));/g, (entity, code?: string, named?: string) =>
    code === undefined ? (ENTITIES[named ?? ""] ?? entity) : String.fromCodePoint(Number(code)),
  );
}

function printable(text: string, { secretAccessKey }: FailedRequest): string {
  return text
    .replaceAll(secretAccessKey, "[hidden]")
    .replaceAll(/\b(Signature|Credential)=[^\s,&]+/g, "$1=[hidden]")
    .replaceAll(/[\s\p{C}]+/gu, " ")
    .trim()
    .slice(0, MAX_QUOTED_CHARACTERS);
}
