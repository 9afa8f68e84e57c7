// Answers that the servers in test/integration/s3-target.test.ts do not give.
import { expect, it } from "vitest";
import { parseS3Address } from "./s3-address.ts";
import { connectionError, type FailedRequest, refusalError } from "./s3-errors.ts";

const REQUEST: FailedRequest = {
  address: parseS3Address("https://s3.example.org/pis"),
  action: "delete",
  region: "us-east-1",
  secretAccessKey: "top/secret",
  nowMs: 0,
};

const error = (code: string, rest = "") =>
  `<?xml version="1.0"?>\n<Error><Code>${code}</Code>${rest}</Error>`;
const explain = (status: number, text: string, headers = {}) =>
  refusalError({ status, headers, text }, REQUEST).message;

it("suggests the correct address for a bucket in another AWS region", () => {
  expect(explain(301, error("PermanentRedirect"), { "x-amz-bucket-region": "eu-west-1" })).toContain(
    "place: must name the bucket's region: https://s3.eu-west-1.amazonaws.com/pis",
  );
});

it("names the missing permission", () => {
  expect(explain(403, error("AccessDenied"))).toContain("is not allowed to delete files in the bucket pis");
});

it("does not blame the region for other errors in the authorization header", () => {
  const text = error("AuthorizationHeaderMalformed", "<Message>The Credential is mal-formed</Message>");
  expect(explain(400, text)).toBe(
    "s3.example.org refused to delete a file (HTTP 400, AuthorizationHeaderMalformed: The Credential is mal-formed)",
  );
});

it("quotes an unknown error without the signed request", () => {
  const rest = "<Message>Cap &quot;daily&quot; exceeded</Message><SignatureProvided>0a1b</SignatureProvided>";
  expect(explain(403, error("CapExceeded", rest))).toBe(
    's3.example.org refused to delete a file (HTTP 403, CapExceeded: Cap "daily" exceeded)',
  );
});

it("truncates a non-XML response, and strips secrets and control characters", () => {
  const message = explain(
    400,
    `Bad\u001b\nheader Credential=id/x, Signature=0a1b top/secret ${"x".repeat(999)}`,
  );
  expect(message).toContain("Bad header Credential=[hidden], Signature=[hidden] [hidden] xxx");
  expect(message.length).toBeLessThan(300);
});

it("names the host when the DNS lookup fails", () => {
  const lookup = Object.assign(new Error("getaddrinfo"), { code: "ENOTFOUND", hostname: "s3.example.org" });
  expect(connectionError(lookup, REQUEST.address, 0).message).toContain("s3.example.org was not found");
});
